/* Runs a program without what Android denies an app: netlink sockets and hard links. */
#include <errno.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define UNLESS_EQUAL_SKIP(value, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)
#define DENY BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EACCES)
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

int main(int argc, char **argv) {
    struct sock_filter rules[] = {
        LOAD(nr),
#ifdef SYS_link
        UNLESS_EQUAL_SKIP(SYS_link, 1),
        DENY,
#endif
        UNLESS_EQUAL_SKIP(SYS_linkat, 1),
        DENY,
        UNLESS_EQUAL_SKIP(SYS_socket, 3),
        LOAD(args[0]),
        UNLESS_EQUAL_SKIP(AF_NETLINK, 1),
        DENY,
        ALLOW,
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter)) {
        perror("seccomp");
        return 1;
    }
    struct ifaddrs *interfaces;
    if (argc < 2 || getifaddrs(&interfaces) == 0) {
        fputs("no program is named, or the interfaces can still be listed\n", stderr);
        return 1;
    }
    execv(argv[1], argv + 1);
    perror(argv[1]);
    return 1;
}
