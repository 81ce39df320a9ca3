// Just enough JSON for the runner's lines. A value is a pointer into its line, and NULL if it is absent or null.
#ifndef JSON_H
#define JSON_H

#include "crypto.h"

#include <inttypes.h>
#include <stdio.h>

typedef const char *json;

json json_get(json object, const char *name);
json json_first(json array);
json json_next(json element);
bool json_is(json value, const char *text);

// These read a field of an object. What they return lasts until json_forget.
uint64_t get_int(json object, const char *name);
bool get_bool(json object, const char *name);
const char *get_text(json object, const char *name);
tom_bytes get_bytes(json object, const char *name);
uint64_t get_id(json object, const char *name); // a handle, reference, commitment or sid
tom_key get_key(json object, const char *name);
tom_bytes json_bytes(json value);
tom_writer scratch(size_t capacity);
void json_forget(void);

// These write a field to standard output, or an element of an array if `name` is NULL.
void put_open(const char *name, char bracket);
void put_close(char bracket);
void put_end_of_line(void);
void put_null(const char *name);
void put_int(const char *name, uint64_t value);
void put_bool(const char *name, bool value);
void put_text(const char *name, const char *text);
void put_bytes(const char *name, tom_bytes bytes);
void put_id(const char *name, uint64_t id, size_t len); // null if `len` is 0

#endif
