// A full member that prints its invite and what it receives. It sends each line of its input to TO, or else to the
// maker of the invite that it joins by, or else to the first writer. It ends with its input. With --store, its
// address, its contacts and its unproven messages survive a restart. With --requests, each line is a request in JSON.
#include <arpa/inet.h>
#include <ctype.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <tom.h>
#include <unistd.h>

#include "store.h"

#define USAGE \
    "usage: chat [--listen IPV4:PORT] [--join INVITE] [--peer tom1...@IP:PORT] [--name NAME] [--store FILE] " \
    "[--closed] [--requests] [TO]"
#ifndef CLOCK_BOOTTIME // It also counts the time in suspend.
#define CLOCK_BOOTTIME CLOCK_MONOTONIC
#endif

static tom_node *node;
static int udp = -1;
static const char *store, *to;
static char partner[TOM_ADDRESS_SIZE];
static int invite_request = -1, join_request = -1;
static bool takes_requests;

static int64_t millis(clockid_t clock) {
    struct timespec t;
    clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static int64_t now(void) { return millis(CLOCK_BOOTTIME); }

static int fail(const char *why) {
    fprintf(stderr, "%s\n", why);
    tom_free(node);
    exit(1);
}

static int check(int result) { return result < 0 ? fail(tom_strerror(result)) : result; }

static void show_event(const tom_output *out) {
    if (out->event == TOM_EVENT_NEIGHBOUR) printf("linked to %s\n", out->peer);
    if (out->event == TOM_EVENT_STATE && out->value == TOM_STATE_DELIVERED) puts("delivered");
    if (out->event == TOM_EVENT_STATE && out->value == TOM_STATE_EXPIRED) puts("not proven delivered");
    if (out->event == TOM_EVENT_ROLE) {
        tom_score_report score;
        check(tom_score(node, &score));
        printf("role %d, balance %d\n", tom_role(node), score.balance);
    }
}

// Finds a field whose text has no escapes. A program that reads more of the replies needs a JSON library.
static const char *field(const char *json, const char *name, int *len) {
    char key[32];
    int key_len = snprintf(key, sizeof key, "\"%s\":\"", name);
    const char *found = strstr(json, key);
    if (found) *len = (int)strcspn(found += key_len, "\"");
    return found;
}

static void show_reply(int request, const char *json) {
    int len;
    const char *text;
    if (request == invite_request && (text = field(json, "invite", &len))) {
        printf("%.*s\n", len, text);
    } else if (request == join_request && (text = field(json, "address", &len))) {
        if (!to) to = memcpy(partner, text, TOM_ADDRESS_SIZE - 1);
    } else if (request == join_request) {
        fail(json);
    } else {
        printf("reply: %s\n", json);
    }
}

static void drain(void) {
    tom_output out;
    static uint8_t data[1 << 20]; // A page of posts is longer than any message.
    while (check(tom_poll(node, &out, data, sizeof data))) {
        switch (out.kind) {
        case TOM_OUT_PACKET:
            sendto(udp, data, out.len, 0, (struct sockaddr *)&out.to, out.to_len);
            break;
        case TOM_OUT_MESSAGE:
            if (!to) to = strcpy(partner, out.peer);
            printf("%s: ", out.peer);
            for (size_t i = 0; i < out.len; i++) putchar(iscntrl(data[i]) ? '?' : data[i]);
            if (putchar('\n') == EOF) fail("cannot print a message");
            check(tom_done(node, now(), out.id));
            break;
        case TOM_OUT_EVENT:
            show_event(&out);
            break;
        case TOM_OUT_NOTICE:
            puts((char *)data);
            break;
        case TOM_OUT_REPLY:
            show_reply(out.value, (char *)data);
            break;
        case TOM_OUT_STORE:
            // Later changes may depend on this one, so the simplest safe answer to a failure is to stop.
            if (!store_put(store, &out.record, data, out.len)) fail("cannot write the store");
            check(tom_stored(node, now(), &out.record, true));
            break;
        case TOM_OUT_FORGET:
            if (!store_put(store, &out.record, NULL, 0)) fail("cannot write the store");
            break;
        }
    }
}

static void send_line(char *line, size_t len) {
    if (takes_requests) {
        int request;
        line[len] = 0;
        int result = tom_call(node, now(), line, &request);
        if (result < 0) puts(tom_strerror(result));
        drain();
        return;
    }
    int result = tom_send(node, now(), to, line, len, 0, NULL);
    drain(); // This stores the message's record.
    puts(!to ? "nobody has written yet" : result < 0 ? tom_strerror(result) : "accepted");
}

// Reads what has been typed, and sends each line that is complete. Returns false at the end of the input.
static bool read_input(void) {
    static char line[TOM_MAX_LONG_PAYLOAD + 2];
    static size_t len;
    char typed[4096];
    ssize_t count = read(STDIN_FILENO, typed, sizeof typed);
    for (ssize_t i = 0; i < count; i++) {
        if (typed[i] != '\n') {
            if (len < sizeof line - 1) line[len++] = typed[i];
        } else if (len > 0) {
            send_line(line, len);
            len = 0;
        }
    }
    if (count <= 0 && len > 0) send_line(line, len);
    return count > 0;
}

static void listen_at(const char *wanted) {
    struct sockaddr_in addr = {.sin_family = AF_INET};
    struct sockaddr *any = (struct sockaddr *)&addr;
    socklen_t size = sizeof addr;
    char ip[16], place[32];
    unsigned port;
    if (sscanf(wanted, "%15[^:]:%6u", ip, &port) != 2 || port > 65535 || !inet_pton(AF_INET, ip, &addr.sin_addr))
        fail(USAGE);
    addr.sin_port = htons((uint16_t)port);
    udp = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(udp, any, size) || getsockname(udp, any, &size)) fail("cannot bind to this address");
    snprintf(place, sizeof place, "%s:%d", ip, ntohs(addr.sin_port));
    printf("%s@%s\n", tom_address(node), place);
    drain();
    if (addr.sin_addr.s_addr == INADDR_ANY) return;
    check(tom_advertise(node, now(), place));
    check(tom_call(node, now(), "{\"do\":\"invite\"}", &invite_request));
}

static void join(const char *invite) {
    char request[2048];
    // An invite is a URI, so nothing in it needs an escape.
    int len = snprintf(request, sizeof request, "{\"do\":\"join\",\"invite\":\"%s\"}", invite);
    if (strpbrk(invite, "\"\\") || len >= (int)sizeof request) fail("this is no invite");
    check(tom_call(node, now(), request, &join_request));
}

static void run(void) {
    for (int64_t clock_due = 0;;) {
        drain();
        if (now() >= clock_due) {
            check(tom_clock(node, now(), millis(CLOCK_REALTIME)));
            clock_due = now() + 60000;
        }
        check(tom_tick(node, now()));
        drain();

        struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0}, {udp, POLLIN, 0}};
        int64_t wait = tom_deadline(node) - now();
        poll(fds, 2, wait < 0 ? 0 : wait > 60000 ? 60000 : (int)wait);
        if (fds[0].revents && !read_input()) break;
        struct sockaddr_storage from;
        socklen_t size = sizeof from;
        uint8_t data[TOM_BUFFER_SIZE];
        ssize_t len = recvfrom(udp, data, sizeof data, MSG_DONTWAIT, (struct sockaddr *)&from, &size);
        if (len >= 0) check(tom_packet(node, now(), data, (size_t)len, &from, size));
    }
    check(tom_announce_stop(node, now()));
    drain();
}

int main(int argc, char **argv) {
    const char *place = "127.0.0.1:0", *peer = NULL, *invite = NULL;
    tom_options options = {.size = sizeof options};
    for (int i = 1; i < argc; i++) {
        if (!strcmp(argv[i], "--listen") && i + 1 < argc) place = argv[++i];
        else if (!strcmp(argv[i], "--peer") && i + 1 < argc) peer = argv[++i];
        else if (!strcmp(argv[i], "--store") && i + 1 < argc) store = argv[++i];
        else if (!strcmp(argv[i], "--join") && i + 1 < argc) invite = argv[++i];
        else if (!strcmp(argv[i], "--name") && i + 1 < argc) options.name = argv[++i];
        else if (!strcmp(argv[i], "--closed")) options.flags |= TOM_CLOSED;
        else if (!strcmp(argv[i], "--requests")) takes_requests = true;
        else if (argv[i][0] != '-' && !to) to = argv[i];
        else fail(USAGE);
    }
    setvbuf(stdout, NULL, _IOLBF, 0);

    uint8_t secret[TOM_SECRET_SIZE];
    if (store) {
        if (!store_open(store, secret)) fail("cannot open the store, or another node uses it");
        options.secret = secret;
        options.flags |= TOM_DURABLE;
    }
    check(tom_open(&node, now(), &options));
    check(tom_clock(node, now(), millis(CLOCK_REALTIME)));
    if (store && !store_restore(store, node, now(), drain)) fail("the store is damaged");
    listen_at(place);
    if (peer) check(tom_peer(node, now(), peer));
    if (invite) join(invite);
    run();
    tom_free(node);
}
