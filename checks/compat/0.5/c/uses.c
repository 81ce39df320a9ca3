// Uses what libtom 0.5 added: uses CASE [ARGUMENT]. It exits with 0 only if the case holds.
// The network in memory, its simulated clock and the disks are those of the program for 0.2, with long buffers.
#define _DEFAULT_SOURCE 1
#include <tom.h>

#undef TOM_BUFFER_SIZE
#define TOM_BUFFER_SIZE TOM_LONG_BUFFER_SIZE
#define main main_of_0_2
#undef _DEFAULT_SOURCE
#include "../c/uses.c"
#undef main

#define BEN_ADDRESS "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4"
#define STRANGER "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"

static void open_node(int who, uint32_t flags) {
    uint8_t secret[TOM_SECRET_SIZE];
    memset(secret, 1 + who, sizeof secret);
    tom_options options = {.size = sizeof options, .flags = flags, .secret = secret};
    OK(tom_open(&all[who].node, now, &options));
    OK(tom_clock(all[who].node, now, EPOCH + now));
}

static void let_pass(int64_t ms) {
    for (int64_t end = now + ms; now < end;) step();
}

// Returns the reply, which the next output overwrites.
static const char *ask(int who, const char *json) {
    OK(tom_call(all[who].node, now, json, NULL));
    for (;;) {
        int kind = next_output(all[who].node);
        MUST(kind);
        if (kind == TOM_OUT_REPLY) return (const char *)buffer.bytes;
        carry_out(&all[who]);
    }
}

static bool replies(int who, const char *json, const char *part) { return strstr(ask(who, json), part); }

static void stop(void) {
    open_node(ANN, 0);
    open_node(BEN, 0);
    link_up(ANN, BEN);
    say(ANN, BEN, "hello");
    UNTIL(is_proven(ANN));
    let_pass(1000);
    MUST(!had(all[BEN].events, TOM_EVENT_NEIGHBOUR_GONE));

    MUST(tom_announce_stop(NULL, now) == TOM_ERR_NULL);
    OK(tom_announce_stop(all[ANN].node, now));
    step();
    tom_free(all[ANN].node);
    all[ANN].node = NULL;
    // Silence would take many seconds.
    let_pass(500);
    MUST(had(all[BEN].events, TOM_EVENT_NEIGHBOUR_GONE));
}

static void codes(void) {
    open_node(ANN, 0);
    MUST(replies(ANN, "no JSON", "\"code\":\"unreadable\""));
    MUST(replies(ANN, "{\"do\":\"join\",\"invite\":\"tom://cut\"}", "\"code\":\"bad_invite\""));
    MUST(replies(ANN, "{\"do\":\"remove_name\",\"name\":\"Nobody\"}", "\"code\":\"not_found\""));
    MUST(replies(ANN, "{\"do\":\"remove_name\",\"name\":\"Nobody\"}", "\"retry\":false"));
}

static const char PEOPLE[] = "{\"do\":\"people\"}";
static const char REVOKING[] = "{\"do\":\"grants\",\"revoking\":true}";

// Ann has named Ben, verified a stranger, and revoked a grant at Ben, who is away.
static void write_decisions(void) {
    open_node(ANN, TOM_DURABLE);
    ask(ANN, "{\"do\":\"set_name\",\"name\":\"Ben\",\"address\":\"" BEN_ADDRESS "\"}");
    ask(ANN, "{\"do\":\"set_verified\",\"verified\":true,\"address\":\"" STRANGER "\"}");
    const char *granted = ask(ANN, "{\"do\":\"grant\",\"service\":\"echo\",\"holder\":\"" STRANGER "\"}");
    char grant[1001];
    char json[1200];
    MUST(sscanf(strstr(granted, "\"grant\":"), "\"grant\":\"%1000[0-9a-f]", grant) == 1);
    snprintf(json, sizeof json, "{\"do\":\"revoke\",\"grant\":\"%s\",\"providers\":[\"" BEN_ADDRESS "\"]}", grant);
    ask(ANN, json);
    let_pass(1000);
    print_records();
}

static void restore_decisions(const char *file) {
    read_records(file);
    now = 60000;
    struct who *ann = &all[ANN];
    open_node(ANN, TOM_DURABLE);
    qsort(ann->records, ann->count, sizeof *ann->records, by_key);
    for (struct record *record = ann->records; record < ann->records + ann->count; record++)
        OK(tom_restore(ann->node, now, &record->head, record->bytes, record->len));
    let_pass(100);
    MUST(replies(ANN, PEOPLE, "\"names\":[\"Ben\"]"));
    MUST(replies(ANN, PEOPLE, BEN_ADDRESS));
    MUST(replies(ANN, PEOPLE, "\"verified\":true"));
    MUST(replies(ANN, PEOPLE, STRANGER));
    MUST(replies(ANN, REVOKING, "\"revoking_at\":[\"" BEN_ADDRESS "\"]"));
}

int main(int argc, char **argv) {
    const char *what = argc > 1 ? argv[1] : "";
    if (!strcmp(what, "stop")) stop();
    else if (!strcmp(what, "codes")) codes();
    else if (!strcmp(what, "write")) write_decisions();
    else if (!strcmp(what, "restore") && argc == 3) restore_decisions(argv[2]);
    else MUST(!"usage: uses stop | codes | write | restore FILE");
}
