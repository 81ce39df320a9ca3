// Uses what libtom 0.3 added: uses CASE [ARGUMENT]. It exits with 0 only if the case holds.
// The clock is simulated and the seeds are fixed, so each run is the same.
#define _DEFAULT_SOURCE 1
#include <tom.h>

// The network in memory and the disks are those of the program for 0.2. Here they get long buffers, and their
// outputs pass through `poll_and_note`.
static int poll_and_note(tom_node *node, tom_output *out, void *data, size_t size);
enum { SHORT_BUFFER_SIZE = TOM_BUFFER_SIZE };
#undef TOM_BUFFER_SIZE
#define TOM_BUFFER_SIZE TOM_LONG_BUFFER_SIZE
#define tom_poll poll_and_note
#define main main_of_0_2
#undef _DEFAULT_SOURCE
#include "../c/uses.c"
#undef main
#undef tom_poll

#include <stdarg.h>
#include <sys/stat.h>

// The outputs that are new in 0.3.
static struct {
    int request;
    bool has_reply;
    char reply[TOM_LONG_BUFFER_SIZE], broadcast[1001], forwarder[TOM_ADDRESS_SIZE];
    const char *awaited;
    bool has_notice;
} said[NODES];

static int poll_and_note(tom_node *node, tom_output *out, void *data, size_t size) {
    int kind = tom_poll(node, out, data, size);
    int who = ANN;
    while (all[who].node != node) who++;
    if (kind == TOM_OUT_REPLY || kind == TOM_OUT_NOTICE) MUST(strlen(data) == out->len);
    if (kind == TOM_OUT_REPLY && (int)out->value == said[who].request) {
        strcpy(said[who].reply, data);
        said[who].has_reply = true;
    } else if (kind == TOM_OUT_NOTICE && said[who].awaited && strstr(data, said[who].awaited)) {
        said[who].has_notice = true;
    } else if (kind == TOM_OUT_BROADCAST) {
        snprintf(said[who].broadcast, sizeof said[who].broadcast, "%.*s", (int)out->len, (char *)data);
        strcpy(said[who].forwarder, out->peer);
    }
    return kind;
}

static const char *address(int who) { return tom_address(all[who].node); }

static void open_node(int who, uint32_t flags) {
    static const char *const NAMES[] = {"Ann", "Ben", "Cat"};
    uint8_t secret[TOM_SECRET_SIZE], seed[TOM_SECRET_SIZE] = {who};
    memset(secret, 1 + who, sizeof secret);
    // A node that starts again needs another seed.
    memcpy(seed + 1, &now, sizeof now);
    tom_options options = {.size = sizeof options, .flags = flags, .secret = secret, .seed = seed, .name = NAMES[who]};
    OK(tom_open(&all[who].node, now, &options));
    OK(tom_clock(all[who].node, now, EPOCH + now));
}

// Starts a request. In `format`, a single quote stands for a double one.
static void tell(int who, const char *format, ...) {
    char json[2000];
    va_list values;
    va_start(values, format);
    vsnprintf(json, sizeof json, format, values);
    va_end(values);
    for (char *quote; (quote = strchr(json, '\''));) *quote = '"';
    said[who].has_reply = false;
    OK(tom_call(all[who].node, now, json, &said[who].request));
}

static const char *reply(int who) {
    UNTIL(said[who].has_reply);
    return said[who].reply;
}

#define ASK(who, ...) (tell(who, __VA_ARGS__), reply(who))

// The first value with this key, without its quotes. The caller owns it.
static char *value(const char *json, const char *key) {
    char pattern[64];
    snprintf(pattern, sizeof pattern, "\"%s\":", key);
    const char *at = strstr(json, pattern);
    if (!at) return strdup("");
    at += strlen(pattern);
    if (*at == '"') return strndup(at + 1, strcspn(at + 1, "\""));
    return strndup(at, strcspn(at, ",}"));
}

static bool has(const char *json, const char *key, const char *wanted) {
    char *found = value(json, key);
    bool is_equal = !strcmp(found, wanted);
    free(found);
    return is_equal;
}

// Ann joins by Ben's invite.
static void open_pair(uint32_t flags) {
    open_node(ANN, flags);
    open_node(BEN, flags);
    OK(tom_advertise(all[BEN].node, now, "10.0.0.2:4001"));
    char *invite = value(ASK(BEN, "{'do':'invite'}"), "invite");
    MUST(has(ASK(ANN, "{'do':'join','invite':'%s'}", invite), "name", "Ben"));
    UNTIL(had(all[ANN].events, TOM_EVENT_NEIGHBOUR) && had(all[BEN].events, TOM_EVENT_NEIGHBOUR));
}

static void options(void) {
    tom_node *node;
    MUST(tom_open(NULL, 0, NULL) == TOM_ERR_NULL);
    OK(tom_open(&node, 0, NULL));
    tom_free(node);
    OK(tom_open(&node, 0, &(tom_options){0}));
    tom_free(node);
    MUST(tom_open(&node, 0, &(tom_options){.flags = TOM_LEAF}) == TOM_ERR_RANGE);
    MUST(tom_open(&node, 0, &(tom_options){.size = sizeof(tom_options), .name = "two\nlines"}) == TOM_ERR_RANGE);
    MUST(tom_open(&node, 0, &(tom_options){.size = sizeof(tom_options), .flags = TOM_DURABLE}) < 0 && !node);

    // A library whose options have grown must not read `after`.
    struct {
        tom_options it;
        uint8_t after[64];
    } guarded;
    memset(&guarded, GUARD, sizeof guarded);
    guarded.it = (tom_options){.size = sizeof guarded.it, .flags = TOM_LEAF | TOM_SMALL | TOM_DUAL_STACK | TOM_NO_PUNCH};
    OK(tom_open(&node, 0, &guarded.it));
    tom_free(node);

    open_node(BEN, TOM_CLOSED);
    MUST(!strcmp(address(BEN), "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4"));
    MUST(*value(ASK(BEN, "{'do':'broadcast','hex':'00'}"), "error"));
}

static void requests(void) {
    open_pair(0);
    MUST(tom_call(all[ANN].node, now, NULL, NULL) == TOM_ERR_NULL);
    OK(tom_call(all[ANN].node, now, "{\"do\":\"outbox\"}", NULL));
    MUST(has(ASK(ANN, "no request"), "input", "true"));
    MUST(has(ASK(ANN, "{'do':'status'}"), "address", address(ANN)));
    UNTIL(has(ASK(ANN, "{'do':'peers'}"), "name", "Ben"));
    MUST(has(ASK(ANN, "{'do':'broadcast','hex':'6869'}"), "ok", "true"));
    UNTIL(!strcmp(said[BEN].broadcast, "hi"));
    MUST(!strcmp(said[BEN].forwarder, address(ANN)));

    // A node from tom_new takes requests too, and then gives notices.
    start(CAT, 0);
    cut = true;
    said[CAT].awaited = "\"unreachable\"";
    MUST(has(ASK(CAT, "{'do':'keep','peer':'%s@10.0.0.1:4000'}", address(ANN)), "ok", "true"));
    UNTIL(said[CAT].has_notice);

    // A reply that is too long waits for a longer buffer.
    for (int port = 0; port < 30; port++)
        ASK(CAT, "{'do':'open_port','port':'org.example.p%d','allow':['%s','%s']}", port, address(ANN), address(BEN));
    tell(CAT, "{'do':'ports'}");
    tom_output out;
    int kind;
    while ((kind = tom_poll(all[CAT].node, &out, buffer.bytes, SHORT_BUFFER_SIZE)) > 0) {}
    MUST(kind == TOM_ERR_SHORT_BUFFER && out.len > SHORT_BUFFER_SIZE);
    MUST(tom_poll(all[CAT].node, &out, buffer.bytes, out.len) == TOM_OUT_REPLY && (int)out.value == said[CAT].request);
}

static void messages(void) {
    open_pair(0);
    static char longest[TOM_MAX_LONG_PAYLOAD + 2];
    memset(longest, 'x', TOM_MAX_LONG_PAYLOAD + 1);
    MUST(tom_send(all[ANN].node, now, address(BEN), longest, strlen(longest), 0, NULL) == TOM_ERR_TOO_LONG);
    longest[TOM_MAX_LONG_PAYLOAD] = 0;
    say(ANN, BEN, longest);
    UNTIL(is_proven(ANN));
    MUST(heard(BEN, longest) && all[BEN].message.event == 0);

    char *number = value(ASK(BEN, "{'do':'open_port','port':'org.example.chat','public':true}"), "number");
    all[ANN].states = 0;
    char *id = value(ASK(ANN, "{'do':'submit','to':'%s','hex':'6869','port':'org.example.chat'}", address(BEN)), "id");
    UNTIL(is_proven(ANN));
    MUST(heard(BEN, "hi") && (uint32_t)all[BEN].message.event == strtoul(number, NULL, 10));
    // In JSON an id is the first half of the sender's, and the second half of the recipient's.
    for (int at = 0; at < 8; at++) {
        uint8_t byte;
        MUST(sscanf(id + 2 * at, "%2hhx", &byte) == 1);
        MUST(byte == all[ANN].proven[at] && byte == all[BEN].message.id[8 + at]);
    }
    MUST(has(ASK(BEN, "{'do':'read','from':'%s','id':'%s'}", address(ANN), id), "ok", "true"));
    UNTIL(had(all[ANN].states, TOM_STATE_READ));
}

// Ann calls the service `shout` of Ben.
static void call(const char *grant) {
    tell(ANN, "{'do':'call','service':'shout','to':['%s'],'hex':'6869','grant':'%s'}", address(BEN), grant);
    char *stream = value(ASK(BEN, "{'do':'accept','service':'shout'}"), "stream");
    MUST(has(said[BEN].reply, "request", "6869"));
    ASK(BEN, "{'do':'reply','stream':%s,'hex':'4849'}", stream);
    MUST(has(reply(ANN), "outcome", "replied") && has(reply(ANN), "hex", "4849"));
}

static void services(void) {
    open_pair(0);
    ASK(BEN, "{'do':'serve','service':'shout'}");
    call(value(ASK(BEN, "{'do':'grant','holder':'%s','service':'shout'}", address(ANN)), "grant"));
    MUST(has(ASK(ANN, "{'do':'call','service':'shout','to':['%s'],'hex':''}", address(BEN)), "outcome", "refused"));
}

static void files(const char *folder) {
    char path[500], into[500], arrived[600], text[20] = "";
    snprintf(path, sizeof path, "%s/note", folder);
    snprintf(into, sizeof into, "%s/in", folder);
    snprintf(arrived, sizeof arrived, "%s/note", into);
    FILE *file = fopen(path, "w");
    MUST(file && fputs("a note", file) >= 0 && !fclose(file));
    MUST(!mkdir(into, 0700));

    open_pair(TOM_FILES);
    said[BEN].awaited = "\"offered\"";
    ASK(ANN, "{'do':'send_file','to':'%s','path':'%s'}", address(BEN), path);
    UNTIL(said[BEN].has_notice);
    char *id = value(ASK(BEN, "{'do':'transfers'}"), "id");
    ASK(BEN, "{'do':'get_file','transfer':'%s','into':'%s'}", id, into);
    UNTIL(has(ASK(ANN, "{'do':'transfers'}"), "state", "done"));
    file = fopen(arrived, "r");
    MUST(file && fgets(text, sizeof text, file) && !strcmp(text, "a note"));
}

static const char *long_text(void) {
    static char text[3000];
    return memset(text, 'y', sizeof text - 1);
}

// Ann and Ben are contacts in a group. He has a port with an unread message, a block and a grant for her.
// Her long message has not reached him.
static void write_members(void) {
    open_pair(TOM_DURABLE);
    char *group = value(ASK(ANN, "{'do':'create_group','name':'club'}"), "group");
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
    all[ANN].states = 0;
    ASK(ANN, "{'do':'submit','to':'%s','hex':'6869','port':'org.example.chat'}", address(BEN));
    UNTIL(is_proven(ANN) && heard(BEN, "hi"));
    // Contacts are stored a while after they have changed.
    for (int64_t end = now + 40000; now < end;) step();
    cut = true;
    say(ANN, BEN, long_text());
    for (int steps = 0; steps < 5; steps++) step();
    for (int who = 0; who < NODES; who++) {
        tom_free(all[who].node);
        all[who].node = NULL;
    }
}

static void restore_members(void) {
    now = 120000;
    for (int who = ANN; who <= BEN; who++) {
        struct who *it = &all[who];
        it->keeps_waiting = false;
        it->states = 0;
        it->text[0] = 0;
        open_node(who, TOM_DURABLE);
        MUST(it->count);
        qsort(it->records, it->count, sizeof *it->records, by_key);
        for (struct record *r = it->records; r < it->records + it->count; r++)
            OK(tom_restore(it->node, now, &r->head, r->bytes, r->len));
    }
    cut = true;
    UNTIL(heard(BEN, "hi"));
    char *number = value(ASK(BEN, "{'do':'ports'}"), "number");
    MUST(*number && (uint32_t)all[BEN].message.event == strtoul(number, NULL, 10));
    open_node(CAT, 0);
    MUST(strstr(ASK(BEN, "{'do':'blocked'}"), address(CAT)));

    // Nobody is told where the other is: they remember.
    cut = false;
    UNTIL(is_proven(ANN) && heard(BEN, long_text()));
    char *group = value(ASK(BEN, "{'do':'groups'}"), "group");
    MUST(has(ASK(BEN, "{'do':'posts','group':'%s'}", group), "hex", "01"));
    char *post = value(ASK(BEN, "{'do':'post','group':'%s','hex':'02'}", group), "id");
    UNTIL(has(ASK(BEN, "{'do':'proofs','group':'%s','post':'%s'}", group, post), "proven", "true"));
    ASK(BEN, "{'do':'serve','service':'shout'}");
    call(value(ASK(BEN, "{'do':'grants'}"), "grant"));
}

int main(int argc, char **argv) {
    const char *what = argc > 1 ? argv[1] : "";
    if (!strcmp(what, "options")) options();
    else if (!strcmp(what, "requests")) requests();
    else if (!strcmp(what, "messages")) messages();
    else if (!strcmp(what, "services")) services();
    else if (!strcmp(what, "files") && argc == 3) files(argv[2]);
    else if (!strcmp(what, "crash")) write_members(), restore_members();
    else if (!strcmp(what, "write")) write_members(), print_records();
    else if (!strcmp(what, "restore") && argc == 3) read_records(argv[2]), restore_members();
    else MUST(!"usage: uses options | requests | messages | services | files FOLDER | crash | write | restore FILE");
}
