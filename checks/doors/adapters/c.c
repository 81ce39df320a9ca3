// The door C: `c FOLDER IPV4:PORT`. Its store is that of the library's examples.
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <tom.h>
#include <unistd.h>

#include "store.h"

#define STORE "store"
#define MAX_MESSAGES 64

static tom_node *node;
static int udp;
// The situations' texts are short, and need no escapes in JSON.
static struct message {
    uint8_t id[TOM_ID_SIZE];
    char text[64];
} inbox[MAX_MESSAGES];
static size_t arrived, handled;
static enum { NO_JOB, TAKE, TAKE_ID, FAIL, TAKE_AND_STOP } job;

static int64_t millis(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static int64_t now(void) { return millis(CLOCK_MONOTONIC); }

static void require(bool holds, const char *otherwise) {
    if (holds) return;
    fprintf(stderr, "%s\n", otherwise);
    exit(1);
}

static int check(int result) {
    require(result >= 0, tom_strerror(result));
    return result;
}

static void drain(void) {
    static char data[1 << 20];
    tom_output out;
    while (check(tom_poll(node, &out, data, sizeof data))) {
        switch (out.kind) {
        case TOM_OUT_PACKET:
            sendto(udp, data, out.len, 0, (struct sockaddr *)&out.to, out.to_len);
            break;
        case TOM_OUT_MESSAGE:
            require(arrived < MAX_MESSAGES && out.len < sizeof inbox->text, "no room for a message");
            memcpy(inbox[arrived].id, out.id, TOM_ID_SIZE);
            memcpy(inbox[arrived++].text, data, out.len);
            break;
        case TOM_OUT_REPLY:
            puts(data);
            break;
        case TOM_OUT_STORE:
            require(store_put(STORE, &out.record, data, out.len), "cannot write the store");
            check(tom_stored(node, now(), &out.record, true));
            break;
        case TOM_OUT_FORGET:
            require(store_put(STORE, &out.record, NULL, 0), "cannot write the store");
            break;
        }
    }
}

static void stop(void) {
    check(tom_announce_stop(node, now()));
    drain();
    tom_free(node);
    node = NULL;
}

static void print_id(const uint8_t *id) {
    putchar('"');
    for (int i = 0; i < TOM_ID_SIZE; i++) printf("%02x", id[i]);
    putchar('"');
}

static void handle(const struct message *message) {
    if (job != FAIL) check(tom_done(node, now(), message->id));
    drain();
    if (job == TAKE_AND_STOP) stop();
    if (job == TAKE_ID) print_id(message->id);
    else printf("\"%s\"", message->text);
    putchar('\n');
    job = NO_JOB;
}

static void send_text(const char *to, const char *text) {
    uint8_t id[TOM_ID_SIZE];
    check(tom_send(node, now(), to, text, strlen(text), 0, id));
    drain();
    printf("{\"id\":");
    print_id(id);
    puts("}");
}

// An order comes only after the answer to the one before, so none waits unseen in the buffer of stdin.
static void obey(void) {
    static char line[1 << 20];
    char name[32], to[TOM_ADDRESS_SIZE], text[64];
    require(fgets(line, sizeof line, stdin), "the input has ended");
    int fields = sscanf(line, "{\"do\":\"%31[^\"]\",\"to\":\"%63[^\"]\",\"text\":\"%63[^\"]", name, to, text);
    require(fields > 0, "this is no order");
    if (!strcmp(name, "send") && fields == 3) send_text(to, text);
    else if (!strcmp(name, "take")) job = TAKE;
    else if (!strcmp(name, "take_id")) job = TAKE_ID;
    else if (!strcmp(name, "fail")) job = FAIL;
    else if (!strcmp(name, "take_and_stop")) job = TAKE_AND_STOP;
    else if (!strcmp(name, "stop")) {
        stop();
        puts("null");
    } else check(tom_call(node, now(), line, NULL));
}

static void receive_packet(void) {
    struct sockaddr_storage from;
    socklen_t size = sizeof from;
    uint8_t data[TOM_BUFFER_SIZE];
    ssize_t len = recvfrom(udp, data, sizeof data, MSG_DONTWAIT, (struct sockaddr *)&from, &size);
    if (len >= 0) check(tom_packet(node, now(), data, (size_t)len, &from, size));
}

static void turn(void) {
    drain();
    check(tom_tick(node, now()));
    drain();
    if (job != NO_JOB && handled < arrived) {
        handle(&inbox[handled++]);
        return;
    }
    struct pollfd fds[] = {{STDIN_FILENO, POLLIN, 0}, {udp, POLLIN, 0}};
    int64_t wait = tom_deadline(node) - now();
    poll(fds, 2, wait < 0 ? 0 : wait > 60000 ? 60000 : (int)wait);
    if (fds[0].revents) obey();
    else receive_packet();
}

static void listen_at(const char *place) {
    struct sockaddr_in addr = {.sin_family = AF_INET};
    char ip[16];
    unsigned short port;
    require(sscanf(place, "%15[^:]:%hu", ip, &port) == 2 && inet_pton(AF_INET, ip, &addr.sin_addr), "no IPV4:PORT");
    addr.sin_port = htons(port);
    udp = socket(AF_INET, SOCK_DGRAM, 0);
    require(!bind(udp, (struct sockaddr *)&addr, sizeof addr), "cannot bind");
}

int main(int argc, char **argv) {
    require(argc >= 3 && !chdir(argv[1]), "usage: c FOLDER IPV4:PORT");
    setvbuf(stdout, NULL, _IOLBF, 0);
    uint8_t secret[TOM_SECRET_SIZE];
    if (!store_open(STORE, secret)) {
        puts("{\"code\":\"cannot_start\"}");
        return 1;
    }
    listen_at(argv[2]);
    tom_options options = {.size = sizeof options, .secret = secret, .flags = TOM_DURABLE | TOM_FILES};
    check(tom_open(&node, now(), &options));
    check(tom_clock(node, now(), millis(CLOCK_REALTIME)));
    require(store_restore(STORE, node, now(), drain), "the store is damaged");
    drain();
    check(tom_advertise(node, now(), argv[2]));
    puts("null");
    while (node) turn();
}
