// `random_calls COUNT SEED`: random calls in random order on three nodes, whose packets travel in memory.
// Some calls have one wrong argument, and must return exactly its error. The others must return what a model of
// the node's state allows. Packets are lost, reordered and damaged, and nodes restart from their records.
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tom.h>

// Nodes send messages of up to LONG bytes: several packets, yet few enough to arrive now and then.
enum { LONG = 3500, BLOB = 2 * TOM_BUFFER_SIZE };
enum { NODES = 3, PACKETS = 32, RECORDS = 64, INBOX = 4096, ERRORS = 1 - TOM_ERR_PANIC };
#define BIT(result) (1u << -(result))
#define PICK(array) (array)[below(sizeof(array) / sizeof *(array))]

struct blob {
    tom_record record;
    int from;
    bool unanswered;
    size_t len;
    uint8_t data[BLOB];
};

static struct host {
    tom_node *node;
    uint32_t flags;
    bool has_clock, running;
    int requests;
    int packets, records, restored, last_kind, unconfirmed;
    struct blob packet[PACKETS], record[RECORDS];
    uint8_t inbox[INBOX][TOM_ID_SIZE];
} hosts[NODES], *host;

static uint64_t state;
static int64_t now;
static long calls, results[ERRORS], proven, restored, replies, hybrid_messages;
// The error that the call being prepared must return, or 0.
static int wrong;

// SplitMix64.
static uint32_t below(uint32_t bound) {
    uint64_t z = state += 0x9e3779b97f4a7c15;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return (uint32_t)((z ^ z >> 31) % bound);
}

#define REQUIRE(condition) ((condition) ? (void)0 : fail(__LINE__, #condition))
static void fail(int line, const char *what) {
    fprintf(stderr, "call %ld, line %d: %s (wrong use: %d)\n", calls, line, what, wrong);
    exit(1);
}

// Decides whether this argument is the wrong one.
static bool spoil(int error) {
    if (wrong || below(32)) return false;
    wrong = error;
    return true;
}

#define OR_NULL(pointer) (spoil(TOM_ERR_NULL) ? NULL : (pointer))
#define NODE OR_NULL(host->node)
static int64_t or_bad_time(int64_t time) {
    static const int64_t bad[] = {-1, INT64_MIN, INT64_MAX, 1800000000000000};
    return spoil(TOM_ERR_RANGE) ? PICK(bad) : time;
}
// A clock that steps back is no mistake.
#define NOW or_bad_time(below(64) ? now : now / 2)

// Checks a result against the wrong argument, or else against the allowed ones. Returns whether it is a success.
#define EXPECT(call, allowed) expect(__LINE__, call, allowed)
static bool expect(int line, int64_t result, unsigned allowed) {
    int error = result < 0 ? (int)result : TOM_OK;
    if (error == TOM_ERR_BUSY) wrong = 0; // A busy node need not look at the arguments.
    if (-error >= ERRORS || (wrong ? error != wrong : !(allowed & BIT(error)))) fail(line, tom_strerror(error));
    calls++;
    results[-error]++;
    wrong = 0;
    return !error;
}

static int self(void) { return (int)(host - hosts); }
static int another(void) { return (self() + 1 + (int)below(NODES - 1)) % NODES; }
static int by_key(const void *a, const void *b) {
    return memcmp(((const tom_record *)a)->key, ((const tom_record *)b)->key, TOM_KEY_SIZE);
}

static uint32_t or_bad_flags(uint32_t flags) {
    static const uint32_t contradictions[] = {TOM_OPEN | TOM_CLOSED, TOM_PUNCH | TOM_NO_PUNCH};
    if (!spoil(TOM_ERR_RANGE)) return flags;
    return below(2) ? PICK(contradictions) : 1024u << below(22);
}

static bool open_with_options(uint32_t flags, const uint8_t *secret, const uint8_t *seed) {
    static const char *bad_names[] = {"", "a\nb", "\xff", "a name of thirty-three bytes, yes"};
    static const uint32_t bad_sizes[] = {0, 4, sizeof(tom_options) - 1, UINT32_MAX};
    // As a program with a later header has it.
    struct { tom_options known; uint64_t later; } options = {{.seed = seed}, spoil(TOM_ERR_RANGE)};
    options.known.size = options.later || below(2) ? sizeof options : sizeof options.known;
    if (spoil(TOM_ERR_RANGE)) options.known.size = PICK(bad_sizes);
    options.known.flags = or_bad_flags(flags);
    options.known.secret = flags & TOM_DURABLE ? OR_NULL(secret) : secret;
    options.known.name = spoil(TOM_ERR_RANGE) ? PICK(bad_names) : below(2) ? "Zo\xc3\xab" : NULL;
    return EXPECT(tom_open(OR_NULL(&host->node), NOW, &options.known), BIT(TOM_OK));
}

static bool open_with_arguments(uint32_t flags, const uint8_t *secret, const uint8_t *seed) {
    return EXPECT(tom_new(OR_NULL(&host->node), NOW, or_bad_flags(flags),
                          flags & TOM_DURABLE ? OR_NULL(secret) : secret, seed), BIT(TOM_OK));
}

static void restart(void) {
    uint8_t secret[TOM_SECRET_SIZE] = {(uint8_t)self()}, seed[TOM_SECRET_SIZE];
    for (size_t i = 0; i < sizeof seed; i++) seed[i] = (uint8_t)below(256);
    tom_free(host->node);
    host->flags = below(256);
    if (host->flags & TOM_CLOSED) host->flags &= ~TOM_OPEN;
    if (host->flags & TOM_NO_PUNCH) host->flags &= ~TOM_PUNCH;
    while (!(below(2) ? open_with_options : open_with_arguments)(host->flags, secret, seed)) {}
    host->has_clock = host->running = false;
    host->restored = host->last_kind = host->unconfirmed = host->requests = 0;
    qsort(host->record, (size_t)host->records, sizeof *host->record, by_key);
}

static void set_clock(void) {
    int64_t wall = below(2000) ? 1800000000000 + now : below(UINT32_MAX) * (int64_t)1000;
    host->has_clock |= EXPECT(tom_clock(NODE, NOW, or_bad_time(wall)), BIT(TOM_OK));
}

static void tick(void) {
    now += below(4000) ? below(20) : below(20) ? below(600000) : below(200000000);
    host->running |= EXPECT(tom_tick(NODE, NOW), BIT(TOM_OK));
}

static void ask(void) {
    tom_score_report score;
    EXPECT(tom_deadline(NODE), BIT(TOM_OK));
    EXPECT(tom_role(NODE), BIT(TOM_OK));
    if (EXPECT(tom_score(NODE, OR_NULL(&score)), BIT(TOM_OK))) REQUIRE(abs(score.balance) <= 100);
    REQUIRE(!tom_address(NULL) && *tom_strerror(20 - (int)below(60)));
    tom_free(NULL);
}

static const char *address_of(int other) {
    static const char *bad[] = {"", "tom1", "tom1qqqqqq", "\xff\xfe", "@"};
    return spoil(TOM_ERR_ADDRESS) ? PICK(bad) : tom_address(hosts[other].node);
}

static const char *place_of(int other) {
    static const char *good[] = {"192.0.2.0:9", "192.0.2.1:9,[2001:db8::1]:9", "[::ffff:192.0.2.2]:9"};
    static const char *bad[] = {"192.0.2.1", "name:9", "192.0.2.1:65536", ",", "\xff"};
    if (spoil(TOM_ERR_RANGE)) return "[::2]:1,[::2]:2,[::2]:3,[::2]:4,[::2]:5,[::2]:6,[::2]:7,[::2]:8,[::2]:9";
    return spoil(TOM_ERR_SOCKET_ADDRESS) ? PICK(bad) : good[other];
}

static void peer(void) {
    char text[200];
    int other = spoil(TOM_ERR_OWN_ADDRESS) ? self() : another();
    snprintf(text, sizeof text, "%s@%s", address_of(other), place_of(other));
    host->running |= EXPECT(tom_peer(NODE, NOW, OR_NULL(text)), BIT(TOM_OK));
}

static void advertise(void) {
    const char *places = below(4) ? place_of(self()) : "";
    host->running |= EXPECT(tom_advertise(NODE, NOW, OR_NULL(places)), BIT(TOM_OK) | BIT(TOM_ERR_BUSY));
}

static void send_message(void) {
    static uint8_t data[TOM_LONG_BUFFER_SIZE];
    uint8_t id[TOM_ID_SIZE];
    size_t len = below(below(16) ? TOM_MAX_PAYLOAD + 1 : LONG);
    uint32_t lifetime = below(2) ? 0 : 1 + below(86100);
    int to = another();
    unsigned allowed = BIT(TOM_ERR_NO_CLOCK);
    memset(data, (int)len, len);
    if (host->has_clock) {
        if (spoil(TOM_ERR_TOO_LONG)) len += TOM_MAX_LONG_PAYLOAD + 1;
        if (spoil(TOM_ERR_RANGE)) lifetime = below(2) ? 86101 : UINT32_MAX;
        if (spoil(TOM_ERR_OWN_ADDRESS)) to = self();
        allowed = BIT(TOM_OK) | BIT(TOM_ERR_FULL) | BIT(TOM_ERR_BUSY);
    } else if (host->running) {
        allowed |= BIT(TOM_OK) | BIT(TOM_ERR_FULL); // Neighbours may have told it the time.
    }
    if (len > TOM_MAX_PAYLOAD) allowed |= BIT(TOM_ERR_TOO_LONG); // The recipient may be known to take less.
    if (spoil(TOM_ERR_RANGE)) len = SIZE_MAX;
    host->running |= EXPECT(tom_send(NODE, NOW, OR_NULL(address_of(to)), len ? OR_NULL(data) : NULL, len, lifetime,
                                     below(2) ? id : NULL), allowed);
}

static void call(void) {
    static const char *forms[] = {
        "{\"do\":\"status\"}", "{\"do\":\"outbox\"}", "{\"do\":\"peers\"}", "{\"do\":\"invite\"}",
        "{\"do\":\"join\",\"invite\":\"tom://%s@192.0.2.%d:9\"}", "{\"do\":\"dial\",\"peer\":\"%s@192.0.2.%d:9\"}",
        "{\"do\":\"submit\",\"to\":\"%s\",\"hex\":\"0%d\"}", "{\"do\":\"anchor\",\"of\":\"%s\"}",
        "{\"do\":\"broadcast\",\"hex\":\"00\"}", "{\"do\":\"recall\",\"id\":\"0123456789abcdef\"}", "[", "",
    };
    char json[200];
    int other = another(), request = 0;
    int len = snprintf(json, sizeof json, PICK(forms), tom_address(hosts[other].node), other);
    if (len && !below(10)) json[below((uint32_t)len)] = (char)below(256);
    int result = tom_call(NODE, NOW, OR_NULL(json), below(2) ? &request : NULL);
    if (!EXPECT(result, BIT(TOM_OK) | BIT(TOM_ERR_BUSY))) return;
    host->running = true;
    host->requests++;
    REQUIRE(!request || request == host->requests);
}

// A copy of exactly the right size, so that valgrind sees an overrun. Some are damaged.
static uint8_t *copy_of(const struct blob *blob, size_t *len, bool damage) {
    damage &= blob->len > 0;
    *len = damage && below(2) ? 1 + below((uint32_t)blob->len) : blob->len;
    uint8_t *copy = memcpy(malloc(*len + !*len), blob->data, *len);
    if (damage) copy[below((uint32_t)*len)] ^= 1;
    return copy;
}

static void receive(void) {
    if (!host->packets) return;
    struct blob *blob = &host->packet[below((uint32_t)host->packets)];
    struct sockaddr_in from = {.sin_family = AF_INET, .sin_port = htons(below(200) ? 9 : 10)};
    from.sin_addr.s_addr = htonl(0xc0000200 + (uint32_t)blob->from);
    if (spoil(TOM_ERR_SOCKET_ADDRESS)) from.sin_family = below(2) ? AF_UNIX : AF_INET6;
    size_t len, size = spoil(TOM_ERR_SOCKET_ADDRESS) ? (size_t)below(sizeof from) - 1 : sizeof from;
    uint8_t *data = copy_of(blob, &len, !below(50));
    if (EXPECT(tom_packet(NODE, NOW, OR_NULL(data), len, OR_NULL(&from), size), BIT(TOM_OK) | BIT(TOM_ERR_BUSY))) {
        host->running = true;
        if (below(20)) memmove(blob, &host->packet[--host->packets], sizeof *blob);
    }
    free(data);
}

static void route(const tom_output *out, const struct blob *blob) {
    bool v6 = out->to.ss_family == AF_INET6;
    REQUIRE(v6 || (out->to.ss_family == AF_INET && !(host->flags & TOM_DUAL_STACK)));
    REQUIRE(out->to_len == (v6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in)));
    size_t last = v6 ? offsetof(struct sockaddr_in6, sin6_addr) + 15 : offsetof(struct sockaddr_in, sin_addr) + 3;
    struct host *to = &hosts[((const uint8_t *)&out->to)[last] % NODES];
    if (to->packets < PACKETS) to->packet[to->packets++] = *blob;
}

static void keep(const struct blob *blob, bool forget) {
    REQUIRE(host->flags & TOM_DURABLE);
    int at = 0;
    while (at < host->records && by_key(&host->record[at], blob)) at++;
    if (at < host->records) memmove(&host->record[at], &host->record[--host->records], sizeof *blob);
    if (!forget) host->record[host->records < RECORDS ? host->records++ : (int)below(RECORDS)] = *blob;
}

static void poll_once(void) {
    tom_output out;
    struct blob blob;
    static char data[1 << 20];
    size_t size = spoil(TOM_ERR_SHORT_BUFFER) ? below(TOM_LONG_BUFFER_SIZE) : TOM_LONG_BUFFER_SIZE;
    int kind = tom_poll(NODE, OR_NULL(&out), OR_NULL(data), size);
    if (kind == TOM_ERR_SHORT_BUFFER && !wrong) {
        REQUIRE(out.len > size && out.len <= sizeof data);
        kind = tom_poll(host->node, &out, data, size = out.len);
        REQUIRE(kind == TOM_OUT_REPLY && out.len + 1 == size);
    }
    if (!EXPECT(kind, BIT(TOM_OK))) return;
    REQUIRE(kind == out.kind && out.len <= size && out.event != TOM_EVENT_BUG);
    if (kind == TOM_OUT_REPLY || kind == TOM_OUT_NOTICE) {
        REQUIRE(strlen(data) == out.len && (kind == TOM_OUT_NOTICE || (out.value > 0 && out.value <= host->requests)));
        replies += kind == TOM_OUT_REPLY;
        return;
    }
    REQUIRE(out.len <= sizeof blob.data);
    memcpy(blob.data, data, out.len);
    blob.record = out.record;
    blob.len = out.len;
    blob.from = self();
    blob.unanswered = true;
    proven += out.event == TOM_EVENT_STATE && out.value == TOM_STATE_DELIVERED;
    if (kind == TOM_OUT_PACKET) route(&out, &blob);
    if (kind == TOM_OUT_STORE || kind == TOM_OUT_FORGET) keep(&blob, kind == TOM_OUT_FORGET);
    if (kind == TOM_OUT_MESSAGE) {
        REQUIRE(strlen(out.peer) == TOM_ADDRESS_SIZE - 1 && host->unconfirmed < INBOX);
        memcpy(host->inbox[host->unconfirmed++], out.id, TOM_ID_SIZE);
    }
}

static void confirm(void) {
    uint8_t id[TOM_ID_SIZE] = {0};
    if (host->unconfirmed) memcpy(id, host->inbox[host->unconfirmed - 1], sizeof id);
    bool is_hybrid = false;
    EXPECT(tom_is_hybrid(NODE, OR_NULL(id), OR_NULL(&is_hybrid)), BIT(host->unconfirmed ? TOM_OK : TOM_ERR_UNKNOWN_ID));
    hybrid_messages += is_hybrid;
    if (!EXPECT(tom_done(NODE, NOW, OR_NULL(id)), BIT(host->unconfirmed ? TOM_OK : TOM_ERR_UNKNOWN_ID))) return;
    host->unconfirmed--;
    if (!below(8)) EXPECT(tom_done(NODE, NOW, id), BIT(TOM_ERR_UNKNOWN_ID));
}

static void answer(void) {
    if (!host->records) return;
    struct blob *blob = &host->record[below((uint32_t)host->records)];
    for (int i = 0; i < host->records && !blob->unanswered; i++)
        if (host->record[i].unanswered) blob = &host->record[i];
    tom_record record = blob->record;
    int result = host->flags & TOM_DURABLE ? TOM_OK : TOM_ERR_ORDER;
    if (EXPECT(tom_stored(NODE, NOW, OR_NULL(&record), below(20)), BIT(result))) blob->unanswered = false;
}

static void restore(void) {
    if (!host->records) return;
    struct blob *blob = &host->record[host->restored++ % host->records];
    size_t len;
    uint8_t *data = copy_of(blob, &len, !below(10));
    unsigned allowed = BIT(TOM_OK) | BIT(TOM_ERR_BAD_RECORD) | BIT(TOM_ERR_FULL);
    if (!host->has_clock) allowed |= BIT(TOM_ERR_NO_CLOCK);
    if (host->running || !(host->flags & TOM_DURABLE) || blob->record.key[0] < host->last_kind)
        allowed = BIT(TOM_ERR_ORDER);
    if (EXPECT(tom_restore(NODE, NOW, OR_NULL(&blob->record), len ? OR_NULL(data) : NULL, len), allowed)) {
        host->last_kind = blob->record.key[0];
        restored++;
    }
    free(data);
}

static void step(void) {
    static void (*const rare[])(void) = {set_clock, ask, peer, advertise, restore, call, send_message, send_message};
    static void (*const common[])(void) = {poll_once, poll_once, poll_once, receive, receive, tick, confirm, answer};
    host = &PICK(hosts);
    if (!below(3000)) {
        restart();
        if (below(4)) set_clock();
        for (uint32_t count = below(RECORDS); count > 0; count--) restore();
    } else if (!below(50000)) {
        for (int count = 0; count < 400; count++) send_message();
    } else {
        (below(10) ? PICK(common) : PICK(rare))();
    }
}

// A reply that outgrows the buffer waits for a longer one.
static void long_reply(void) {
    static char data[1 << 20];
    tom_node *node;
    tom_output out;
    int request, kind;
    REQUIRE(!tom_open(&node, 0, &(tom_options){0}) && !tom_clock(node, 0, 1800000000000));
    for (int count = 0; count < 600; count++) {
        REQUIRE(!tom_send(node, 0, tom_address(hosts[0].node), NULL, 0, 0, NULL));
        while (tom_poll(node, &out, data, sizeof data) > 0) {}
    }
    REQUIRE(!tom_call(node, 0, "{\"do\":\"outbox\"}", &request));
    while ((kind = tom_poll(node, &out, data, TOM_LONG_BUFFER_SIZE)) > 0) {}
    size_t needed = out.len;
    REQUIRE(kind == TOM_ERR_SHORT_BUFFER && tom_poll(node, &out, data, needed - 1) == TOM_ERR_SHORT_BUFFER);
    REQUIRE(tom_poll(node, &out, data, needed) == TOM_OUT_REPLY && out.value == request);
    REQUIRE(out.len == needed - 1 && strlen(data) == out.len && data[out.len - 1] == ']');
    tom_free(node);
}

// The layouts are part of the ABI.
_Static_assert(offsetof(tom_record, key) == 12 && sizeof(tom_record) == 32, "tom_record");
_Static_assert(offsetof(tom_output, to) == 16 && offsetof(tom_output, len) == 256, "tom_output");
_Static_assert(offsetof(tom_options, secret) == 8, "tom_options");
_Static_assert(sizeof(tom_score_report) == 20, "tom_score_report");

int main(int argc, char **argv) {
    REQUIRE(argc == 3);
    long count = atol(argv[1]);
    state = strtoull(argv[2], NULL, 10);
    for (host = hosts; host < hosts + NODES; host++) restart();
    long_reply();
    while (calls < count) step();
    for (int i = 0; i < NODES; i++) tom_free(hosts[i].node);
    printf("%ld calls with seed %s: %ld refused, %ld messages proven, %ld records restored\n", calls, argv[2],
           calls - results[0], proven, restored);
    // A long run must have reached the depths, and every error that a mistake can cause.
    if (count < 1000000) return 0;
    REQUIRE(proven > 1000 && restored > 100 && replies > 1000 && hybrid_messages > 100);
    for (int error = TOM_ERR_NULL; error >= TOM_ERR_ORDER; error--) REQUIRE(results[-error] || error == TOM_ERR_BUSY);
}
