// INIT and RESP of the Noise link, at both ends. Spec: link-noise, "Handshake".
#include "link.h"

enum { PROLOGUE_LEN = 45, PAYLOAD_LEN = 8, FLAG_SIGN = 0x01, SENDS_PER_INIT = 4, MAX_DOUBLINGS = 5 };
enum { INIT_MESSAGE_AT = 5, RESP_MESSAGE_AT = 9 };

// NLK-3
static tom_bytes write_prologue(tom_writer *out, uint32_t sid_i, const tom_key *responder) {
    tom_put(out, "ToM1-link", strlen("ToM1-link"));
    tom_put_int(out, sid_i, 4);
    tom_put(out, responder->b, TOM_KEY_LEN);
    return TOM_WRITTEN(*out);
}

static uint32_t draw_u32(tom_noise_link *link) {
    uint8_t bytes[4];
    tom_entropy_draw(&link->entropy, bytes, sizeof bytes);
    return tom_load(bytes, sizeof bytes);
}

static uint32_t dial_sid(const tom_dial *dial) {
    return tom_load(dial->packet + 1, 4);
}

// NLK-2. A free entry has the sid 0, so that one is never used.
static bool sid_is_taken(const tom_noise_link *link, uint32_t sid) {
    return sid == link->current.local_sid || sid == link->previous.local_sid || sid == link->answered.local_sid ||
           sid == dial_sid(&link->dial);
}

// Starts a handshake, in place of a pending one.
void tom_link_dial(tom_noise_link *link, uint64_t now, uint64_t unix_ms) {
    uint8_t prologue[PROLOGUE_LEN], payload[PAYLOAD_LEN];
    uint32_t sid = draw_u32(link);
    while (sid_is_taken(link, sid)) // at most four are
        sid++;
    tom_writer plain = TOM_WRITER(payload);
    tom_put_int(&plain, tom_sign_bit(&link->self->id), 1);
    tom_put_int(&plain, link->unanswered_dials++ % 2 == 0 ? unix_ms : 0, 7); // NLK-4, NLK-39

    tom_dial *dial = &link->dial;
    *dial = (tom_dial){.len = TOM_INIT_LEN, .noise.rs = link->peer.x_pk, .due_at = now};
    tom_writer out = TOM_WRITER(dial->packet);
    tom_entropy_draw(&link->entropy, dial->noise.e.b, TOM_KEY_LEN);
    tom_put_int(&out, TOM_PACKET_INIT, 1);
    tom_put_int(&out, sid, 4);
    tom_noise_write_first(&dial->noise, &out, link->self, write_prologue(&TOM_WRITER(prologue), sid, &link->peer.pk));
    tom_noise_write_payload(&dial->noise, &out, TOM_BYTES(payload));
    tom_link_put_mac(&out, &link->peer.x_pk);
}

// NLK-19. The pause goes on doubling from one handshake to the next.
bool tom_link_poll_dial(tom_noise_link *link, uint64_t now, uint64_t unix_ms, tom_writer *packet) {
    tom_dial *dial = &link->dial;
    if (dial->needs_stamp)
        tom_link_search_stamp(dial);
    if (dial->needs_stamp)
        link->wake = now;
    if (dial->len == 0 || dial->needs_stamp || !tom_timer(&link->wake, now, dial->due_at))
        return false;
    if (dial->sends == SENDS_PER_INIT)
        tom_link_dial(link, now, unix_ms);
    uint32_t earlier_sends = (link->unanswered_dials - 1) * SENDS_PER_INIT + dial->sends++;
    uint64_t pause = TOM_SECOND << TOM_MIN(earlier_sends, MAX_DOUBLINGS);
    dial->due_at = now + pause + draw_u32(link) % (pause / 8);
    tom_put(packet, dial->packet, dial->len);
    return true;
}

static void split(tom_link_session *session, const tom_noise *noise, uint8_t role, uint64_t now, tom_bytes resp) {
    uint32_t sid_r = tom_load(resp.at + 1, 4);
    uint32_t sid_i = tom_load(resp.at + 5, 4);
    *session = (tom_link_session){.began_at = now, .ends_at = now + TOM_MINUTE, .role = role, .h = noise->h}; // NLK-12
    session->local_sid = role == TOM_INITIATOR ? sid_i : sid_r;
    session->remote_sid = role == TOM_INITIATOR ? sid_r : sid_i;
    tom_noise_split(noise, role, &session->send_key, &session->receive_key);
}

// Reads message 1, and decides whether to answer it (NLK-40, NLK-29, NLK-20).
static tom_drop read_init(tom_noise_link *link, tom_noise *noise, tom_bytes packet) {
    uint8_t prologue[PROLOGUE_LEN], payload[PAYLOAD_LEN];
    tom_bytes message = {packet.at + INIT_MESSAGE_AT, TOM_INIT_LEN - INIT_MESSAGE_AT - TOM_MAC_LEN};
    write_prologue(&TOM_WRITER(prologue), tom_load(packet.at + 1, 4), &link->self->id.pk);
    tom_drop drop = tom_noise_read_first(noise, &TOM_WRITER(payload), link->self, TOM_BYTES(prologue), message);
    if (drop)
        return drop == TOM_WEAK_KEY ? TOM_LINK_WEAK_KEY : TOM_LINK_BAD_TAG;
    tom_identity initiator;
    uint64_t t_ms = tom_load(payload + 1, 7);
    if (payload[0] & ~FLAG_SIGN)
        return TOM_LINK_BAD_FLAGS;
    if (!tom_identity_from_x(&initiator, &noise->rs, payload[0]))
        return TOM_LINK_WEAK_KEY;
    if (tom_compare(&initiator.pk, &link->peer.pk) != 0)
        return TOM_LINK_WRONG_PEER;
    if (t_ms != 0 && t_ms <= link->newest_t_ms)
        return TOM_LINK_STALE;
    if (link->dial.len > 0 && tom_compare(&link->self->id.x_pk, &link->peer.x_pk) > 0)
        return TOM_LINK_CROSSED;
    link->newest_t_ms = TOM_MAX(link->newest_t_ms, t_ms);
    return TOM_USED;
}

static tom_drop answer_init(tom_noise_link *link, uint64_t now, tom_noise *noise, tom_bytes packet) {
    uint8_t message[TOM_KEY_LEN + TOM_TAG_LEN];
    tom_entropy_draw(&link->entropy, noise->e.b, TOM_KEY_LEN);
    if (!tom_noise_write_second(noise, &TOM_WRITER(message), TOM_NO_BYTES))
        return TOM_LINK_WEAK_KEY;
    uint32_t sid_r = tom_load(message, 4); // NLK-3
    if (sid_is_taken(link, sid_r))
        return TOM_LINK_OVERLOADED; // the next handshake gets another key
    tom_writer out = TOM_WRITER(link->resp);
    tom_put_int(&out, TOM_PACKET_RESP, 1);
    tom_put_int(&out, sid_r, 4);
    tom_put(&out, packet.at + 1, 4);
    tom_put(&out, message, sizeof message);
    tom_link_put_mac(&out, &link->peer.x_pk);
    link->resp_due = true;
    split(&link->answered, noise, TOM_RESPONDER, now, TOM_WRITTEN(out));
    link->answered.init_mac = tom_link_init_mac(packet.at);
    return TOM_USED;
}

// An INIT or INIT2 of the right length.
tom_drop tom_link_on_init(tom_noise_link *link, uint64_t now, tom_bytes packet) {
    tom_drop drop;
    if (!tom_link_mac_matches(link, TOM_PACKET_INIT, (tom_bytes){packet.at, TOM_INIT_LEN})) // NLK-5, NLK-6
        return TOM_LINK_BAD_MAC;
    uint64_t mac = tom_link_init_mac(packet.at);
    if (mac == link->current.init_mac || mac == link->previous.init_mac) // NLK-11
        return TOM_LINK_STALE;
    if (mac == link->answered.init_mac && now < link->answered.ends_at) {
        link->resp_due = true;
        return TOM_USED;
    }
    if (!tom_link_admit(link, now, packet, &drop))
        return drop;
    tom_noise noise;
    drop = read_init(link, &noise, packet);
    if (!drop)
        drop = answer_init(link, now, &noise, packet);
    TOM_WIPE(noise);
    return drop;
}

// A RESP of the right length.
tom_drop tom_link_on_resp(tom_noise_link *link, uint64_t now, tom_bytes packet) {
    tom_bytes message = {packet.at + RESP_MESSAGE_AT, TOM_KEY_LEN + TOM_TAG_LEN};
    if (!tom_link_mac_matches(link, TOM_PACKET_RESP, packet))
        return TOM_LINK_BAD_MAC;
    if (link->dial.len == 0 || tom_load(packet.at + 5, 4) != dial_sid(&link->dial) ||
        tom_load(packet.at + 1, 4) != tom_load(message.at, 4)) // NLK-3
        return TOM_LINK_UNKNOWN_SID;
    uint8_t no_payload[1];
    tom_noise noise = link->dial.noise; // NLK-24
    tom_drop drop = tom_noise_read_second(&noise, &TOM_WRITER(no_payload), link->self, message);
    if (!drop) {
        tom_link_session session;
        split(&session, &noise, TOM_INITIATOR, now, packet);
        tom_link_adopt(link, now, &session);
    }
    TOM_WIPE(noise);
    if (drop)
        return drop == TOM_WEAK_KEY ? TOM_LINK_WEAK_KEY : TOM_LINK_BAD_TAG;
    return TOM_USED;
}
