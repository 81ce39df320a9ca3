// Two leaves on a simulated medium, for what the runner and a short exchange do not reach: both roles of the Noise
// link, cookies, damaged packets, new keys, renewal and restarts.
#include "check.h"
#include "leaf.h"

static tom_leaf leaves[2];
static uint64_t now;
static size_t proven, delivered, cookies, stamped_inits;
static bool unplugged, damaging;

static tom_key seed_of(size_t end) {
    tom_key seed;
    memset(seed.b, end == 0 ? 0x11 : 0x22, TOM_KEY_LEN); // A and B of the worked example
    return seed;
}

static void start(size_t end) {
    tom_key seed = seed_of(end), other_seed = seed_of(!end), entropy = {{end}};
    tom_keypair other;
    memcpy(entropy.b + 1, &now, sizeof now);
    tom_keypair_from_seed(&other, &other_seed);
    tom_leaf_init(&leaves[end], &seed, &entropy, &other.id);
    tom_node_clock(&leaves[end].node, now, 1700000000 + now / TOM_SECOND);
}

// Every shorter packet, and every one with a changed byte, is dropped.
static void offer_damaged(tom_noise_link *link, tom_bytes packet) {
    uint8_t copy[TOM_MAX_PACKET], datagram[TOM_MAX_FRAME];
    for (size_t i = 0; i < packet.len; i++) {
        memcpy(copy, packet.at, packet.len);
        CHECK(tom_link_receive(link, now, (tom_bytes){copy, i}, &TOM_WRITER(datagram)) != TOM_USED);
        copy[i] ^= 0x40;
        CHECK(tom_link_receive(link, now, (tom_bytes){copy, packet.len}, &TOM_WRITER(datagram)) != TOM_USED);
    }
}

static void carry(tom_leaf *to, tom_bytes packet) {
    cookies += packet.at[0] == TOM_PACKET_COOKIE;
    stamped_inits += packet.at[0] == TOM_PACKET_INIT2;
    if (damaging)
        offer_damaged(&to->link, packet);
    tom_leaf_receive(to, now, packet);
    if (damaging && packet.at[0] == TOM_PACKET_DATA) {
        uint32_t replays = to->node.drops[TOM_LINK_REPLAY];
        tom_leaf_receive(to, now, packet);
        CHECK(to->node.drops[TOM_LINK_REPLAY] == replays + 1);
    }
}

// Returns whether the leaf had an output.
static bool serve(size_t end) {
    tom_output output;
    if (!tom_leaf_poll(&leaves[end], now, &output))
        return false;
    if (output.kind == TOM_TRANSMIT && !unplugged)
        carry(&leaves[!end], output.bytes);
    if (output.kind == TOM_DELIVER)
        delivered += tom_node_confirm(&leaves[end].node, now, &output.peer, output.id);
    proven += output.kind == TOM_STATE && output.state == TOM_IS_DELIVERED;
    return true;
}

// Wakes the leaves only when they ask for it (DRV-4).
static void run_for(uint64_t time) {
    for (uint64_t end = now + time; now < end;) {
        bool busy = serve(0);
        busy |= serve(1);
        if (!busy)
            now = TOM_MIN(end, TOM_MIN(leaves[0].wake, leaves[1].wake));
    }
}

static void check_both_ways(uint64_t within) {
    uint8_t id[TOM_ID_LEN];
    proven = delivered = 0;
    for (size_t end = 0; end < 2; end++) {
        tom_send send = {leaves[!end].node.self.id.pk, TOM_NO_BYTES, TOM_NORMAL, TOM_NEVER};
        CHECK(tom_node_send(&leaves[end].node, now, &send, id));
    }
    run_for(within);
    CHECK(proven == 2 && delivered == 2);
}

static void start_both(void) {
    start(0);
    start(1);
}

static void damaged_and_repeated_packets_change_nothing(void) {
    start_both();
    damaging = true;
    check_both_ways(TOM_SECOND);
    damaging = false;
}

static void responder_under_load_asks_for_a_stamp(void) {
    start_both();
    leaves[0].link.inits = leaves[1].link.inits = now + TOM_HOUR; // both buckets are empty
    check_both_ways(TOM_SECOND / 2);
    CHECK(cookies > 0 && stamped_inits > 0);
}

static void cookie_leads_to_the_init2_of_the_worked_example(void) {
    const char *cookie_hex = "a4985bab5bf2c6825f430ae1cd176c3f8d092af29208";
    const char *init2_hex = "a5985bab5b38ab664bd86f77d7e66bdd9ae0792913a94fd8b33a1260027e4b46c1f4884c67c51e5e1fb5de2d"
                            "5cdb488445383e6bae9044905bce2626fcefa72afa9802e043d77467bafb277ffaae841559e3c829e44e827b"
                            "6ba4820444a5fb481cc20ff927077e6e4f0258c7557da03a8afa5a4137f2c6825f430ae1cd176c3f8d092af2"
                            "92a101000000000000";
    uint8_t cookie[TOM_COOKIE_PACKET_LEN], init2[TOM_INIT2_LEN];
    CHECK(sodium_hex2bin(cookie, sizeof cookie, cookie_hex, strlen(cookie_hex), NULL, NULL, NULL) == 0);
    CHECK(sodium_hex2bin(init2, sizeof init2, init2_hex, strlen(init2_hex), NULL, NULL, NULL) == 0);
    start_both();
    tom_dial *dial = &leaves[0].link.dial;
    dial->len = TOM_INIT_LEN;
    memcpy(dial->packet + 1, init2 + 1, TOM_INIT_LEN - 1);
    tom_leaf_receive(&leaves[0], now, TOM_BYTES(cookie));
    while (dial->needs_stamp)
        tom_link_search_stamp(dial);
    CHECK(memcmp(dial->packet, init2, sizeof init2) == 0);
    tom_leaf_receive(&leaves[1], now, TOM_BYTES(init2));
    CHECK(leaves[1].link.resp_due);
}

static void key_changes_after_65536_packets(void) {
    uint8_t packet[TOM_DATA_OVERHEAD];
    start_both();
    run_for(TOM_SECOND);
    tom_key first_key = leaves[1].link.current.receive_key;
    for (size_t lost = 0; lost < 65536 + 64; lost++)
        tom_link_send(&leaves[0].link, now, TOM_NO_BYTES, &TOM_WRITER(packet));
    check_both_ways(TOM_SECOND);
    CHECK(tom_compare(&first_key, &leaves[1].link.current.receive_key) != 0);
}

static void link_outlasts_its_sessions(void) {
    start_both();
    check_both_ways(TOM_SECOND);
    uint32_t number = leaves[0].link.number;
    run_for(2 * TOM_LIFE + TOM_HOUR);
    check_both_ways(TOM_SECOND);
    CHECK(leaves[0].link.number == number && now - leaves[0].link.current.began_at < TOM_LIFE);
}

static void either_end_may_restart(void) {
    start_both();
    for (size_t end = 0; end < 2; end++) {
        check_both_ways(TOM_MINUTE);
        start(end);
    }
    check_both_ways(TOM_MINUTE);
}

static void silent_link_goes_down_and_returns(void) {
    start_both();
    run_for(TOM_SECOND);
    size_t initiator = leaves[0].link.current.role == TOM_INITIATOR ? 0 : 1;
    unplugged = true;
    run_for(2 * TOM_MINUTE);
    CHECK(leaves[initiator].link.number == 0); // NLK-26
    unplugged = false;
    check_both_ways(TOM_MINUTE);
}

int main(void) {
    CHECK(sodium_init() >= 0);
    damaged_and_repeated_packets_change_nothing();
    responder_under_load_asks_for_a_stamp();
    cookie_leads_to_the_init2_of_the_worked_example();
    key_changes_after_65536_packets();
    link_outlasts_its_sessions();
    either_end_may_restart();
    silent_link_goes_down_and_returns();
    printf("the link's tests pass; a leaf takes %zu bytes\n", sizeof(tom_leaf));
    return EXIT_SUCCESS;
}
