/* Preloaded into QEMU for a big-endian machine. It hides two things that QEMU 7.2 passes on in the host's byte order. */
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Netlink: musl's getifaddrs would never return. Without it, the node only finds no addresses of its own. */
int socket(int domain, int type, int protocol) {
  if (domain != AF_NETLINK) return syscall(SYS_socket, domain, type, protocol);
  errno = EAFNOSUPPORT;
  return -1;
}

/* UDP segmentation offload: a batch would leave as one packet. Without it, packets leave one by one. */
int setsockopt(int socket, int level, int name, const void *value, socklen_t len) {
  if (level != IPPROTO_UDP) return syscall(SYS_setsockopt, socket, level, name, value, len);
  errno = ENOPROTOOPT;
  return -1;
}
