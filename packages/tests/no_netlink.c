/* Preloaded into QEMU for a big-endian machine. QEMU 7.2 passes netlink replies on in the host's byte order, and
   musl's getifaddrs then never returns. Without netlink, the node only finds no addresses of its own. */
#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int domain, int type, int protocol) {
  if (domain != AF_NETLINK) return syscall(SYS_socket, domain, type, protocol);
  errno = EAFNOSUPPORT;
  return -1;
}
