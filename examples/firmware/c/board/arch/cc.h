#include <stdint.h>

/* lwIP would otherwise call printf. */
#define LWIP_NOASSERT
#define LWIP_PLATFORM_DIAG(message)
/* newlib's tables of characters take flash and RAM. */
#define LWIP_NO_CTYPE_H 1

/* For ports, and the ids of DHCP and DNS. */
uint32_t network_random(void);
#define LWIP_RAND() network_random()
