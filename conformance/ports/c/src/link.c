// The sessions of the Noise link: DATA packets, and the timers that keep the link alive. Spec: link-noise.
#include "link.h"

enum { HEADER_LEN = 9, PACKETS_PER_KEY = 1 << 16, MAX_N = 1 << 20, WINDOW = 64 };

void tom_link_init(tom_noise_link *link, const tom_keypair *self, const tom_identity *peer, const tom_key *seed) {
    *link = (tom_noise_link){.self = self, .peer = *peer};
    tom_entropy_start(&link->entropy, seed, "link");
}

// NLK-18: the initiator renews at three quarters of a session's time or packets, and the responder at seven eighths.
static bool needs_renewal(tom_noise_link *link, uint64_t now, uint8_t role) {
    const tom_link_session *session = &link->current;
    uint32_t eighths = role == TOM_INITIATOR ? 6 : 7;
    return TOM_MAX(session->next_n, session->top + 1) >= MAX_N / 8 * eighths ||
           tom_timer(&link->wake, now, session->began_at + TOM_LIFE / 8 * eighths);
}

// A session is complete. It replaces the one in use, unless the two crossed and it lost (NLK-21, NLK-30).
void tom_link_adopt(tom_noise_link *link, uint64_t now, tom_link_session *session) {
    const tom_link_session *used = &link->current;
    uint64_t apart = TOM_MAX(used->began_at, session->began_at) - TOM_MIN(used->began_at, session->began_at);
    bool crossed = link->number && used->role != session->role && apart <= 10 * TOM_SECOND && !used->received;
    if (!link->number || !(crossed || needs_renewal(link, now, TOM_INITIATOR)))
        link->number = ++link->last_number;
    session->ends_at = session->began_at + TOM_LIFE; // NLK-17
    if (crossed && tom_compare(&used->h, &session->h) < 0) {
        link->previous = *session;
    } else {
        link->previous = link->current;
        link->current = *session;
    }
    link->previous.ends_at = TOM_MIN(link->previous.ends_at, now + 30 * TOM_SECOND); // NLK-31
    TOM_WIPE(*session);
    TOM_WIPE(link->dial);
    link->unanswered_dials = 0;
    link->heard_at = now;
    link->empty_due_at = now; // NLK-41, NLK-42
    link->confirm_pause = TOM_SECOND;
    link->unanswered_since = link->current.received ? TOM_NEVER : now;
}

// NLK-13, NLK-14. Returns false if the link is down.
bool tom_link_send(tom_noise_link *link, uint64_t now, tom_bytes datagram, tom_writer *packet) {
    tom_link_session *session = &link->current;
    if (!link->number || session->next_n >= MAX_N || now >= session->ends_at) // NLK-17
        return false;
    tom_put_int(packet, TOM_PACKET_DATA, 1);
    tom_put_int(packet, session->remote_sid, 4);
    tom_put_int(packet, session->next_n, 4);
    tom_encrypt(packet, &session->send_key, session->next_n, TOM_WRITTEN(*packet), datagram);
    if (++session->next_n % PACKETS_PER_KEY == 0)
        tom_rekey(&session->send_key);
    if (datagram.len > 0)
        link->unanswered_since = TOM_MIN(link->unanswered_since, now);
    if (session->received)
        link->empty_due_at = TOM_NEVER;
    return true;
}

// NLK-15, NLK-16
static tom_drop decrypt(tom_link_session *session, tom_bytes packet, tom_writer *datagram) {
    uint32_t n = tom_load(packet.at + 5, 4);
    if (n >= MAX_N || n / PACKETS_PER_KEY > session->top / PACKETS_PER_KEY + 1)
        return TOM_LINK_TOO_FAR;
    if (n <= session->top && (session->top - n >= WINDOW || (session->received >> (session->top - n) & 1)))
        return TOM_LINK_REPLAY;
    tom_key key = session->receive_key;
    for (uint32_t number = session->key_number; number < n / PACKETS_PER_KEY; number++)
        tom_rekey(&key);
    tom_bytes sealed = {packet.at + HEADER_LEN, packet.len - HEADER_LEN};
    bool authentic = tom_decrypt(datagram, &key, n, (tom_bytes){packet.at, HEADER_LEN}, sealed);
    TOM_WIPE(key);
    if (!authentic)
        return TOM_LINK_BAD_TAG;
    if (n > session->top) {
        session->received = n - session->top < WINDOW ? session->received << (n - session->top) : 0;
        session->top = n;
    }
    session->received |= UINT64_C(1) << (session->top - n);
    for (; (session->key_number + 1) * PACKETS_PER_KEY + WINDOW - 1 <= session->top; session->key_number++)
        tom_rekey(&session->receive_key);
    return TOM_USED;
}

static bool has_sid(const tom_link_session *session, uint64_t now, uint32_t sid) {
    return now < session->ends_at && session->local_sid == sid;
}

static tom_drop on_data(tom_noise_link *link, uint64_t now, tom_bytes packet, tom_writer *datagram) {
    uint32_t sid = tom_load(packet.at + 1, 4);
    tom_link_session *session = &link->current;
    if (has_sid(&link->previous, now, sid))
        session = &link->previous;
    if (has_sid(&link->answered, now, sid))
        session = &link->answered;
    bool was_confirmed = session->received;
    tom_drop drop = has_sid(session, now, sid) ? decrypt(session, packet, datagram) : TOM_LINK_UNKNOWN_SID;
    if (drop)
        return drop;
    if (session == &link->answered) { // NLK-12
        tom_link_adopt(link, now, session);
    } else if (session == &link->previous) {
        session->ends_at = TOM_MIN(session->began_at + TOM_LIFE, now + 30 * TOM_SECOND); // NLK-31
    } else {
        link->heard_at = now;
        link->unanswered_since = TOM_NEVER;
        if (!was_confirmed)
            link->empty_due_at = TOM_NEVER; // NLK-41
        if (datagram->len == 0 && session->role == TOM_RESPONDER)
            link->empty_due_at = now; // NLK-42
    }
    if (datagram->len > 0)
        link->empty_due_at = TOM_MIN(link->empty_due_at, now + 10 * TOM_SECOND); // NLK-22
    return TOM_USED;
}

// Writes the packet's datagram, if it has one, into an empty writer.
tom_drop tom_link_receive(tom_noise_link *link, uint64_t now, tom_bytes packet, tom_writer *datagram) {
    switch (packet.len > 0 ? packet.at[0] : 0) { // NLK-1
    case TOM_PACKET_INIT:
        return packet.len == TOM_INIT_LEN ? tom_link_on_init(link, now, packet) : TOM_LINK_BAD_LENGTH;
    case TOM_PACKET_INIT2:
        return packet.len == TOM_INIT2_LEN ? tom_link_on_init(link, now, packet) : TOM_LINK_BAD_LENGTH;
    case TOM_PACKET_RESP:
        return packet.len == TOM_LINK_RESP_LEN ? tom_link_on_resp(link, now, packet) : TOM_LINK_BAD_LENGTH;
    case TOM_PACKET_COOKIE:
        return packet.len == TOM_COOKIE_PACKET_LEN ? tom_link_on_cookie(link, packet) : TOM_LINK_BAD_LENGTH;
    case TOM_PACKET_DATA:
        if (packet.len < TOM_DATA_OVERHEAD || packet.len > TOM_MAX_PACKET)
            return TOM_LINK_BAD_LENGTH;
        return on_data(link, now, packet, datagram);
    default:
        return TOM_LINK_UNKNOWN_PACKET;
    }
}

// NLK-32
static bool unanswered_for(tom_noise_link *link, uint64_t now, uint64_t time) {
    return link->unanswered_since != TOM_NEVER && tom_timer(&link->wake, now, link->unanswered_since + time);
}

static void expire(tom_noise_link *link, uint64_t now) {
    if (tom_timer(&link->wake, now, link->answered.ends_at))
        TOM_WIPE(link->answered);
    if (tom_timer(&link->wake, now, link->previous.ends_at))
        TOM_WIPE(link->previous);
    if (tom_timer(&link->wake, now, link->current.ends_at) || unanswered_for(link, now, TOM_MINUTE)) {
        TOM_WIPE(link->current);
        link->number = 0;
    }
}

static bool poll_empty(tom_noise_link *link, uint64_t now, tom_writer *packet) {
    bool may_ask = link->current.role == TOM_INITIATOR && link->unanswered_since == TOM_NEVER;
    if (may_ask && tom_timer(&link->wake, now, link->heard_at + 25 * TOM_SECOND)) {
        link->unanswered_since = now; // NLK-26
        link->empty_due_at = now;
    }
    if (!tom_timer(&link->wake, now, link->empty_due_at))
        return false;
    link->empty_due_at = TOM_NEVER;
    if (!link->current.received) { // NLK-41
        link->empty_due_at = now + link->confirm_pause;
        link->confirm_pause = TOM_MIN(2 * link->confirm_pause, TOM_MINUTE);
    }
    return tom_link_send(link, now, TOM_NO_BYTES, packet);
}

// Writes the next packet of the link itself into an empty writer. `unix_ms` is wall time, or 0.
bool tom_link_poll(tom_noise_link *link, uint64_t now, uint64_t unix_ms, tom_writer *packet) {
    link->wake = TOM_NEVER;
    expire(link, now);
    if (link->cookie_due || link->resp_due) { // one answer for one INIT (NLK-23)
        tom_bytes answer = link->resp_due ? TOM_BYTES(link->resp) : TOM_BYTES(link->cookie);
        tom_put(packet, answer.at, answer.len);
        link->cookie_due = false;
        link->resp_due = false;
        return true;
    }
    if (link->number && poll_empty(link, now, packet))
        return true;
    uint8_t role = link->current.role;
    uint64_t patience = (role == TOM_INITIATOR ? 15 : 22) * TOM_SECOND;
    if (link->dial.len == 0 && (!link->number || needs_renewal(link, now, role) || unanswered_for(link, now, patience)))
        tom_link_dial(link, now, unix_ms);
    return tom_link_poll_dial(link, now, unix_ms, packet);
}
