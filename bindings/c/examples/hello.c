// One proven message. `hello MY_IP` prints where it listens and receives it; `hello MY_IP PEER TEXT` sends it.
#include <arpa/inet.h>
#include <ctype.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <tom.h>

static int64_t millis(clockid_t clock) {
    struct timespec t;
    clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static int64_t now(void) { return millis(CLOCK_BOOTTIME); } // It runs on while Linux sleeps.

static int fail(const char *why) {
    fprintf(stderr, "%s\n", why);
    exit(1);
}

static int check(int result) { return result < 0 ? fail(tom_strerror(result)) : result; }

int main(int argc, char **argv) {
    struct sockaddr_in addr = {.sin_family = AF_INET};
    struct sockaddr *any = (struct sockaddr *)&addr;
    socklen_t size = sizeof addr;
    if ((argc != 2 && argc != 4) || !inet_pton(AF_INET, argv[1], &addr.sin_addr))
        fail("usage: hello MY_IPV4 [tom1...@IP:PORT TEXT]");
    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(udp, any, size) || getsockname(udp, any, &size)) fail("cannot bind to this IP address");

    tom_node *node;
    check(tom_open(&node, now(), NULL));
    check(tom_clock(node, now(), millis(CLOCK_REALTIME)));
    if (argc == 4) {
        check(tom_peer(node, now(), argv[2]));
        check(tom_send(node, now(), argv[2], argv[3], strlen(argv[3]), 60, NULL));
    } else {
        printf("%s@%s:%d\n", tom_address(node), argv[1], ntohs(addr.sin_port));
    }

    for (bool finished = false;;) {
        // Do all that the node asks for.
        tom_output out;
        static char data[TOM_LONG_BUFFER_SIZE];
        while (check(tom_poll(node, &out, data, sizeof data))) {
            if (out.kind == TOM_OUT_PACKET) {
                sendto(udp, data, out.len, 0, (struct sockaddr *)&out.to, out.to_len);
            } else if (out.kind == TOM_OUT_MESSAGE) {
                // A stranger's text must not steer the terminal.
                for (size_t i = 0; i < out.len; i++) data[i] = iscntrl((unsigned char)data[i]) ? '?' : data[i];
                printf("%s: %.*s\n", out.peer, (int)out.len, data);
                check(tom_done(node, now(), out.id)); // The proof is among the next packets.
                finished = argc == 2;
            } else if (out.event == TOM_EVENT_STATE && out.value == TOM_STATE_DELIVERED) {
                puts("delivered");
                finished = true;
            } else if (out.event == TOM_EVENT_STATE && out.value == TOM_STATE_EXPIRED) {
                fail("not proven delivered");
            }
        }
        fflush(stdout);
        if (finished) break;

        // Sleep until a packet comes or the deadline passes, and tell the node.
        int64_t wait = tom_deadline(node) - now();
        poll(&(struct pollfd){udp, POLLIN, 0}, 1, wait < 0 ? 0 : wait > 60000 ? 60000 : (int)wait);
        ssize_t len = recvfrom(udp, data, sizeof data, MSG_DONTWAIT, any, &size);
        if (len >= 0) check(tom_packet(node, now(), data, (size_t)len, any, size));
        check(tom_tick(node, now()));
    }
    tom_free(node);
}
