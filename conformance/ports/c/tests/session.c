// A leaf makes a session only with a peer whose sid is a binding id. The test plays that peer.
// Covers: HRD-2
#include "check.h"
#include "node.h"

enum { LINK = 1, UNIX_TIME = 1700000000, UNBOUND_SID = 7 };

static tom_node node;
static tom_keypair peer;

// The node's newest envelope of each kind.
static struct {
    uint8_t bytes[TOM_MAX_ENVELOPE];
    size_t len;
} sent[TOM_NACK + 1];

static void draw(void *context, uint8_t *out, size_t len) {
    (void)context;
    randombytes_buf(out, len);
}

static void note_envelopes(tom_bytes datagram) {
    for (tom_reader in = {.rest = datagram}; in.rest.len > 0;) {
        tom_frame frame;
        tom_envelope envelope;
        CHECK(!tom_frame_parse(&frame, &in));
        if (frame.type != TOM_ENVELOPE)
            continue;
        CHECK(!tom_envelope_parse(&envelope, frame.body));
        memcpy(sent[envelope.kind].bytes, frame.body.at, frame.body.len);
        sent[envelope.kind].len = frame.body.len;
    }
}

static void serve(void) {
    for (tom_output output; tom_node_poll(&node, 0, &output);) {
        if (output.kind == TOM_TRANSMIT)
            note_envelopes(output.bytes);
        if (output.kind == TOM_DELIVER)
            tom_node_confirm(&node, 0, &output.peer, output.id);
    }
}

static void start(void) {
    TOM_WIPE(sent);
    tom_keypair_from_seed(&peer, &(tom_key){{1}});
    tom_node_init(&node, &(tom_key){{2}}, &(tom_config){300, draw, NULL});
    tom_node_clock(&node, 0, UNIX_TIME);
    CHECK(tom_node_link_up(&node, 0, &(tom_link_info){.id = LINK, .peer = peer.id.pk}));
    serve();
}

static void receive(tom_bytes envelope) {
    uint8_t datagram[TOM_MAX_FRAME];
    tom_writer out = TOM_WRITER(datagram);
    tom_frame_write(&out, &(tom_frame){TOM_ENVELOPE, .body = envelope});
    tom_node_datagram(&node, 0, LINK, TOM_WRITTEN(out));
    serve();
}

static uint32_t choose_sid(bool bound, const tom_noise *noise, uint8_t role) {
    uint32_t ids[TOM_BINDING_IDS];
    tom_binding_ids(ids, noise, role);
    return bound ? ids[TOM_BINDING_IDS - 1] : UNBOUND_SID;
}

static void receive_offer(bool bound) {
    uint8_t prologue[TOM_PROLOGUE_LEN], content[1], plaintext[TOM_MAX_ENVELOPE], envelope[TOM_MAX_ENVELOPE];
    tom_writer out = TOM_WRITER(envelope);
    tom_writer plain = TOM_WRITER(plaintext);
    tom_envelope seal = {TOM_SEAL, .hop = TOM_MAX_HOP, .expiry = UNIX_TIME + 60, .dst = node.self.id.handle};
    tom_noise noise = {.rs = node.self.id.x_pk};
    randombytes_buf(noise.e.b, TOM_KEY_LEN);
    tom_seal_prologue(&TOM_WRITER(prologue), &seal, &node.self.id.pk);
    tom_envelope_write(&out, &seal);
    tom_noise_write_first(&noise, &out, &peer, TOM_BYTES(prologue));
    tom_content_write(&TOM_WRITER(content), &(tom_content){TOM_CONTENT_BYTES, .asks_ack = true});
    tom_payload payload = {tom_sign_bit(&peer.id), .has_sid = true, .content = TOM_BYTES(content)};
    payload.sid = choose_sid(bound, &noise, TOM_INITIATOR);
    tom_payload_write(&plain, TOM_SEAL, &payload);
    tom_noise_write_payload(&noise, &out, TOM_WRITTEN(plain));
    receive(TOM_WRITTEN(out));
}

static void receive_resp(bool bound, tom_bytes seal_bytes) {
    uint8_t plaintext[TOM_MAX_ENVELOPE], envelope[TOM_RESP_LEN], id[TOM_ID_LEN];
    tom_writer out = TOM_WRITER(envelope);
    tom_writer plain = TOM_WRITER(plaintext);
    tom_envelope seal;
    tom_noise noise;
    tom_identity sender;
    tom_payload offer;
    CHECK(!tom_envelope_parse(&seal, seal_bytes));
    CHECK(!tom_seal_open(&noise, &plain, &sender, &peer, &seal));
    CHECK(!tom_payload_parse(&offer, TOM_SEAL, TOM_WRITTEN(plain)));
    tom_envelope resp = {TOM_RESP, .hop = TOM_MAX_HOP, .expiry = seal.expiry, .sid = offer.sid};
    resp.ref = tom_envelope_id(id, seal_bytes);
    tom_envelope_write(&out, &resp);
    plain.len = 0;
    tom_payload_write(&plain, TOM_RESP,
                      &(tom_payload){.has_sid = true, .sid = choose_sid(bound, &noise, TOM_RESPONDER)});
    randombytes_buf(noise.e.b, TOM_KEY_LEN);
    CHECK(tom_noise_write_second(&noise, &out, TOM_WRITTEN(plain)));
    receive(TOM_WRITTEN(out));
}

static void send_message(void) {
    uint8_t id[TOM_ID_LEN];
    CHECK(tom_node_send(&node, 0, &(tom_send){peer.id.pk, TOM_NO_BYTES, TOM_NORMAL, TOM_NEVER}, id));
    serve();
}

static void unbound_offer_is_proven_but_gets_no_resp(void) {
    start();
    receive_offer(false);
    CHECK(sent[TOM_ACK].len > 0 && sent[TOM_RESP].len == 0);
    receive_offer(true);
    CHECK(sent[TOM_RESP].len > 0);
}

static void unbound_resp_leaves_the_handshake_pending(void) {
    uint8_t copy[TOM_MAX_ENVELOPE];
    start();
    send_message();
    tom_bytes seal = {memcpy(copy, sent[TOM_SEAL].bytes, sizeof copy), sent[TOM_SEAL].len};
    receive_resp(false, seal);
    send_message();
    CHECK(node.drops[TOM_BAD_RESP] == 1 && sent[TOM_DATA].len == 0);
    receive_resp(true, seal);
    send_message();
    CHECK(sent[TOM_DATA].len > 0);
}

int main(void) {
    CHECK(sodium_init() >= 0);
    unbound_offer_is_proven_but_gets_no_resp();
    unbound_resp_leaves_the_handshake_pending();
    puts("the sessions' tests pass");
    return EXIT_SUCCESS;
}
