/* lwIP would otherwise call printf. */
#define LWIP_NOASSERT
#define LWIP_PLATFORM_DIAG(message)
