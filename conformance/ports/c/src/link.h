// The Noise link to one known peer, on a medium with one sender: a serial line, or a connected UDP socket.
// It dials by itself whenever it has no session, and it answers when the peer dials. Spec: link-noise.
#ifndef TOM_LINK_H
#define TOM_LINK_H

#include "clock.h"
#include "crypto.h"

enum { TOM_PACKET_INIT = 0xA1, TOM_PACKET_RESP, TOM_PACKET_DATA, TOM_PACKET_COOKIE, TOM_PACKET_INIT2 };
enum { TOM_INIT_LEN = 117, TOM_LINK_RESP_LEN = 65, TOM_COOKIE_PACKET_LEN = 22, TOM_INIT2_LEN = 141 };
enum { TOM_DATA_OVERHEAD = 25, TOM_MAX_PACKET = TOM_DATA_OVERHEAD + TOM_MAX_FRAME };
enum { TOM_MAC_LEN = 8, TOM_COOKIE_LEN = 16, TOM_RECENT_INITS = 8 };

// A session of the link. One that is all zero does not exist.
typedef struct {
    uint64_t began_at, ends_at;
    uint8_t role;
    uint32_t local_sid, remote_sid, next_n;
    uint32_t top, key_number; // `receive_key` is that of the oldest counter that may still arrive
    uint64_t received;        // bit i: the counter top - i has arrived
    tom_key h, send_key, receive_key;
    uint64_t init_mac; // of the INIT that this end answered
} tom_link_session;

// This end's pending handshake.
typedef struct {
    size_t len; // of `packet`; 0 if there is no handshake
    uint8_t packet[TOM_INIT2_LEN];
    tom_noise noise;
    uint64_t due_at;
    uint8_t sends, cookies, difficulty;
    bool needs_stamp;
} tom_dial;

typedef struct {
    uint32_t number; // 0 while the link is down; it changes when a session begins a new link
    uint64_t wake;   // when to poll again, as of the last poll that returned false

    const tom_keypair *self;
    tom_identity peer;
    tom_key entropy;
    uint32_t last_number, unanswered_dials;
    uint64_t newest_t_ms;
    tom_dial dial;
    tom_link_session answered, current, previous; // NLK-24
    uint8_t resp[TOM_LINK_RESP_LEN], cookie[TOM_COOKIE_PACKET_LEN];
    bool resp_due, cookie_due;
    uint64_t empty_due_at, confirm_pause, heard_at, unanswered_since;
    uint64_t inits, stamped_inits; // token buckets
    tom_key cookie_secrets[2];     // the current one, and the one before
    uint64_t cookie_period, admitted[TOM_RECENT_INITS];
} tom_noise_link;

// link.c
void tom_link_init(tom_noise_link *link, const tom_keypair *self, const tom_identity *peer, const tom_key *seed);
tom_drop tom_link_receive(tom_noise_link *link, uint64_t now, tom_bytes packet, tom_writer *datagram);
bool tom_link_send(tom_noise_link *link, uint64_t now, tom_bytes datagram, tom_writer *packet);
bool tom_link_poll(tom_noise_link *link, uint64_t now, uint64_t unix_ms, tom_writer *packet);
void tom_link_adopt(tom_noise_link *link, uint64_t now, tom_link_session *session);

// link_handshake.c
void tom_link_dial(tom_noise_link *link, uint64_t now, uint64_t unix_ms);
bool tom_link_poll_dial(tom_noise_link *link, uint64_t now, uint64_t unix_ms, tom_writer *packet);
tom_drop tom_link_on_init(tom_noise_link *link, uint64_t now, tom_bytes packet);
tom_drop tom_link_on_resp(tom_noise_link *link, uint64_t now, tom_bytes packet);

// link_gate.c
uint64_t tom_link_init_mac(const uint8_t *init);
void tom_link_put_mac(tom_writer *packet, const tom_key *receiver);
bool tom_link_mac_matches(const tom_noise_link *link, uint8_t type, tom_bytes packet);
bool tom_link_admit(tom_noise_link *link, uint64_t now, tom_bytes packet, tom_drop *drop);
tom_drop tom_link_on_cookie(tom_noise_link *link, tom_bytes packet);
void tom_link_search_stamp(tom_dial *dial);

#endif
