// Uses what libtom 0.4 added: uses CASE [ARGUMENT]. It exits with 0 only if the case holds.
// The network in memory, its simulated clock and the disks are those of the program for 0.2, with long buffers.
#define _DEFAULT_SOURCE 1
#include <tom.h>

#undef TOM_BUFFER_SIZE
#define TOM_BUFFER_SIZE TOM_LONG_BUFFER_SIZE
#define main main_of_0_2
#undef _DEFAULT_SOURCE
#include "../c/uses.c"
#undef main

static void open_node(int who, uint32_t flags) {
    uint8_t secret[TOM_SECRET_SIZE];
    memset(secret, 1 + who, sizeof secret);
    tom_options options = {.size = sizeof options, .flags = flags, .secret = secret};
    OK(tom_open(&all[who].node, now, &options));
    OK(tom_clock(all[who].node, now, EPOCH + now));
    // tom_is_hybrid knows a message only until it is confirmed.
    all[who].keeps_waiting = true;
}

static bool came_hybrid(int who, const char *text) {
    UNTIL(heard(who, text));
    bool is_hybrid;
    OK(tom_is_hybrid(all[who].node, all[who].message.id, &is_hybrid));
    return is_hybrid;
}

static void let_pass(int64_t ms) {
    for (int64_t end = now + ms; now < end;) step();
}

// Returns the reply, which the next output overwrites.
static const char *encryption(int who, int with) {
    char json[200];
    snprintf(json, sizeof json, "{\"do\":\"encryption\",\"address\":\"%s\"}", tom_address(all[with].node));
    OK(tom_call(all[who].node, now, json, NULL));
    for (;;) {
        int kind = next_output(all[who].node);
        MUST(kind);
        if (kind == TOM_OUT_REPLY) return (const char *)buffer.bytes;
        carry_out(&all[who]);
    }
}

static void hybrid(uint32_t flags) {
    open_node(ANN, flags);
    open_node(BEN, flags | TOM_HYBRID_ONLY);
    link_up(ANN, BEN);
    say(ANN, BEN, "hello");
    MUST(came_hybrid(BEN, "hello"));
    MUST(tom_is_hybrid(all[BEN].node, all[BEN].message.id, NULL) == TOM_ERR_NULL);
}

// Cat is from tom_new. Ann takes her message, and Ben does not.
static void classical(void) {
    open_node(ANN, 0);
    open_node(BEN, TOM_HYBRID_ONLY);
    start(CAT, 0);
    for (int who = ANN; who <= BEN; who++) {
        link_up(CAT, who);
        say(CAT, who, "hello");
    }
    MUST(!came_hybrid(ANN, "hello"));
    let_pass(60000);
    MUST(all[BEN].messages == 0);
}

static void write_keys(void) {
    hybrid(TOM_DURABLE);
    let_pass(40000);
    print_records();
}

static void restore_keys(const char *file) {
    read_records(file);
    now = 120000;
    // So they can have the key only from their records.
    cut = true;
    for (int who = ANN; who <= BEN; who++) {
        struct who *it = &all[who];
        open_node(who, TOM_DURABLE);
        qsort(it->records, it->count, sizeof *it->records, by_key);
        for (struct record *record = it->records; record < it->records + it->count; record++)
            OK(tom_restore(it->node, now, &record->head, record->bytes, record->len));
    }
    MUST(came_hybrid(BEN, "hello"));
    MUST(strstr(encryption(ANN, BEN), "\"pinned\":true"));
    MUST(strstr(encryption(BEN, ANN), "\"protection\":\"hybrid\""));
    cut = false;
    link_up(BEN, ANN);
    say(BEN, ANN, "after the upgrade");
    MUST(came_hybrid(ANN, "after the upgrade"));
}

int main(int argc, char **argv) {
    const char *what = argc > 1 ? argv[1] : "";
    if (!strcmp(what, "hybrid")) hybrid(0);
    else if (!strcmp(what, "classical")) classical();
    else if (!strcmp(what, "write")) write_keys();
    else if (!strcmp(what, "restore") && argc == 3) restore_keys(argv[2]);
    else MUST(!"usage: uses hybrid | classical | write | restore FILE");
}
