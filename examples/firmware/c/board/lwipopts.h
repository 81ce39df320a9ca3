/* Only the program's task uses lwIP, and only for UDP. */
#define NO_SYS 1
#define SYS_LIGHTWEIGHT_PROT 0
#define LWIP_NETCONN 0
#define LWIP_SOCKET 0
#define LWIP_TCP 0
#define LWIP_ICMP 0
#define IP_FRAG 0
#define IP_REASSEMBLY 0
#define LWIP_STATS 0

#define LWIP_DHCP 1
#define LWIP_DNS 1
/* The only name is the gateway's, of at most TOM_DEVICE_HOST_LEN bytes. During a move there are two. */
#define DNS_TABLE_SIZE 2
#define DNS_MAX_NAME_LENGTH 44
/* The gateway, DHCP, and a query for each name. */
#define MEMP_NUM_UDP_PCB 4
#define ARP_TABLE_SIZE 4

/* A frame in each direction. */
#define MEM_SIZE 3200
#define MEM_ALIGNMENT 4
#define PBUF_POOL_SIZE 0
