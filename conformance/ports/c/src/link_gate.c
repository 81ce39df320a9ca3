// What protects the key agreements of the Noise link: mac1, cookies and stamps.
// Spec: link-noise, "Before a key agreement".
#include "link.h"

enum { INIT_INTERVAL = 250, INIT_BURST = 8, COOKIE_LIFE = 120 * 1000, MAX_COOKIES = 2 };
enum { DIFFICULTY = 12, TOLERANCE = 4, MAX_DIFFICULTY = 20, STAMPS_PER_POLL = 256 };
enum { MAC_AT = TOM_INIT_LEN - TOM_MAC_LEN, COOKIE_AT = TOM_INIT_LEN, STAMP_AT = COOKIE_AT + TOM_COOKIE_LEN };
enum { STAMP_LEN = 8 };

// An INIT is known by its mac1.
uint64_t tom_link_init_mac(const uint8_t *init) {
    return tom_load(init + MAC_AT, TOM_MAC_LEN);
}

// Appends mac1 of what has been written. `receiver` is an X25519 key.
void tom_link_put_mac(tom_writer *packet, const tom_key *receiver) {
    tom_key mac;
    tom_hash(&mac, "tom-mac1", TOM_BYTES(receiver->b));
    tom_hmac(&mac, &mac, "", TOM_WRITTEN(*packet));
    tom_put(packet, mac.b, TOM_MAC_LEN);
}

// Checks the mac1 at the end of an INIT or RESP, with `type` as its first byte.
bool tom_link_mac_matches(const tom_noise_link *link, uint8_t type, tom_bytes packet) {
    uint8_t expected[TOM_INIT_LEN];
    tom_writer out = TOM_WRITER(expected);
    tom_put_int(&out, type, 1);
    tom_put(&out, packet.at + 1, packet.len - 1 - TOM_MAC_LEN);
    tom_link_put_mac(&out, &link->self->id.x_pk);
    return sodium_memcmp(expected + 1, packet.at + 1, packet.len - 1) == 0;
}

// NLK-10
static bool stamp_is_valid(const uint8_t init2[TOM_INIT2_LEN], unsigned difficulty) {
    uint8_t stamped[TOM_COOKIE_LEN + TOM_MAC_LEN + STAMP_LEN];
    tom_writer out = TOM_WRITER(stamped);
    tom_key hash;
    tom_put(&out, init2 + COOKIE_AT, TOM_COOKIE_LEN);
    tom_put(&out, init2 + MAC_AT, TOM_MAC_LEN);
    tom_put(&out, init2 + STAMP_AT, STAMP_LEN);
    tom_hash(&hash, "tom-pow", TOM_BYTES(stamped));
    uint32_t first_bits = (uint32_t)hash.b[0] << 16 | hash.b[1] << 8 | hash.b[2];
    return first_bits >> (24 - difficulty) == 0;
}

// NLK-8. Periods count from 2, so that a new link has no secret that is still accepted.
static void rotate_secrets(tom_noise_link *link, uint64_t now) {
    uint64_t period = now / COOKIE_LIFE + 2;
    for (uint64_t passed = TOM_MIN(period - link->cookie_period, 2); passed > 0; passed--) {
        link->cookie_secrets[1] = link->cookie_secrets[0];
        tom_entropy_draw(&link->entropy, link->cookie_secrets[0].b, TOM_KEY_LEN);
    }
    link->cookie_period = period;
}

// NLK-28
static tom_drop admit_stamped(tom_noise_link *link, uint64_t now, uint64_t mac) {
    for (size_t i = 0; i < TOM_RECENT_INITS; i++)
        if (link->admitted[i] == mac)
            return TOM_LINK_REPEATED;
    if (!tom_spend(&link->stamped_inits, now, INIT_INTERVAL, INIT_BURST))
        return TOM_LINK_OVERLOADED;
    memmove(link->admitted + 1, link->admitted, (TOM_RECENT_INITS - 1) * sizeof mac);
    link->admitted[0] = mac;
    return TOM_USED;
}

// Whether an INIT or INIT2 is worth a key agreement (NLK-7). If not, it is dropped or answered with a COOKIE.
bool tom_link_admit(tom_noise_link *link, uint64_t now, tom_bytes packet, tom_drop *drop) {
    tom_key cookie, earlier;
    rotate_secrets(link, now);
    tom_hmac(&cookie, &link->cookie_secrets[0], "", TOM_NO_BYTES);
    tom_hmac(&earlier, &link->cookie_secrets[1], "", TOM_NO_BYTES);
    bool stamped = packet.len == TOM_INIT2_LEN && stamp_is_valid(packet.at, DIFFICULTY - TOLERANCE) &&
                   (sodium_memcmp(packet.at + COOKIE_AT, cookie.b, TOM_COOKIE_LEN) == 0 ||
                    sodium_memcmp(packet.at + COOKIE_AT, earlier.b, TOM_COOKIE_LEN) == 0);
    *drop = stamped ? admit_stamped(link, now, tom_link_init_mac(packet.at)) : TOM_USED;
    if (stamped || tom_spend(&link->inits, now, INIT_INTERVAL, INIT_BURST))
        return *drop == TOM_USED;
    tom_writer out = TOM_WRITER(link->cookie); // NLK-27
    tom_put_int(&out, TOM_PACKET_COOKIE, 1);
    tom_put(&out, packet.at + 1, 4);
    tom_put(&out, cookie.b, TOM_COOKIE_LEN);
    tom_put_int(&out, DIFFICULTY, 1);
    link->cookie_due = true;
    return false;
}

// NLK-9. A COOKIE of the right length turns the pending INIT into an INIT2.
tom_drop tom_link_on_cookie(tom_noise_link *link, tom_bytes packet) {
    tom_dial *dial = &link->dial;
    uint8_t difficulty = packet.at[TOM_COOKIE_PACKET_LEN - 1];
    if (dial->len == 0 || memcmp(packet.at + 1, dial->packet + 1, 4) != 0)
        return TOM_LINK_UNKNOWN_SID;
    if (dial->cookies == MAX_COOKIES || dial->needs_stamp || difficulty > MAX_DIFFICULTY)
        return TOM_LINK_BAD_COOKIE;
    dial->cookies++;
    dial->difficulty = difficulty;
    dial->needs_stamp = true;
    dial->sends = 0;
    dial->due_at = 0;
    dial->len = TOM_INIT2_LEN;
    dial->packet[0] = TOM_PACKET_INIT2;
    memcpy(dial->packet + COOKIE_AT, packet.at + 5, TOM_COOKIE_LEN);
    return TOM_USED;
}

// Tries a few more stamps, so that no poll takes long (DRV-6).
void tom_link_search_stamp(tom_dial *dial) {
    for (size_t i = 0; i < STAMPS_PER_POLL && dial->needs_stamp; i++) {
        sodium_increment(dial->packet + STAMP_AT, STAMP_LEN);
        dial->needs_stamp = !stamp_is_valid(dial->packet, dial->difficulty);
    }
}
