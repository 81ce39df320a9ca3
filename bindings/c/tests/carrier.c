// Two nodes without any UDP address prove a long message over a slow line that flips bits. Time is simulated.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tom.h>

enum { BYTES_PER_SECOND = 960, STEP_MS = 25, CHUNK = BYTES_PER_SECOND * STEP_MS / 1000, BITS_PER_ERROR = 10000 };
enum { MESSAGE = 20000, LIMIT_MS = 120000 };

#define REQUIRE(condition) ((condition) ? (void)0 : fail(__LINE__, #condition))
static void fail(int line, const char *what) {
    fprintf(stderr, "line %d: %s\n", line, what);
    exit(1);
}

static const tom_carrier LINE = {.size = sizeof LINE, .bytes_per_second = BYTES_PER_SECOND, .round_trip_ms = 100};

static struct end {
    tom_node *node;
    uint32_t carrier;
} ends[2];

static uint8_t message[MESSAGE], id_at_sender[TOM_ID_SIZE];
static int64_t now;
static int flipped, received, proven, links;

static void poll_all(tom_node *node) {
    static uint8_t data[TOM_LONG_BUFFER_SIZE];
    tom_output out;
    int kind;
    while ((kind = tom_poll(node, &out, data, sizeof data))) {
        REQUIRE(kind > 0 && kind != TOM_OUT_PACKET);
        if (kind == TOM_OUT_MESSAGE) {
            REQUIRE(out.len == MESSAGE && !memcmp(data, message, MESSAGE));
            REQUIRE(!memcmp(out.id, id_at_sender, TOM_ID_SIZE));
            bool is_hybrid;
            REQUIRE(!tom_is_hybrid(node, out.id, &is_hybrid) && is_hybrid);
            REQUIRE(!tom_done(node, now, out.id));
            received++;
        }
        if (kind != TOM_OUT_EVENT) continue;
        if (out.event == TOM_EVENT_STATE) REQUIRE(!memcmp(out.id, id_at_sender, TOM_ID_SIZE));
        proven += out.event == TOM_EVENT_STATE && out.value == TOM_STATE_DELIVERED;
        links += (out.event == TOM_EVENT_NEIGHBOUR) - (out.event == TOM_EVENT_NEIGHBOUR_GONE);
    }
}

// Carries what the line carries in one step.
static void carry(const struct end *from, const struct end *to) {
    uint8_t chunk[CHUNK];
    REQUIRE(!tom_tick(from->node, now));
    poll_all(from->node);
    int len = tom_carrier_output(from->node, now, from->carrier, chunk, sizeof chunk);
    REQUIRE(len >= 0 && len <= CHUNK);
    for (int at = 0; at < len; at++) {
        if (rand() % (BITS_PER_ERROR / 8)) continue;
        chunk[at] ^= (uint8_t)(1 << rand() % 8);
        flipped++;
    }
    REQUIRE(!tom_carrier_input(to->node, now, to->carrier, chunk, (size_t)len));
}

static void a_long_message_is_proven(void) {
    for (int at = 0; at < MESSAGE; at++) message[at] = (uint8_t)rand();
    REQUIRE(!tom_send(ends[0].node, now, tom_address(ends[1].node), message, MESSAGE, 0, id_at_sender));
    for (; !proven && now < LIMIT_MS; now += STEP_MS) {
        carry(&ends[0], &ends[1]);
        carry(&ends[1], &ends[0]);
    }
    REQUIRE(proven == 1 && received == 1 && flipped > 5 && links == 2);
}

static void a_detached_carrier_has_no_link_and_no_id(void) {
    const struct end *end = &ends[0];
    uint8_t chunk[CHUNK] = {0};
    REQUIRE(!tom_detach(end->node, now, end->carrier));
    poll_all(end->node);
    REQUIRE(links == 1);
    REQUIRE(tom_carrier_input(end->node, now, end->carrier, chunk, CHUNK) == TOM_ERR_UNKNOWN_CARRIER);
    REQUIRE(tom_carrier_output(end->node, now, end->carrier, chunk, CHUNK) == TOM_ERR_UNKNOWN_CARRIER);
    REQUIRE(tom_detach(end->node, now, end->carrier) == TOM_ERR_UNKNOWN_CARRIER);
}

static int attach(tom_carrier carrier) {
    carrier.size = sizeof carrier;
    return tom_attach(ends[0].node, now, &carrier, &ends[0].carrier);
}

static bool is_refused_for(const char *word, tom_carrier carrier) {
    return attach(carrier) == TOM_ERR_CARRIER && strstr(tom_carrier_problem(ends[0].node), word);
}

static void mistakes_have_their_errors(void) {
    tom_node *node = ends[0].node;
    uint32_t *id = &ends[0].carrier;
    uint8_t packet[20];
    REQUIRE(is_refused_for("speed", (tom_carrier){.flags = TOM_CARRIER_METERED}));
    REQUIRE(is_refused_for("speed", (tom_carrier){.round_trip_ms = 100}));
    REQUIRE(is_refused_for("8", (tom_carrier){.medium = TOM_CARRIER_PACKETS, .longest = 7}));
    REQUIRE(is_refused_for("255", (tom_carrier){.medium = TOM_CARRIER_BUS, .longest = 256}));
    REQUIRE(attach((tom_carrier){.medium = 3}) == TOM_ERR_RANGE);
    REQUIRE(attach((tom_carrier){.flags = 4}) == TOM_ERR_RANGE);
    REQUIRE(attach((tom_carrier){.peer = "nobody"}) == TOM_ERR_ADDRESS);
    REQUIRE(tom_attach(node, now, &LINE, NULL) == TOM_ERR_NULL);
    REQUIRE(tom_attach(node, -1, &LINE, id) == TOM_ERR_RANGE);

    // As a program with a later header has it.
    struct { tom_carrier known; uint64_t later; } longer = {{.size = sizeof longer}, 1};
    REQUIRE(tom_attach(node, now, &longer.known, id) == TOM_ERR_RANGE);
    longer.later = 0;
    REQUIRE(!tom_attach(node, now, &longer.known, id));
    REQUIRE(tom_carrier_output(node, now, *id, packet, 0) == TOM_ERR_SHORT_BUFFER);

    REQUIRE(!attach((tom_carrier){.medium = TOM_CARRIER_PACKETS, .longest = sizeof packet}));
    poll_all(node);
    REQUIRE(tom_carrier_output(node, now, *id, packet, sizeof packet - 1) == TOM_ERR_SHORT_BUFFER);
    REQUIRE(tom_carrier_output(node, now, *id, packet, sizeof packet) >= 0);
}

// The layout is part of the ABI.
_Static_assert(offsetof(tom_carrier, peer) == 24, "tom_carrier");

int main(void) {
    for (uint8_t index = 0; index < 2; index++) {
        const uint8_t secret[TOM_SECRET_SIZE] = {index}, seed[TOM_SECRET_SIZE] = {index, 1};
        const tom_options options = {.size = sizeof options, .secret = secret, .seed = seed};
        struct end *end = &ends[index];
        // Both calls make the same node.
        REQUIRE(!(index ? tom_open(&end->node, now, &options) : tom_new(&end->node, now, 0, secret, seed)));
        REQUIRE(!tom_clock(end->node, now, 1800000000000));
        REQUIRE(!tom_attach(end->node, now, &LINE, &end->carrier));
    }
    a_long_message_is_proven();
    a_detached_carrier_has_no_link_and_no_id();
    mistakes_have_their_errors();
    for (int index = 0; index < 2; index++) tom_free(ends[index].node);
    printf("a carrier: %d bytes proven in %d s, with %d wrong bits\n", MESSAGE, (int)(now / 1000), flipped);
}
