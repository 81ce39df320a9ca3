/* A PC with Linux as a board, for tests. It reads page.bin from the working folder.
 *
 * skipped.bin          32 bits: the seconds by which its clocks have skipped ahead
 * CUT_AT_PACKET=N      the power fails in place of the N-th packet that it sends
 * CUT_AT_FLASH=N       it fails during the N-th change of the flash,
 * CUT_AFTER_PERCENT=N  when so much of that is done
 * CUT_BELOW=N          only changes at offsets below N count */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "board.h"
#include "host.h"

/* The exit code after which the board wants to be started again. */
#define EXIT_RESET 75
#define POLL_MS 5

static int udp;
static bool has_gateway;
static tom_device_page followed;
static void (*deliver)(uint8_t *packet, size_t len);

static unsigned long setting(const char *name) {
    const char *text = getenv(name);
    return text == NULL ? 0 : strtoul(text, NULL, 10);
}

bool host_read(const char *path, uint32_t offset, void *bytes, size_t len) {
    const int file = open(path, O_RDONLY);
    if (file < 0) return false;
    const ssize_t done = pread(file, bytes, len, offset);
    close(file);
    return done == (ssize_t)len;
}

bool host_write(const char *path, uint32_t offset, const void *bytes, size_t len) {
    const int file = open(path, O_WRONLY | O_CREAT, 0600);
    if (file < 0) return false;
    const ssize_t done = pwrite(file, bytes, len, offset);
    close(file);
    return done == (ssize_t)len;
}

bool host_write_flash(const char *path, uint32_t offset, const void *bytes, size_t len) {
    static unsigned long changes;
    const unsigned long below = setting("CUT_BELOW");
    if (below != 0 && offset >= below) return host_write(path, offset, bytes, len);
    changes++;
    if (changes != setting("CUT_AT_FLASH")) return host_write(path, offset, bytes, len);
    host_write(path, offset, bytes, len * setting("CUT_AFTER_PERCENT") / 100);
    board_log_number("cut in flash", offset);
    exit(EXIT_RESET);
}

void host_print(const char *text) { fputs(text, stderr); }

void host_fail(void) { exit(EXIT_FAILURE); }

uint32_t host_seconds(void) { return board_now_ms() / 1000; }

uint64_t board_now_ms(void) {
    struct timespec now;
    uint32_t skipped_s;
    if (!host_read("skipped.bin", 0, &skipped_s, sizeof skipped_s)) skipped_s = 0;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return 1000ULL * (now.tv_sec + skipped_s) + now.tv_nsec / 1000000;
}

const uint8_t *board_page(void) {
    static uint8_t page[TOM_DEVICE_LONG_PAGE_LEN];
    if (host_read("page.bin", 0, page, TOM_DEVICE_LONG_PAGE_LEN)) return page;
    if (host_read("page.bin", 0, page, TOM_DEVICE_PAGE_LEN)) return page;
    board_fail("page.bin is missing");
}

void board_reboot(void) { exit(EXIT_RESET); }

void network_start(const char *identity, void (*on_packet)(uint8_t *packet, size_t len)) {
    deliver = on_packet;
    udp = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    if (udp < 0) board_fail("no socket");
}

void network_follow(const tom_device_page *page) {
    followed = *page;
    has_gateway = false;
}

static bool connect_gateway(void) {
    struct sockaddr_in gateway = {.sin_family = AF_INET, .sin_port = htons(followed.gateway_port)};
    const void *ip = followed.gateway_ip;
    if (followed.gateway_host[0] != '\0') {
        const struct hostent *found = gethostbyname(followed.gateway_host);
        if (found == NULL) return false;
        ip = found->h_addr_list[0];
    }
    memcpy(&gateway.sin_addr, ip, sizeof gateway.sin_addr);
    return connect(udp, (struct sockaddr *)&gateway, sizeof gateway) == 0;
}

void network_send(void *context, const uint8_t *packet, size_t len) {
    static unsigned long packets;
    packets++;
    if (packets == setting("CUT_AT_PACKET")) {
        board_log_number("cut at packet", packets);
        exit(EXIT_RESET);
    }
    if (!has_gateway) has_gateway = connect_gateway();
    if (has_gateway) send(udp, packet, len, 0);
}

/* It looks at the clock often, because that may skip. */
void network_wait(uint64_t until_ms, bool listens) {
    struct pollfd readable = {.fd = udp, .events = POLLIN};
    uint8_t packet[TOM_DEVICE_MAX_PACKET];
    while (board_now_ms() < until_ms) {
        poll(&readable, 1, POLL_MS);
        const ssize_t len = recv(udp, packet, sizeof packet, 0);
        if (len > 0 && listens) {
            deliver(packet, len);
            return;
        }
    }
}

int main(void) { program_main(); }
