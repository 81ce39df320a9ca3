// A leaf on a UDP socket, as an example of a driver. It exchanges numbered messages with one node:
//
//   leaf-udp ADDRESS IP PORT COUNT LOSS_PERCENT SEED
//
// It sends the numbers below COUNT as text, drops that share of the packets in each direction, and prints a line for
// each event. It ends, with its counters, when its standard input does.
#include "leaf.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

typedef struct {
    tom_key stream;
    uint32_t percent, packets, lost;
} direction;

static tom_leaf leaf;
static direction inward, outward;

static uint64_t monotonic_ms(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * TOM_SECOND + time.tv_nsec / 1000000;
}

static void start_losing(direction *way, const char *label, const char *percent, const char *seed) {
    tom_key key;
    tom_hash(&key, seed, TOM_NO_BYTES);
    tom_entropy_start(&way->stream, &key, label);
    way->percent = strtoul(percent, NULL, 10);
}

static bool survives(direction *way) {
    uint8_t random[4];
    tom_entropy_draw(&way->stream, random, sizeof random);
    bool lost = tom_load(random, sizeof random) % 100 < way->percent;
    way->packets++;
    way->lost += lost;
    return !lost;
}

static int connect_udp(const char *ip, const char *port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(strtoul(port, NULL, 10))};
    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    if (udp < 0 || inet_pton(AF_INET, ip, &address.sin_addr) != 1 ||
        connect(udp, (struct sockaddr *)&address, sizeof address) != 0) {
        fprintf(stderr, "cannot connect to %s port %s\n", ip, port);
        exit(EXIT_FAILURE);
    }
    return udp;
}

// Firmware would keep its seed. This program has a new identity at each start.
static void start_leaf(const tom_identity *neighbour) {
    char address[TOM_ADDRESS_LEN + 1];
    tom_key seed, entropy;
    randombytes_buf(seed.b, TOM_KEY_LEN);
    randombytes_buf(entropy.b, TOM_KEY_LEN);
    tom_leaf_init(&leaf, &seed, &entropy, neighbour);
    TOM_WIPE(seed);
    TOM_WIPE(entropy);
    tom_node_clock(&leaf.node, monotonic_ms(), time(NULL));
    tom_address_write(address, &leaf.node.self.id.pk);
    printf("address %s\n", address);
}

static void print_message(const char *event, const uint8_t id[TOM_ID_LEN]) {
    char hex[2 * TOM_ID_LEN + 1];
    printf("%s %s\n", event, sodium_bin2hex(hex, sizeof hex, id, TOM_ID_LEN));
}

// Returns false while the outbox is full.
static bool send_number(uint64_t now, const tom_key *to, uint32_t number) {
    char text[16];
    uint8_t id[TOM_ID_LEN];
    tom_bytes payload = {(const uint8_t *)text, snprintf(text, sizeof text, "%" PRIu32, number)};
    if (!tom_node_send(&leaf.node, now, &(tom_send){*to, payload, TOM_NORMAL, TOM_NEVER}, id))
        return false;
    print_message("accepted", id);
    return true;
}

static void drain(int udp, uint64_t now) {
    for (tom_output output; tom_leaf_poll(&leaf, now, &output);) {
        if (output.kind == TOM_TRANSMIT && survives(&outward)) {
            send(udp, output.bytes.at, output.bytes.len, 0); // an error is one more loss
        } else if (output.kind == TOM_DELIVER) {
            char hex[2 * TOM_MAX_ENVELOPE + 1];
            printf("received %s\n", sodium_bin2hex(hex, sizeof hex, output.bytes.at, output.bytes.len));
            tom_node_confirm(&leaf.node, now, &output.peer, output.id);
        } else if (output.kind == TOM_STATE && output.state == TOM_IS_DELIVERED) {
            print_message("proven", output.message);
        } else if (output.kind == TOM_SESSION) {
            puts("session");
        }
    }
}

static void print_counters(void) {
    printf("counter lost %" PRIu32 " of %" PRIu32 " packets in\n", inward.lost, inward.packets);
    printf("counter lost %" PRIu32 " of %" PRIu32 " packets out\n", outward.lost, outward.packets);
    for (int reason = 0; reason < TOM_DROP_REASONS; reason++)
        if (leaf.node.drops[reason] > 0)
            printf("counter drop reason %d: %" PRIu32 "\n", reason, leaf.node.drops[reason]);
}

int main(int argc, char **argv) {
    tom_identity neighbour;
    if (sodium_init() < 0 || argc != 7 || !tom_address_parse(&neighbour, argv[1])) {
        fputs("usage: leaf-udp ADDRESS IP PORT COUNT LOSS_PERCENT SEED\n", stderr);
        return EXIT_FAILURE;
    }
    int udp = connect_udp(argv[2], argv[3]);
    uint32_t count = strtoul(argv[4], NULL, 10);
    start_losing(&inward, "in", argv[5], argv[6]);
    start_losing(&outward, "out", argv[5], argv[6]);
    start_leaf(&neighbour);

    struct pollfd sources[] = {{.fd = udp, .events = POLLIN}, {.fd = STDIN_FILENO, .events = POLLIN}};
    for (uint32_t sent = 0; !sources[1].revents;) {
        uint64_t now = monotonic_ms();
        while (sent < count && send_number(now, &neighbour.pk, sent))
            sent++;
        drain(udp, now);
        fflush(stdout);
        poll(sources, 2, leaf.wake > now ? TOM_MIN(leaf.wake - now, TOM_MINUTE) : 0);
        uint8_t packet[TOM_MAX_PACKET + 1];
        ssize_t len = sources[0].revents ? recv(udp, packet, sizeof packet, MSG_DONTWAIT) : -1;
        if (len >= 0 && survives(&inward))
            tom_leaf_receive(&leaf, monotonic_ms(), (tom_bytes){packet, len});
    }
    print_counters();
    return EXIT_SUCCESS;
}
