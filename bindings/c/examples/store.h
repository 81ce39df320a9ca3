// A node's secret and records in one file.
#ifndef STORE_H
#define STORE_H
#include <tom.h>

// Locks the file for this process and reads the secret. A missing file is made. Returns false on failure.
bool store_open(const char *path, uint8_t secret[TOM_SECRET_SIZE]);
// Feeds all records to a new node. `drain` polls the node.
bool store_restore(const char *path, tom_node *node, int64_t now, void (*drain)(void));
// Writes a record durably, or removes it if `data` is NULL.
bool store_put(const char *path, const tom_record *record, const void *data, size_t len);

#endif
