// The requests that drive a node: reset and step.
#include "internal.h"
#include "port.h"

#include <arpa/inet.h>

enum { SKEW_S = 300 };

static const char *const OUTPUTS[] = {"transmit", "dial", "close", "deliver", "state", "session"};
static const char *const STATES[] = {"pending", "sent", "relayed", "passed", "delivered", "read", "expired"};

static tom_node the_node;
static tom_node *const node = &the_node;

// The random values follow from the reset, so that a run can be repeated.
static struct {
    tom_key seed;
    uint64_t start, draws;
} generator;

static void draw(void *context, uint8_t *out, size_t len) {
    (void)context;
    uint8_t block[crypto_hash_sha256_BYTES];
    generator.draws++;
    crypto_hash_sha256(block, (const uint8_t *)&generator, sizeof generator);
    randombytes_buf_deterministic(out, len, block);
}

void do_reset(json request) {
    if (!json_is(json_get(request, "profile"), "sensor")) {
        put_text("unsupported", "this is a sensor");
        return;
    }
    generator.seed = get_key(request, "seed");
    generator.start = get_int(request, "now");
    generator.draws = 0;
    tom_node_init(node, &generator.seed, &(tom_config){SKEW_S, draw, NULL});
    if (json_get(request, "unix"))
        tom_node_clock(node, get_int(request, "now"), get_int(request, "unix"));
    put_bytes("pk", TOM_BYTES(node->self.id.pk.b));
}

static tom_candidate get_candidate(json fields) {
    tom_candidate candidate = {.port = get_int(fields, "port")};
    if (inet_pton(AF_INET, get_text(fields, "ip"), candidate.ip) == 1)
        candidate.kind = TOM_IPV4;
    else if (inet_pton(AF_INET6, get_text(fields, "ip"), candidate.ip) == 1)
        candidate.kind = TOM_IPV6;
    return candidate;
}

static void put_candidates(tom_bytes bytes) {
    tom_candidates list;
    char ip[INET6_ADDRSTRLEN];
    tom_candidates_parse(&list, bytes);
    put_open("candidates", '[');
    for (const tom_candidate *entry = list.entries; entry < list.entries + list.count; entry++) {
        put_open(NULL, '{');
        put_text("ip", inet_ntop(entry->kind == TOM_IPV4 ? AF_INET : AF_INET6, entry->ip, ip, sizeof ip));
        put_int("port", entry->port);
        put_close('}');
    }
    put_close(']');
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

// Returns the verdict, or NULL for an input that a sensor does not have.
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
    if (json_is(is, "up")) {
        tom_link_info info = {link, peer, get_bool(in, "dialed"), get_candidate(json_get(in, "observed"))};
        return verdict_of(tom_node_link_up(node, now, &info));
    }
    if (json_is(is, "down"))
        tom_node_link_down(node, now, link);
    else if (json_is(is, "dialFailed"))
        tom_node_dial_failed(node, now, &peer);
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

void do_step(json request) {
    uint64_t now = get_int(request, "now");
    const char *verdict = node->config.draw ? feed(json_get(request, "in"), now) : NULL;
    if (!verdict) {
        put_text("unsupported", "there is no node with this input");
        return;
    }
    put_text("verdict", verdict);
    put_open("out", '[');
    for (tom_output output; tom_node_poll(node, now, &output);)
        put_output(&output);
    put_close(']');
    if (node->wake == TOM_NEVER)
        put_null("wake");
    else
        put_int("wake", node->wake);
}
