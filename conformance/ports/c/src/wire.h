// The layouts of envelopes, contents and link frames. A parsed value points into the bytes that it was read from.
#ifndef TOM_WIRE_H
#define TOM_WIRE_H

#include "bytes.h"

enum { TOM_MAX_ENVELOPE = 1200, TOM_MAX_FRAME = 1255, TOM_MAX_PAYLOAD = TOM_MAX_ENVELOPE - 134 }; // LNK-9, DLV-27
enum { TOM_TAG_LEN = 16, TOM_RESP_LEN = 80, TOM_REF_LEN = 8, TOM_PAIR_LEN = 24, TOM_MAX_HOP = 8 };
enum {
    TOM_PATH_OFFSET = 2,
    TOM_PROLOGUE_LEN = 48,
    TOM_MAX_CANDIDATES = 8,
    TOM_MAX_LIST_LEN = 1 + TOM_MAX_CANDIDATES * 20
};

enum { TOM_SEAL = 1, TOM_RESP, TOM_DATA, TOM_ACK, TOM_NACK };
enum { TOM_CONTROL, TOM_INTERACTIVE, TOM_NORMAL, TOM_BULK };
enum { TOM_NACK_NO_KEY = 1, TOM_NACK_TOO_BIG, TOM_NACK_FULL, TOM_NACK_NO_ROUTE };
enum { TOM_CONTENT_PAD, TOM_CONTENT_BYTES, TOM_CONTENT_READ, TOM_CONTENT_CANDIDATES };
enum { TOM_HELLO = 1, TOM_ENVELOPE, TOM_TAKEN, TOM_PASSED, TOM_REACH_ASK, TOM_REACH_ANSWER, TOM_CANDIDATES, TOM_PING };
enum { TOM_LEAF = 1, TOM_RELAY, TOM_FULL };
enum { TOM_IPV4 = 4, TOM_IPV6 = 6 };

typedef struct {
    uint8_t kind, traffic_class, attempt, hop;
    bool trace, has_commit;
    uint32_t expiry;
    uint64_t dst;
    uint8_t kid;     // SEAL
    uint64_t commit; // SEAL, DATA
    uint32_t sid;    // RESP, DATA
    uint16_t n16;    // DATA
    uint64_t ref;    // RESP, NACK: the envelope that is answered
    uint8_t code;    // NACK
    uint32_t arg;    // NACK
    tom_bytes body;  // the handshake message, the sealed content, or the pairs of an ACK
} tom_envelope;

// The plaintext of a SEAL or RESP.
typedef struct {
    bool sign, has_sid, wide_window;
    uint32_t sid;
    tom_bytes content;
} tom_payload;

typedef struct {
    uint8_t type;
    bool asks_ack, has_orig;
    uint64_t orig;
    tom_bytes body;
} tom_content;

typedef struct {
    uint8_t type;
    uint8_t version, profile;                // HELLO
    bool has_time;                           // HELLO
    uint32_t max_frame, unix_time, features; // HELLO
    uint64_t handle;                         // REACH?, REACH!
    uint8_t hops;                            // the ttl of REACH?, the distance of REACH!
    uint32_t nonce;                          // REACH?, REACH!, PING
    bool reply;                              // PING
    tom_bytes body;                          // the envelope, the references, or the candidate list
} tom_frame;

typedef struct {
    uint8_t kind;
    uint8_t ip[16]; // an IPv4 address is followed by zeros
    uint16_t port;
} tom_candidate;

typedef struct {
    size_t count;
    tom_candidate entries[TOM_MAX_CANDIDATES];
} tom_candidates;

// envelope.c
tom_drop tom_envelope_parse(tom_envelope *envelope, tom_bytes bytes);
void tom_envelope_write_fixed(tom_writer *out, const tom_envelope *envelope);
void tom_envelope_write(tom_writer *out, const tom_envelope *envelope);
tom_drop tom_payload_parse(tom_payload *payload, uint8_t kind, tom_bytes bytes);
void tom_payload_write(tom_writer *out, uint8_t kind, const tom_payload *payload);
tom_drop tom_content_parse(tom_content *content, tom_bytes bytes);
void tom_content_write(tom_writer *out, const tom_content *content);

// frame.c
tom_drop tom_frame_parse(tom_frame *frame, tom_reader *datagram);
void tom_frame_write(tom_writer *out, const tom_frame *frame);
tom_drop tom_candidates_parse(tom_candidates *list, tom_bytes bytes);
void tom_candidates_write(tom_writer *out, const tom_candidates *list);

// cobs.c, for serial lines
void tom_cobs_encode(tom_writer *out, tom_bytes packet);
bool tom_cobs_decode(tom_writer *out, tom_bytes frame);

#endif
