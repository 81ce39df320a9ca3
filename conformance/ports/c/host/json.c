// Reads values out of a line of JSON in place, and writes replies.
#include "json.h"

#include <stdlib.h>

static uint8_t arena[1 << 23];
static size_t arena_used;
static bool needs_comma;

tom_writer scratch(size_t capacity) {
    if (capacity > sizeof arena - arena_used) {
        fputs("the request is too long\n", stderr);
        exit(EXIT_FAILURE);
    }
    arena_used += capacity;
    return (tom_writer){memset(arena + arena_used - capacity, 0, capacity), capacity, 0};
}

void json_forget(void) {
    arena_used = 0;
}

static json skip_space(json at) {
    return at + strspn(at, " \t\r\n");
}

// Returns the comma, colon or closing bracket after a value.
static json skip_value(json at) {
    int depth = 0;
    for (bool in_string = false; *at; at++) {
        if (in_string && *at == '\\' && at[1])
            at++;
        else if (*at == '"')
            in_string = !in_string;
        else if (in_string)
            continue;
        else if (depth == 0 && strchr(",:]}", *at))
            break;
        else if (*at == '[' || *at == '{')
            depth++;
        else if (*at == ']' || *at == '}')
            depth--;
    }
    return at;
}

// An object reads like an array in which names and values alternate.
json json_first(json array) {
    if (!array || (*array != '[' && *array != '{'))
        return NULL;
    json first = skip_space(array + 1);
    return *first == ']' || *first == '}' ? NULL : first;
}

json json_next(json element) {
    json end = element ? skip_value(element) : "";
    return *end == ',' || *end == ':' ? skip_space(end + 1) : NULL;
}

bool json_is(json value, const char *text) {
    size_t len = strlen(text);
    return value && *value == '"' && strncmp(value + 1, text, len) == 0 && value[1 + len] == '"';
}

json json_get(json object, const char *name) {
    json key = json_first(object);
    while (key && !json_is(key, name))
        key = json_next(json_next(key));
    json value = json_next(key);
    return value && *value != 'n' ? value : NULL;
}

uint64_t get_int(json object, const char *name) {
    json value = json_get(object, name);
    return value ? strtoull(value, NULL, 10) : 0;
}

bool get_bool(json object, const char *name) {
    json value = json_get(object, name);
    return value && *value == 't';
}

// Escapes stay as they are: no valid address or label has one.
const char *get_text(json object, const char *name) {
    json value = json_get(object, name);
    if (!value || *value != '"')
        return "";
    size_t len = strcspn(value + 1, "\"");
    return memcpy(scratch(len + 1).at, value + 1, len);
}

tom_bytes json_bytes(json value) {
    if (!value || *value != '"')
        return TOM_NO_BYTES;
    size_t digits = strcspn(value + 1, "\"");
    tom_writer out = scratch(digits / 2);
    sodium_hex2bin(out.at, out.capacity, value + 1, digits, NULL, &out.len, NULL);
    return TOM_WRITTEN(out);
}

tom_bytes get_bytes(json object, const char *name) {
    return json_bytes(json_get(object, name));
}

uint64_t get_id(json object, const char *name) {
    tom_bytes bytes = get_bytes(object, name);
    return tom_load(bytes.at, bytes.len);
}

tom_key get_key(json object, const char *name) {
    tom_bytes bytes = get_bytes(object, name);
    tom_key key = {{0}};
    tom_put(&TOM_WRITER(key.b), bytes.at, bytes.len);
    return key;
}

static void put_name(const char *name) {
    if (needs_comma)
        putchar(',');
    if (name)
        printf("\"%s\":", name);
    needs_comma = true;
}

void put_open(const char *name, char bracket) {
    put_name(name);
    putchar(bracket);
    needs_comma = false;
}

void put_close(char bracket) {
    putchar(bracket);
    needs_comma = true;
}

void put_end_of_line(void) {
    putchar('\n');
    fflush(stdout);
    needs_comma = false;
}

void put_null(const char *name) {
    put_name(name);
    fputs("null", stdout);
}

void put_int(const char *name, uint64_t value) {
    put_name(name);
    printf("%" PRIu64, value);
}

void put_bool(const char *name, bool value) {
    put_name(name);
    fputs(value ? "true" : "false", stdout);
}

void put_text(const char *name, const char *text) {
    put_name(name);
    printf("\"%s\"", text);
}

void put_bytes(const char *name, tom_bytes bytes) {
    tom_writer hex = scratch(2 * bytes.len + 1);
    put_text(name, sodium_bin2hex((char *)hex.at, hex.capacity, bytes.at, bytes.len));
}

void put_id(const char *name, uint64_t id, size_t len) {
    tom_writer out = scratch(len);
    tom_put_int(&out, id, len);
    if (len == 0)
        put_null(name);
    else
        put_bytes(name, TOM_WRITTEN(out));
}
