// Byte strings, the drop reasons, and a reader and a writer that never leave their buffers.
#ifndef TOM_BYTES_H
#define TOM_BYTES_H

#include <sodium.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

// The reasons that a leaf can have, by the book's numbers (DRP-2). Those from 80 on are the Noise link's.
// clang-format off
typedef enum {
    TOM_USED, TOM_TRUNCATED, TOM_BAD_LENGTH, TOM_UNKNOWN_FRAME, TOM_NOT_CANONICAL, TOM_BAD_VERSION, TOM_BAD_FLAGS,
    TOM_BAD_KIND, TOM_TOO_BIG, TOM_BAD_COUNT, TOM_BAD_HOP, TOM_BAD_DST, TOM_BAD_CONTENT,
    TOM_EXPIRED = 20, TOM_EXPIRY_TOO_FAR, TOM_NO_ROUTE = 24, TOM_BACKPRESSURE = 26, TOM_UNKNOWN_LINK,
    TOM_RATE_LIMITED = 29,
    TOM_BAD_SEAL = 40, TOM_BAD_COMMIT, TOM_BAD_TAG, TOM_UNKNOWN_SESSION, TOM_REPLAY, TOM_TOO_OLD, TOM_TOO_FAR_AHEAD,
    TOM_SEAL_BUDGET, TOM_OPENED_FULL, TOM_CONTACTS_FULL, TOM_INBOX_FULL, TOM_UNKNOWN_KID, TOM_WEAK_KEY,
    TOM_ALREADY_OPENED, TOM_ALREADY_DELIVERED, TOM_UNKNOWN_CONTENT,
    TOM_RESP_UNKNOWN = 60, TOM_RESP_MISMATCH, TOM_BAD_RESP, TOM_ACK_UNKNOWN, TOM_BAD_PROOF, TOM_ACK_REPEAT,
    TOM_NACK_UNKNOWN, TOM_BAD_NACK, TOM_NACK_LIMITED, TOM_RECEIPT_UNKNOWN, TOM_REACH_UNKNOWN,
    TOM_LINK_UNKNOWN_PACKET = 80, TOM_LINK_BAD_LENGTH, TOM_LINK_BAD_MAC, TOM_LINK_OVERLOADED, TOM_LINK_REPEATED,
    TOM_LINK_UNKNOWN_SID, TOM_LINK_BAD_TAG, TOM_LINK_REPLAY, TOM_LINK_TOO_FAR, TOM_LINK_WEAK_KEY, TOM_LINK_WRONG_PEER,
    TOM_LINK_BAD_FLAGS, TOM_LINK_STALE, TOM_LINK_CROSSED, TOM_LINK_BAD_COOKIE, TOM_DROP_REASONS
} tom_drop;
// clang-format on

typedef struct {
    const uint8_t *at;
    size_t len;
} tom_bytes;

// Keeps its first error, so a parser can read on and ask once (DRP-1). What is missing reads as empty or zero.
typedef struct {
    tom_bytes rest;
    tom_drop error;
} tom_reader;

typedef struct {
    uint8_t *at;
    size_t capacity;
    size_t len;
} tom_writer;

#define TOM_BYTES(array) ((tom_bytes){(array), sizeof(array)})
#define TOM_NO_BYTES ((tom_bytes){(const uint8_t *)"", 0})
#define TOM_WRITER(array) ((tom_writer){(array), sizeof(array), 0})
#define TOM_WRITTEN(writer) ((tom_bytes){(writer).at, (writer).len})
#define TOM_WIPE(object) sodium_memzero(&(object), sizeof(object))
#define TOM_MIN(a, b) ((a) < (b) ? (a) : (b))
#define TOM_MAX(a, b) ((a) > (b) ? (a) : (b))

static inline void tom_require(tom_reader *in, bool condition, tom_drop otherwise) {
    if (!condition && !in->error)
        in->error = otherwise;
}

// Takes the next `len` bytes. `too_short` is the error if there are fewer.
static inline tom_bytes tom_take(tom_reader *in, size_t len, tom_drop too_short) {
    tom_require(in, len <= in->rest.len, too_short);
    tom_bytes taken = {in->rest.at, in->error ? 0 : len};
    in->rest.at += taken.len;
    in->rest.len -= taken.len;
    return taken;
}

static inline tom_bytes tom_take_rest(tom_reader *in) {
    return tom_take(in, in->rest.len, TOM_TRUNCATED);
}

// Little endian (CON-3). Handles, references, commitments and sids are held as such integers too.
static inline uint64_t tom_load(const uint8_t *bytes, size_t len) {
    uint64_t value = 0;
    while (len > 0)
        value = value << 8 | bytes[--len];
    return value;
}

static inline uint64_t tom_take_int(tom_reader *in, size_t len) {
    tom_bytes taken = tom_take(in, len, TOM_TRUNCATED);
    return tom_load(taken.at, taken.len);
}

// CON-5: no bytes may trail.
static inline tom_drop tom_finish(tom_reader *in) {
    tom_require(in, in->rest.len == 0, TOM_BAD_LENGTH);
    return in->error;
}

// Writes as much as fits. The library's own buffers hold the longest thing that is put into them.
static inline void tom_put(tom_writer *out, const void *bytes, size_t len) {
    len = TOM_MIN(len, out->capacity - out->len);
    if (len > 0)
        memmove(out->at + out->len, bytes, len);
    out->len += len;
}

static inline void tom_put_int(tom_writer *out, uint64_t value, size_t len) {
    for (size_t i = 0; i < len && out->len < out->capacity; i++)
        out->at[out->len++] = (uint8_t)(value >> 8 * i);
}

#endif
