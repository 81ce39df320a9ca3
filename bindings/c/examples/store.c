// The file holds the secret and then the records, sorted by key. Each change writes a new file and renames it,
// so a crash leaves the old state or the new one. For many records, use a database instead.
#include "store.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

struct entry {
    tom_record record;
    uint32_t len;
    uint8_t data[TOM_LONG_BUFFER_SIZE];
};

static bool get(FILE *file, void *data, size_t len) { return fread(data, 1, len, file) == len; }

// Returns 1 for an entry, 0 at the end, and -1 for a damaged file.
static int read_entry(FILE *file, struct entry *entry) {
    tom_record *record = &entry->record;
    if (ungetc(getc(file), file) == EOF) return ferror(file) ? -1 : 0;
    bool whole = get(file, record->key, TOM_KEY_SIZE) && get(file, &record->version, 4) &&
                 get(file, &record->expires, 8) && get(file, &entry->len, 4) &&
                 entry->len <= sizeof entry->data && get(file, entry->data, entry->len);
    return whole ? 1 : -1;
}

static void write_entry(FILE *file, const tom_record *record, const void *data, uint32_t len) {
    fwrite(record->key, 1, TOM_KEY_SIZE, file);
    fwrite(&record->version, 1, 4, file);
    fwrite(&record->expires, 1, 8, file);
    fwrite(&len, 1, 4, file);
    fwrite(data, 1, len, file);
}

static char *with_suffix(char name[PATH_MAX], const char *path, const char *suffix) {
    if (snprintf(name, PATH_MAX, "%s%s", path, suffix) >= PATH_MAX) *name = 0;
    return name;
}

static FILE *open_old(const char *path, uint8_t secret[TOM_SECRET_SIZE]) {
    FILE *file = fopen(path, "rb");
    if (!file || get(file, secret, TOM_SECRET_SIZE)) return file;
    fclose(file);
    errno = EIO;
    return NULL;
}

static FILE *begin(const char *path, const uint8_t secret[TOM_SECRET_SIZE]) {
    char name[PATH_MAX];
    int fd = open(with_suffix(name, path, ".new"), O_WRONLY | O_CREAT | O_TRUNC, 0600);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "wb");
    if (file) fwrite(secret, 1, TOM_SECRET_SIZE, file);
    return file;
}

// Closes the new file. If all went well, it replaces the old one.
static bool commit(const char *path, FILE *file, bool ok) {
    char name[PATH_MAX];
    ok = ok && !fflush(file) && !ferror(file) && !fsync(fileno(file));
    if (fclose(file) || !ok || rename(with_suffix(name, path, ".new"), path)) return false;
    int folder = open(dirname(name), O_RDONLY);
    if (folder < 0) return false;
    ok = !fsync(folder);
    return !close(folder) && ok;
}

bool store_open(const char *path, uint8_t secret[TOM_SECRET_SIZE]) {
    // Two nodes with the same records would use the same nonces. The lock lasts until the process ends.
    char name[PATH_MAX];
    int lock = open(with_suffix(name, path, ".lock"), O_WRONLY | O_CREAT, 0600);
    if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB)) return false;
    FILE *file = open_old(path, secret);
    if (file) return !fclose(file);
    if (errno != ENOENT || getentropy(secret, TOM_SECRET_SIZE)) return false;
    file = begin(path, secret);
    return file && commit(path, file, true);
}

bool store_restore(const char *path, tom_node *node, int64_t now, void (*drain)(void)) {
    struct entry entry;
    FILE *file = open_old(path, entry.data);
    if (!file) return false;
    int more, result;
    while ((more = read_entry(file, &entry)) > 0) {
        while ((result = tom_restore(node, now, &entry.record, entry.data, entry.len)) == TOM_ERR_BUSY) drain();
        if (result < 0) fprintf(stderr, "a record was skipped: %s\n", tom_strerror(result));
    }
    fclose(file);
    return more == 0;
}

bool store_put(const char *path, const tom_record *record, const void *data, size_t len) {
    struct entry entry;
    FILE *old = open_old(path, entry.data);
    if (!old) return false;
    FILE *file = begin(path, entry.data);
    int more = -1;
    while (file && (more = read_entry(old, &entry)) > 0) {
        int order = memcmp(entry.record.key, record->key, TOM_KEY_SIZE);
        if (order >= 0 && data) {
            write_entry(file, record, data, (uint32_t)len);
            data = NULL;
        }
        bool expired = entry.record.expires && entry.record.expires <= time(NULL);
        if (order != 0 && !expired) write_entry(file, &entry.record, entry.data, entry.len);
    }
    fclose(old);
    if (file && data) write_entry(file, record, data, (uint32_t)len);
    return file && commit(path, file, more == 0);
}
