// Writes a sample of libtom's records, or restores it and goes on: records write|read SAMPLE FILE.
// It exits with 0 only if all holds. The network and the clock are simulated.
#define _DEFAULT_SOURCE
#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tom.h>

#define MUST(holds) ((holds) ? (void)0 : (fprintf(stderr, "line %d: %s\n", __LINE__, #holds), exit(1)))
#define OK(call) MUST((call) == TOM_OK)
// Runs the network until this holds, for at most ten of its minutes.
#define UNTIL(holds) \
    for (int64_t end = now + 600000; !(holds); step()) MUST(now < end && #holds)
#define ASK(who, ...) (tell(who, __VA_ARGS__), reply(who))

#define BEN_ADDRESS "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4"
#define STRANGER "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"

enum { ANN, BEN, CAT, NODES };
enum { MOST_RECORDS = 64 };
static const int64_t EPOCH = 1800000000000;

struct record {
    tom_record head;
    size_t len;
    uint8_t bytes[TOM_LONG_BUFFER_SIZE];
};

// A node and what it has said. Its disk is `records`.
static struct who {
    tom_node *node;
    // Its application confirms no message.
    bool keeps_waiting;
    bool is_proven;
    tom_output message;
    char text[TOM_LONG_BUFFER_SIZE + 1];
    int request;
    bool has_reply;
    char reply[TOM_LONG_BUFFER_SIZE];
    struct record records[MOST_RECORDS];
    size_t count;
} all[NODES];

static int64_t now;
// No packet arrives.
static bool is_cut;

// The nodes

static const char *address(int who) { return tom_address(all[who].node); }

static struct sockaddr_in place(int who) {
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(4000 + who), .sin_addr.s_addr = htonl(0x0A000001 + who)};
}

static void open_node(int who, uint32_t flags) {
    uint8_t secret[TOM_SECRET_SIZE];
    uint8_t seed[TOM_SECRET_SIZE] = {who};
    memset(secret, 1 + who, sizeof secret);
    // Each run is the same, but a node that starts again needs another seed.
    memcpy(seed + 1, &now, sizeof now);
    tom_options options = {.size = sizeof options, .flags = flags, .secret = secret, .seed = seed};
    OK(tom_open(&all[who].node, now, &options));
    OK(tom_clock(all[who].node, now, EPOCH + now));
}

static void forget(struct who *it, const tom_record *head) {
    for (size_t at = 0; at < it->count; at++) {
        if (memcmp(it->records[at].head.key, head->key, TOM_KEY_SIZE) != 0) continue;
        it->records[at] = it->records[--it->count];
        return;
    }
}

static void store(struct who *it, const tom_output *out, const char *data) {
    forget(it, &out->record);
    MUST(it->count < MOST_RECORDS);
    struct record *record = &it->records[it->count++];
    record->head = out->record;
    record->len = out->len;
    memcpy(record->bytes, data, out->len);
    OK(tom_stored(it->node, now, &out->record, true));
}

static void carry(int who, const tom_output *out, char *data) {
    struct sockaddr_in to;
    struct sockaddr_in from = place(who);
    memcpy(&to, &out->to, sizeof to);
    int other = ntohs(to.sin_port) - 4000;
    if (is_cut || other < 0 || other >= NODES || !all[other].node) return;
    OK(tom_packet(all[other].node, now, data, out->len, &from, sizeof from));
}

static void carry_out(int who, const tom_output *out, char *data) {
    struct who *it = &all[who];
    switch (out->kind) {
    case TOM_OUT_PACKET:
        carry(who, out, data);
        break;
    case TOM_OUT_MESSAGE:
        it->message = *out;
        memcpy(it->text, data, out->len);
        it->text[out->len] = 0;
        if (!it->keeps_waiting) OK(tom_done(it->node, now, out->id));
        break;
    case TOM_OUT_EVENT:
        MUST(out->event != TOM_EVENT_BUG);
        if (out->event == TOM_EVENT_STATE && out->value == TOM_STATE_DELIVERED) it->is_proven = true;
        break;
    case TOM_OUT_REPLY:
        MUST((int)out->value == it->request);
        strcpy(it->reply, data);
        it->has_reply = true;
        break;
    case TOM_OUT_STORE:
        store(it, out, data);
        break;
    case TOM_OUT_FORGET:
        forget(it, &out->record);
        break;
    }
}

// Carries out all outputs, and then lets 20 ms pass.
static void step(void) {
    static char data[TOM_LONG_BUFFER_SIZE];
    for (int who = 0; who < NODES; who++) {
        while (all[who].node) {
            tom_output out;
            int kind = tom_poll(all[who].node, &out, data, sizeof data);
            MUST(kind >= 0);
            if (kind == 0) break;
            carry_out(who, &out, data);
        }
    }
    now += 20;
    for (int who = 0; who < NODES; who++) {
        if (all[who].node && tom_deadline(all[who].node) <= now) OK(tom_tick(all[who].node, now));
    }
}

static void let_pass(int64_t ms) {
    for (int64_t end = now + ms; now < end;) step();
}

static void link_up(int who, int with) {
    char peer[TOM_ADDRESS_SIZE + 32];
    snprintf(peer, sizeof peer, "%s@10.0.0.%d:%d", address(with), 1 + with, 4000 + with);
    OK(tom_peer(all[who].node, now, peer));
}

static void say(int who, int to, const char *text) {
    all[who].is_proven = false;
    OK(tom_send(all[who].node, now, address(to), text, strlen(text), 0, NULL));
}

static bool heard(int who, const char *text) { return !strcmp(all[who].text, text); }

static void deliver(int who, int to, const char *text) {
    say(who, to, text);
    UNTIL(all[who].is_proven && heard(to, text));
}

// Starts a request. In `format`, a single quote stands for a double one.
static void tell(int who, const char *format, ...) {
    char json[2000];
    va_list values;
    va_start(values, format);
    vsnprintf(json, sizeof json, format, values);
    va_end(values);
    for (char *quote; (quote = strchr(json, '\''));) *quote = '"';
    all[who].has_reply = false;
    OK(tom_call(all[who].node, now, json, &all[who].request));
}

static const char *reply(int who) {
    UNTIL(all[who].has_reply);
    return all[who].reply;
}

// The first value with this key, without its quotes. It is never freed.
static const char *value(const char *json, const char *key) {
    char pattern[64];
    snprintf(pattern, sizeof pattern, "\"%s\":", key);
    const char *at = strstr(json, pattern);
    if (!at) return "";
    at += strlen(pattern);
    if (*at == '"') return strndup(at + 1, strcspn(at + 1, "\""));
    return strndup(at, strcspn(at, ",}"));
}

static bool has(const char *json, const char *key, const char *wanted) { return !strcmp(value(json, key), wanted); }

// The file has a line for each record: whose, expires, version, length, and key and bytes in hexadecimal.

static void save(FILE *file) {
    for (int who = ANN; who <= BEN; who++) {
        for (struct record *it = all[who].records; it < all[who].records + all[who].count; it++) {
            fprintf(file, "%d %lld %u %zu ", who, (long long)it->head.expires, it->head.version, it->len);
            for (size_t at = 0; at < TOM_KEY_SIZE; at++) fprintf(file, "%02x", it->head.key[at]);
            fprintf(file, " ");
            for (size_t at = 0; at < it->len; at++) fprintf(file, "%02x", it->bytes[at]);
            fprintf(file, "\n");
        }
    }
}

static void load(FILE *file) {
    static struct record it;
    long long expires;
    for (int who; fscanf(file, "%d %lld %u %zu", &who, &expires, &it.head.version, &it.len) == 4;) {
        MUST((who == ANN || who == BEN) && it.len <= sizeof it.bytes && all[who].count < MOST_RECORDS);
        it.head.expires = expires;
        for (size_t at = 0; at < TOM_KEY_SIZE; at++) MUST(fscanf(file, "%2hhx", &it.head.key[at]) == 1);
        for (size_t at = 0; at < it.len; at++) MUST(fscanf(file, "%2hhx", &it.bytes[at]) == 1);
        all[who].records[all[who].count++] = it;
    }
    MUST(feof(file));
}

static int by_key(const void *a, const void *b) {
    return memcmp(((const struct record *)a)->head.key, ((const struct record *)b)->head.key, TOM_KEY_SIZE);
}

static void restore(int who) {
    struct who *it = &all[who];
    MUST(it->count > 0);
    open_node(who, TOM_DURABLE);
    qsort(it->records, it->count, sizeof *it->records, by_key);
    for (struct record *record = it->records; record < it->records + it->count; record++) {
        OK(tom_restore(it->node, now, &record->head, record->bytes, record->len));
    }
}

// The samples

// Ann and Ben, both from tom_new, have a session. He has not confirmed her last message, and the next has not left.
static void write_session(void) {
    for (int who = ANN; who <= BEN; who++) {
        uint8_t secret[TOM_SECRET_SIZE];
        memset(secret, 1 + who, sizeof secret);
        OK(tom_new(&all[who].node, now, TOM_DURABLE, secret, NULL));
        OK(tom_clock(all[who].node, now, EPOCH + now));
    }
    link_up(ANN, BEN);
    deliver(ANN, BEN, "hello");
    deliver(BEN, ANN, "hello too");
    all[BEN].keeps_waiting = true;
    deliver(ANN, BEN, "not read yet");
    is_cut = true;
    say(ANN, BEN, "not delivered yet");
    let_pass(100);
}

static bool has_session(int who) {
    const char *table = strstr(ASK(who, "{'do':'status'}"), "\"table\":\"Sessions\"");
    return table && has(table, "len", "1");
}

static void read_session(void) {
    restore(ANN);
    restore(BEN);
    UNTIL(heard(BEN, "not read yet"));
    // Their first pair key will end this session, so later messages cannot show it.
    MUST(has_session(ANN) && has_session(BEN));
    is_cut = false;
    link_up(ANN, BEN);
    UNTIL(all[ANN].is_proven && heard(BEN, "not delivered yet"));
    deliver(BEN, ANN, "still there");
}

static const char *long_text(void) {
    static char text[3000];
    return memset(text, 'y', sizeof text - 1);
}

// Ann and Ben are contacts in a group. He has a port with an unread message, a block and a grant for her.
// Her long message has not reached him.
static void write_members(void) {
    open_node(ANN, TOM_DURABLE);
    open_node(BEN, TOM_DURABLE);
    OK(tom_advertise(all[BEN].node, now, "10.0.0.2:4001"));
    ASK(ANN, "{'do':'join','invite':'%s'}", value(ASK(BEN, "{'do':'invite'}"), "invite"));
    const char *group = value(ASK(ANN, "{'do':'create_group','name':'club'}"), "group");
    ASK(ANN, "{'do':'invite_member','group':'%s','address':'%s'}", group, address(BEN));
    UNTIL(has(ASK(BEN, "{'do':'groups'}"), "state", "invited"));
    ASK(BEN, "{'do':'accept_invitation','group':'%s'}", group);
    UNTIL(has(ASK(BEN, "{'do':'groups'}"), "state", "member"));
    ASK(ANN, "{'do':'post','group':'%s','hex':'01'}", group);
    MUST(has(ASK(BEN, "{'do':'posts','group':'%s','wait':true}", group), "hex", "01"));

    open_node(CAT, 0);
    ASK(BEN, "{'do':'block','address':'%s'}", address(CAT));
    ASK(BEN, "{'do':'grant','holder':'%s','service':'shout'}", address(ANN));
    ASK(BEN, "{'do':'open_port','port':'org.example.chat','allow':['%s']}", address(ANN));
    all[BEN].keeps_waiting = true;
    all[ANN].is_proven = false;
    ASK(ANN, "{'do':'submit','to':'%s','hex':'6869','port':'org.example.chat'}", address(BEN));
    UNTIL(all[ANN].is_proven && heard(BEN, "hi"));
    // Contacts are stored a while after they have changed.
    let_pass(40000);
    is_cut = true;
    say(ANN, BEN, long_text());
    let_pass(100);
}

static void read_members(void) {
    restore(ANN);
    restore(BEN);
    UNTIL(heard(BEN, "hi"));
    const char *number = value(ASK(BEN, "{'do':'ports'}"), "number");
    MUST(*number && (uint32_t)all[BEN].message.event == strtoul(number, NULL, 10));
    open_node(CAT, 0);
    MUST(strstr(ASK(BEN, "{'do':'blocked'}"), address(CAT)));

    // Nobody is told where the other is: they remember.
    is_cut = false;
    UNTIL(all[ANN].is_proven && heard(BEN, long_text()));
    const char *group = value(ASK(BEN, "{'do':'groups'}"), "group");
    MUST(has(ASK(BEN, "{'do':'posts','group':'%s'}", group), "hex", "01"));
    const char *post = value(ASK(BEN, "{'do':'post','group':'%s','hex':'02'}", group), "id");
    UNTIL(has(ASK(BEN, "{'do':'proofs','group':'%s','post':'%s'}", group, post), "proven", "true"));

    ASK(BEN, "{'do':'serve','service':'shout'}");
    const char *grant = value(ASK(BEN, "{'do':'grants'}"), "grant");
    tell(ANN, "{'do':'call','service':'shout','to':['%s'],'hex':'6869','grant':'%s'}", address(BEN), grant);
    MUST(has(ASK(BEN, "{'do':'accept','service':'shout'}"), "request", "6869"));
    ASK(BEN, "{'do':'reply','stream':%s,'hex':'4849'}", value(reply(BEN), "stream"));
    MUST(has(reply(ANN), "outcome", "replied") && has(reply(ANN), "hex", "4849"));
}

// tom_is_hybrid knows a message only until it is confirmed.
static bool comes_hybrid(int who, const char *text) {
    bool is_hybrid;
    all[who].keeps_waiting = true;
    UNTIL(heard(who, text));
    OK(tom_is_hybrid(all[who].node, all[who].message.id, &is_hybrid));
    return is_hybrid;
}

// Ann and Ben have a pair key, and he has not confirmed her message.
static void write_keys(void) {
    open_node(ANN, TOM_DURABLE);
    open_node(BEN, TOM_DURABLE | TOM_HYBRID_ONLY);
    link_up(ANN, BEN);
    say(ANN, BEN, "hello");
    MUST(comes_hybrid(BEN, "hello"));
    let_pass(40000);
}

static void read_keys(void) {
    restore(ANN);
    restore(BEN);
    MUST(comes_hybrid(BEN, "hello"));
    MUST(has(ASK(ANN, "{'do':'encryption','address':'%s'}", address(BEN)), "pinned", "true"));
    MUST(has(ASK(BEN, "{'do':'encryption','address':'%s'}", address(ANN)), "protection", "hybrid"));
    is_cut = false;
    link_up(BEN, ANN);
    say(BEN, ANN, "after the upgrade");
    MUST(comes_hybrid(ANN, "after the upgrade"));
}

// Ann has named Ben, verified a stranger, and revoked a grant at Ben, who is away.
static void write_decisions(void) {
    open_node(ANN, TOM_DURABLE);
    ASK(ANN, "{'do':'set_name','name':'Ben','address':'%s'}", BEN_ADDRESS);
    ASK(ANN, "{'do':'set_verified','verified':true,'address':'%s'}", STRANGER);
    const char *grant = value(ASK(ANN, "{'do':'grant','service':'echo','holder':'%s'}", STRANGER), "grant");
    ASK(ANN, "{'do':'revoke','grant':'%s','providers':['%s']}", grant, BEN_ADDRESS);
    let_pass(1000);
}

static void read_decisions(void) {
    restore(ANN);
    const char *people = ASK(ANN, "{'do':'people'}");
    MUST(strstr(people, "\"names\":[\"Ben\"]") && strstr(people, BEN_ADDRESS));
    MUST(strstr(people, "\"verified\":true") && strstr(people, STRANGER));
    MUST(strstr(ASK(ANN, "{'do':'grants','revoking':true}"), "\"revoking_at\":[\"" BEN_ADDRESS "\"]"));
}

static const struct sample {
    const char *name;
    void (*write)(void);
    void (*read)(void);
} SAMPLES[] = {
    {"session", write_session, read_session},
    {"members", write_members, read_members},
    {"keys", write_keys, read_keys},
    {"decisions", write_decisions, read_decisions},
};

static const struct sample *sample_named(const char *name) {
    for (size_t at = 0;; at++) {
        MUST(at < sizeof SAMPLES / sizeof *SAMPLES);
        if (!strcmp(SAMPLES[at].name, name)) return &SAMPLES[at];
    }
}

int main(int argc, char **argv) {
    MUST(argc == 4);
    const bool writes = !strcmp(argv[1], "write");
    const struct sample *sample = sample_named(argv[2]);
    FILE *file = fopen(argv[3], writes ? "w" : "r");
    MUST(file);
    if (writes) {
        sample->write();
        save(file);
    } else {
        load(file);
        now = 120000;
        // So at first the nodes know only what they have stored.
        is_cut = true;
        sample->read();
    }
    MUST(!fclose(file));
}
