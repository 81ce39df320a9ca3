// The requests that drive a node: reset, step, and a restart.
#include "internal.h"
#include "port.h"

enum { LISTS = TOM_DRAW_NONCE + 1, SENSOR_SKEW = 300 };

static const char *const LIST_NAMES[LISTS] = {"e", "sid", "id", "nonce"};
static const char *const OUTPUTS[] = {"transmit", "dial", "close", "deliver", "state", "session"};
static const char *const STATES[] = {"pending", "sent", "relayed", "passed", "delivered", "read", "expired"};

static tom_node the_node;
static tom_node *const node = &the_node;

// The entropy of the current step (CNF-4).
static struct {
    json next[LISTS];
    unsigned drawn[LISTS];
    const char *starved;
} entropy;

static void draw(void *context, tom_draw purpose, uint8_t *out, size_t len) {
    (void)context;
    tom_bytes value = json_bytes(entropy.next[purpose]);
    if (value.len != len)
        entropy.starved = LIST_NAMES[purpose];
    memset(out, 0, len);
    memcpy(out, value.at, TOM_MIN(value.len, len));
    entropy.next[purpose] = json_next(entropy.next[purpose]);
    entropy.drawn[purpose]++;
}

// A sensor makes its own random values. They follow from the reset, so that a run can be repeated.
static struct {
    tom_key seed;
    uint64_t start, draws;
} generator;

static void draw_own(void *context, tom_draw purpose, uint8_t *out, size_t len) {
    (void)context;
    (void)purpose;
    uint8_t block[crypto_hash_sha256_BYTES];
    generator.draws++;
    crypto_hash_sha256(block, (const uint8_t *)&generator, sizeof generator);
    randombytes_buf_deterministic(out, len, block);
}

// Returns false if the runner asks for more than the table holds. `unit` is the size of what the runner counts.
static bool lower(size_t *limit, json limits, const char *name, size_t unit) {
    size_t wanted = json_get(limits, name) ? get_int(limits, name) * unit : *limit;
    if (wanted == 0 || wanted > *limit)
        return false;
    *limit = wanted;
    return true;
}

static bool set_limits(json limits) {
    tom_limits *set = &node->limits;
    return lower(&set->links, limits, "links", 1) && lower(&set->contacts, limits, "contacts", 1) &&
           lower(&set->outbox, limits, "outbox", 1) && lower(&set->proofs, limits, "proofs", 1) &&
           lower(&set->inbox, limits, "inbox", 1) && lower(&set->opened, limits, "opened", 1) &&
           lower(&set->delivered, limits, "delivered", 1) && lower(&set->backlog, limits, "jobs", sizeof(tom_output)) &&
           !json_get(limits, "sessions") && !json_get(limits, "pending") && !json_get(limits, "routes");
}

void do_reset(json request) {
    json config = json_get(request, "config");
    tom_key seed = get_key(request, "seed");
    bool is_sensor = json_is(json_get(request, "profile"), "sensor");
    bool is_leaf = is_sensor || json_is(json_get(request, "profile"), "leaf");
    generator.seed = seed;
    generator.start = get_int(request, "now");
    generator.draws = 0;
    if (is_sensor)
        tom_node_init(node, &seed, &(tom_config){SENSOR_SKEW, true, draw_own, NULL});
    else
        tom_node_init(node, &seed, &(tom_config){get_int(config, "skew"), get_bool(config, "hardened"), draw, NULL});
    if (json_get(request, "unix"))
        tom_node_clock(node, get_int(request, "now"), get_int(request, "unix"));
    if (!is_leaf || get_bool(config, "durable") || json_get(config, "open") || json_get(config, "traversal"))
        put_text("unsupported", "this is a volatile leaf");
    else if (!set_limits(json_get(config, "limits")))
        put_text("unsupported", "a capacity cannot be set");
    else
        put_bytes("pk", TOM_BYTES(node->self.id.pk.b));
}

// A volatile node has nothing on its disk, so it restarts as the reset before has left it.
void do_snapshot(json request) {
    (void)request;
    put_text("blob", "");
}

void do_restore(json request) {
    if (json_get(request, "unix"))
        tom_node_clock(node, get_int(request, "now"), get_int(request, "unix"));
    put_bytes("pk", TOM_BYTES(node->self.id.pk.b));
}

static const char *verdict_of(bool accepted) {
    return accepted ? "accepted" : "refused";
}

static const char *feed_send(json in, uint64_t now) {
    uint64_t lifetime = json_get(in, "lifetime") ? get_int(in, "lifetime") : TOM_NEVER;
    tom_send send = {get_key(in, "to"), get_bytes(in, "payload"), get_int(in, "class"), lifetime};
    uint8_t id[TOM_ID_LEN];
    bool accepted = tom_node_send(node, now, &send, id);
    if (accepted)
        put_bytes("message", TOM_BYTES(id));
    return verdict_of(accepted);
}

// Returns the verdict, or NULL for an input that a leaf does not have.
static const char *feed(json in, uint64_t now) {
    json is = json_get(in, "is");
    uint32_t link = get_int(in, "link");
    tom_key peer = get_key(in, json_get(in, "from") ? "from" : "pk");
    if (json_is(is, "datagram"))
        return tom_node_datagram(node, now, link, get_bytes(in, "bytes")) ? "accepted" : "dropped";
    if (json_is(is, "send"))
        return feed_send(in, now);
    if (json_is(is, "taken"))
        return verdict_of(tom_node_confirm(node, now, &peer, get_id(in, "message")));
    if (json_is(is, "read"))
        return verdict_of(tom_node_mark_read(node, now, &peer, get_id(in, "message")));
    if (json_is(is, "up")) {
        tom_link_info info = {link, peer, get_bool(in, "dialed"), get_candidate(json_get(in, "observed"))};
        return verdict_of(tom_node_link_up(node, now, &info));
    }
    if (json_is(is, "down"))
        tom_node_link_down(node, now, link);
    else if (json_is(is, "blocked") || json_is(is, "writable"))
        tom_node_link_blocked(node, now, link, json_is(is, "blocked"));
    else if (json_is(is, "dialFailed"))
        tom_node_dial_failed(node, now, &peer);
    else if (json_is(is, "candidates"))
        node->own_addresses = get_candidates(in);
    else if (json_is(is, "clock"))
        tom_node_clock(node, now, get_int(in, "unix"));
    else if (json_is(is, "sent") && !get_bool(in, "ok"))
        tom_node_not_sent(node, now, get_int(in, "ticket"));
    else if (!json_is(is, "sent") && !json_is(is, "tick"))
        return NULL;
    return "accepted";
}

static void put_output(const tom_output *output) {
    put_open(NULL, '{');
    put_text("is", OUTPUTS[output->kind]);
    if (output->kind == TOM_TRANSMIT) {
        put_int("link", output->link);
        put_bytes("bytes", output->bytes);
        put_int("ticket", output->ticket);
    } else if (output->kind == TOM_CLOSE) {
        put_int("link", output->link);
    } else if (output->kind == TOM_DELIVER) {
        put_bytes("from", TOM_BYTES(output->peer.b));
        put_id("message", output->id, 8);
        put_bytes("payload", output->bytes);
        put_bool("session", output->in_session);
        put_bool("direct", output->direct);
    } else if (output->kind == TOM_STATE) {
        put_bytes("message", TOM_BYTES(output->message));
        put_text("state", STATES[output->state]);
    } else {
        put_bytes("pk", TOM_BYTES(output->peer.b));
    }
    if (output->kind == TOM_DIAL)
        put_candidates(output->bytes);
    put_close('}');
}

static void put_counts(void) {
    put_open("drew", '{');
    for (size_t list = 0; list < LISTS; list++)
        put_int(LIST_NAMES[list], entropy.drawn[list]);
    put_close('}');
    const uint32_t none[TOM_DROP_REASONS] = {0};
    if (memcmp(node->drops, none, sizeof none) == 0)
        return;
    put_open("drops", '[');
    for (size_t reason = 0; reason < TOM_DROP_REASONS; reason++)
        for (uint32_t i = 0; i < node->drops[reason]; i++)
            put_int(NULL, reason);
    put_close(']');
}

void do_step(json request) {
    uint64_t now = get_int(request, "now");
    memset(&entropy, 0, sizeof entropy);
    memset(node->drops, 0, sizeof node->drops);
    for (size_t list = 0; list < LISTS; list++)
        entropy.next[list] = json_first(json_get(json_get(request, "entropy"), LIST_NAMES[list]));
    const char *verdict = node->config.draw ? feed(json_get(request, "in"), now) : NULL;
    if (!verdict) {
        put_text("unsupported", "there is no node with this input");
        return;
    }
    put_text("verdict", verdict);
    if (strcmp(verdict, "refused") == 0)
        put_text("why", "the node did not accept it");
    put_open("out", '[');
    for (tom_output output; tom_node_poll(node, now, &output);)
        put_output(&output);
    put_close(']');
    if (node->wake == TOM_NEVER)
        put_null("wake");
    else
        put_int("wake", node->wake);
    put_counts();
    if (entropy.starved)
        put_text("starved", entropy.starved);
}

#define PUT_COUNT(name, type, table, used)                                                                             \
    do {                                                                                                               \
        size_t count = 0;                                                                                              \
        for (const type *entry = node->table; entry < node->table + sizeof node->table / sizeof *entry; entry++)       \
            count += entry->used != 0;                                                                                 \
        put_int(name, count);                                                                                          \
    } while (0)

void inspect_node(json request) {
    (void)request;
    put_result(TOM_USED);
    PUT_COUNT("links", tom_link, links, serial);
    PUT_COUNT("sessions", tom_session, sessions, serial);
    PUT_COUNT("pending", tom_contact, contacts, handshake.used);
    PUT_COUNT("outbox", tom_message, outbox, serial);
    PUT_COUNT("inbox", tom_unconfirmed, inbox, envelopes);
    PUT_COUNT("opened", tom_opened, opened, kept_until);
    put_int("forwards", 0);
    put_int("returns", 0);
}
