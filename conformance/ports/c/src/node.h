// A node with the profile leaf: its tables and its calls. It keeps nothing across a restart.
//
// After any input, call tom_node_poll until it returns false. Call it again at `wake`. A node points into itself, so
// it must not move. Times are milliseconds of a monotonic clock, unless they are called `unix_time` or `expiry`.
#ifndef TOM_NODE_H
#define TOM_NODE_H

#include "clock.h"
#include "crypto.h"

// The capacities (MEM-1). README.md says what each costs, and what happens when it is reached.
#ifndef TOM_CAPACITIES
enum { TOM_LINKS = 2, TOM_CONTACTS = 16, TOM_SESSIONS = 4, TOM_OUTBOX = 8, TOM_PROOFS = 16, TOM_INBOX = 24 };
enum { TOM_OPENED = 64, TOM_DELIVERED = 128, TOM_BACKLOG = 4096 };
#else
#include TOM_CAPACITIES
#endif
typedef char tom_at_most_15_links[TOM_LINKS <= 15 ? 1 : -1]; // so all count for CON-14, and all are probed (RTE-51)

enum { TOM_EPOCH_LEN = 64, TOM_EPOCHS_AHEAD = 16, TOM_EPOCHS_BEHIND = 3, TOM_EPOCHS_KNOWN = 512 };
enum { TOM_SIGHTINGS = 4, TOM_ENVELOPES_PER_MESSAGE = 2 }; // LNK-32, DLV-26

typedef enum {
    TOM_IS_PENDING,
    TOM_IS_SENT,
    TOM_IS_RELAYED,
    TOM_IS_PASSED,
    TOM_IS_DELIVERED,
    TOM_IS_READ,
    TOM_IS_EXPIRED
} tom_state;

typedef enum { TOM_TRANSMIT, TOM_DIAL, TOM_CLOSE, TOM_DELIVER, TOM_STATE, TOM_SESSION } tom_output_kind;

typedef struct {
    tom_output_kind kind;
    uint32_t link;               // TRANSMIT, CLOSE
    uint32_t ticket;             // TRANSMIT
    tom_key peer;                // DIAL, DELIVER, SESSION
    uint8_t message[TOM_ID_LEN]; // STATE
    tom_state state;             // STATE
    uint64_t id;                 // DELIVER: unique together with `peer`
    bool in_session, direct;     // DELIVER
    tom_bytes bytes;             // a datagram, a candidate list or a payload; valid until the next poll
} tom_output;

typedef struct {
    uint32_t skew_s;                                       // 1 to 3,600; usually 300
    void (*draw)(void *context, uint8_t *out, size_t len); // fills `out` with random bytes
    void *context;
} tom_config;

typedef struct {
    uint32_t id; // the link has to carry frames of 1,205 bytes (LNK-2)
    tom_key peer;
    bool dialled;           // by this node
    tom_candidate observed; // where the peer is seen; its kind is 0 if that is unknown
} tom_link_info;

// The rest of the types are the node's own. An entry that is all zero is free.

typedef struct {
    bool measured;
    uint32_t ms;
} tom_round_trip;

typedef struct {
    uint64_t serial; // orders the links by age
    tom_link_info info;
    tom_round_trip round_trip;
    bool forwards, blocked, has_time;
    int64_t clock_offset;
    uint64_t pings, probes_sent, probes_answered, no_keys, seals; // token buckets, see tom_spend
} tom_link;

// How well one neighbour reaches one contact.
typedef struct {
    uint16_t rank; // 0: there is no route
    bool proven, awaited;
    tom_round_trip round_trip;
    uint64_t learned, refreshed; // serial numbers of the first and the last answer or proof
} tom_route;

// A leaf has at most one pending handshake for each peer (SES-38).
typedef struct {
    bool used;
    uint32_t sid, expiry;
    uint64_t ref, offered_at;
    tom_noise noise;
} tom_handshake;

typedef struct {
    uint64_t last_use; // a serial number
    tom_identity id;
    bool is_friend; // the application has sent it a message
    bool renewing;  // it has answered NO_KEY, and there is no new session yet
    bool probing, dialling;
    struct tom_session *session; // the one that is used for sending
    tom_handshake handshake;
    uint64_t next_resp_at, next_renewal_at, next_request_at;
    tom_route routes[TOM_LINKS]; // by the link's place in its table
    uint32_t probe_nonce;
    uint64_t probe_ends_at, next_probe_at;
    tom_candidates candidates;
    uint64_t next_offer_at, next_list_at, next_dial_at, dial_backoff;
} tom_contact;

// An epoch that was left behind with gaps.
typedef struct {
    uint32_t number;
    uint64_t received, ends_at;
    tom_key key;
} tom_epoch;

typedef struct {
    uint32_t top, newest, derived;
    uint64_t received;                      // the counters of the newest epoch
    tom_key keys[1 + TOM_EPOCHS_AHEAD];     // of the newest epoch, and of `derived` epochs after it
    tom_epoch behind[TOM_EPOCHS_BEHIND];    // epochs with gaps: the previous one and two parked ones
    uint8_t complete[TOM_EPOCHS_KNOWN / 8]; // a bit for each recent epoch
} tom_window;

typedef struct tom_session {
    tom_contact *peer;
    uint8_t role;
    bool confirmed;                                                // a DATA has authenticated
    uint32_t local_sid, remote_sid, peer_window, next_n, proven_n; // proven_n is the book's p + 1
    uint64_t serial, began_at, seal_ref;
    tom_key send_key, ack_root;
    tom_window window;
    uint8_t resp[TOM_RESP_LEN];
    bool resp_due;
} tom_session;

// What proves one envelope of this node, and what is known about its message.
typedef struct {
    uint64_t kept_until, ref;
    uint8_t secret[TOM_SECRET_LEN], message[TOM_ID_LEN];
    tom_key recipient;
    tom_state state;
    bool visible, read, in_session; // `visible`: the application sent it
    uint32_t sid, n;
} tom_proof;

typedef enum { TOM_HELD, TOM_READY, TOM_AWAITS_LINK, TOM_AWAITS_PROBE, TOM_QUEUED, TOM_IN_FLIGHT } tom_phase;

// An unsettled message of this node.
typedef struct {
    tom_contact *peer;
    uint64_t serial, ends_at;
    uint32_t expiry;
    uint8_t traffic_class, content_type;
    bool has_orig;      // in every envelope but one that was sealed when the message was accepted
    bool wants_session; // it is held, or its envelope got NO_KEY (HRD-8)
    tom_proof proof;    // of the current envelope
    size_t body_len, envelope_len;
    uint8_t body[TOM_MAX_PAYLOAD], envelope[TOM_MAX_ENVELOPE];
    tom_phase phase;
    uint8_t attempt, doublings;
    uint8_t undoubled;       // consecutive retries that kept the wait
    bool doubles, may_probe; // of the copy that leaves next
    bool taken;              // of the copy that left last
    uint32_t ticket, copies;
    uint64_t link; // the serial number of the last copy's link
    uint64_t left_at, due_at;
    uint64_t hurry_at; // an earlier time for the retry, which no TAKEN delays (DLV-13)
} tom_message;

// What it takes to acknowledge one envelope.
typedef struct {
    uint64_t ref;
    uint8_t secret[TOM_SECRET_LEN];
    uint32_t expiry, link;
    bool asks_ack;
} tom_receipt;

// A delivered message that the application has not confirmed.
typedef struct {
    size_t envelopes;
    tom_key sender;
    uint64_t handle, id;
    tom_receipt receipts[TOM_ENVELOPES_PER_MESSAGE];
} tom_unconfirmed;

// A 0-RTT message that was decrypted (SES-7).
typedef struct {
    uint64_t kept_until, sender, ref;
    uint8_t secret[TOM_SECRET_LEN];
    bool acknowledged;
} tom_opened;

// An envelope whose content is safe (DLV-20, DLV-30).
typedef struct {
    uint64_t sender, id, ref;
    bool has_id, acknowledged;
} tom_delivered;

// An address at which a neighbour sees this node.
typedef struct {
    tom_candidate address;
    tom_key witness;
    bool agreed;
} tom_sighting;

// The outputs of one frame: a payload or envelope, a candidate list, a few answers, and the state of every message.
enum { TOM_STEP_ROOM = 2 * TOM_MAX_FRAME + (8 + TOM_OUTBOX + TOM_PROOFS) * sizeof(tom_output) };

typedef struct {
    uint64_t wake;                    // when to poll again, as of the last poll that returned false
    uint32_t drops[TOM_DROP_REASONS]; // counts by reason (DRP-1)
    tom_candidates own_addresses;     // where this node can be dialled; the driver may set them at any time

    tom_config config;
    tom_keypair self;
    uint64_t now, serial, seals, first_median_at, last_median_at;
    bool has_time, has_own_clock, has_median;
    int64_t clock_offset; // wall time in milliseconds, less `now`
    tom_link links[TOM_LINKS];
    tom_contact contacts[TOM_CONTACTS];
    tom_session sessions[TOM_SESSIONS];
    tom_message outbox[TOM_OUTBOX];
    tom_proof proofs[TOM_PROOFS];
    tom_unconfirmed inbox[TOM_INBOX];
    tom_opened opened[TOM_OPENED];
    tom_delivered delivered[TOM_DELIVERED];
    size_t next_proof, next_delivered;
    tom_sighting sightings[TOM_SIGHTINGS]; // the newest last
    size_t queued;
    uint8_t queue[TOM_BACKLOG + 2 * TOM_STEP_ROOM], polled[TOM_MAX_FRAME];
} tom_node;

// An input that returns false was refused, and has changed nothing. tom_node_datagram says whether any part was used.
void tom_node_init(tom_node *node, const tom_key *seed, const tom_config *config);
bool tom_node_poll(tom_node *node, uint64_t now, tom_output *output);
void tom_node_clock(tom_node *node, uint64_t now, uint32_t unix_time);
bool tom_node_link_up(tom_node *node, uint64_t now, const tom_link_info *info);
void tom_node_link_down(tom_node *node, uint64_t now, uint32_t link);
void tom_node_link_blocked(tom_node *node, uint64_t now, uint32_t link, bool blocked);
void tom_node_not_sent(tom_node *node, uint64_t now, uint32_t ticket);
void tom_node_dial_failed(tom_node *node, uint64_t now, const tom_key *peer);
bool tom_node_datagram(tom_node *node, uint64_t now, uint32_t link, tom_bytes datagram);

typedef struct {
    tom_key to;
    tom_bytes payload;
    uint8_t traffic_class;
    uint64_t lifetime; // TOM_NEVER for the longest
} tom_send;

bool tom_node_send(tom_node *node, uint64_t now, const tom_send *send, uint8_t message[TOM_ID_LEN]);
bool tom_node_confirm(tom_node *node, uint64_t now, const tom_key *sender, uint64_t id); // releases the ACK
bool tom_node_mark_read(tom_node *node, uint64_t now, const tom_key *sender, uint64_t id);

#endif
