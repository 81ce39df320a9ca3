/* Only the sensor's task uses lwIP, and only for UDP. */
#define NO_SYS 1
#define SYS_LIGHTWEIGHT_PROT 0
#define LWIP_NETCONN 0
#define LWIP_SOCKET 0
#define LWIP_TCP 0
#define LWIP_ICMP 0
#define IP_FRAG 0
#define IP_REASSEMBLY 0
#define LWIP_STATS 0

/* A frame in each direction. */
#define MEM_SIZE 3200
#define MEM_ALIGNMENT 4
#define PBUF_POOL_SIZE 0
