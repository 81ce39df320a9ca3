/* One UDP socket of lwIP, with DHCP and DNS, on the board's LAN9118 as far as QEMU needs it. */
#include <string.h>

#include "FreeRTOS.h"
#include "board.h"
#include "lwip/dhcp.h"
#include "lwip/dns.h"
#include "lwip/etharp.h"
#include "lwip/init.h"
#include "lwip/prot/dhcp.h"
#include "lwip/timeouts.h"
#include "lwip/udp.h"
#include "netif/ethernet.h"
#include "task.h"

#define LAN(offset) (*(volatile uint32_t *)(0x40200000 + (offset)))
enum { RX_DATA = 0x00, TX_DATA = 0x20, RX_STATUS = 0x40, TX_CONFIG = 0x70, RX_INFO = 0x7C, MAC_COMMAND = 0xA4, MAC_DATA = 0xA8 };
enum { MAC_CONTROL = 1, MAC_ADDRESS_HIGH = 2, MAC_ADDRESS_LOW = 3 };

#define MAC_WRITE 0x80000000
#define MAC_TX_RX 0xC
#define TX_ON 2
#define FIRST_AND_LAST_SEGMENT 0x3000
#define LOCALLY_ADMINISTERED 0x02
#define POLL_MS 5

static struct netif ethernet;
static struct udp_pcb *socket;
static void (*deliver)(uint8_t *packet, size_t len);
static char gateway_host[TOM_DEVICE_HOST_LEN];
static uint16_t gateway_port;

u32_t sys_now(void) { return xTaskGetTickCount(); }

uint32_t network_random(void) {
    uint32_t words[8];
    board_entropy((uint8_t *)words);
    return words[0];
}

static err_t send_frame(struct netif *interface, struct pbuf *frame) {
    LAN(TX_DATA) = FIRST_AND_LAST_SEGMENT | frame->tot_len;
    LAN(TX_DATA) = frame->tot_len;
    for (u16_t at = 0; at < frame->tot_len; at += 4) {
        uint32_t word = 0;
        pbuf_copy_partial(frame, &word, sizeof word, at);
        LAN(TX_DATA) = word;
    }
    return ERR_OK;
}

static bool has_frame(void) { return (LAN(RX_INFO) >> 16 & 0xFF) > 0; }

static void read_frame(bool listens) {
    const u16_t words = ((LAN(RX_STATUS) >> 16 & 0x3FFF) + 3) / 4;
    struct pbuf *frame = listens ? pbuf_alloc(PBUF_RAW, 4 * words, PBUF_RAM) : NULL;
    for (u16_t at = 0; at < words; at++) {
        const uint32_t word = LAN(RX_DATA);
        if (frame != NULL) ((uint32_t *)frame->payload)[at] = word;
    }
    if (frame != NULL) ethernet_input(frame, &ethernet);
}

/* All devices have the same image, and this chip has no id, so 40 bits come from the identity's FNV-1a hash. */
static void derive_mac(const char *identity, uint8_t mac[ETH_HWADDR_LEN]) {
    uint64_t hash = 0xCBF29CE484222325;
    for (const char *at = identity; *at != '\0'; at++) hash = (hash ^ *at) * 0x100000001B3;
    mac[0] = LOCALLY_ADMINISTERED;
    memcpy(mac + 1, &hash, ETH_HWADDR_LEN - 1);
}

static void set_mac_register(uint32_t index, uint32_t value) {
    LAN(MAC_DATA) = value;
    LAN(MAC_COMMAND) = MAC_WRITE | index;
}

static err_t start_interface(struct netif *interface) {
    uint32_t mac[2] = {0};
    interface->output = etharp_output;
    interface->linkoutput = send_frame;
    interface->mtu = 1500;
    interface->hwaddr_len = ETH_HWADDR_LEN;
    interface->flags = NETIF_FLAG_ETHARP | NETIF_FLAG_BROADCAST | NETIF_FLAG_LINK_UP;
    memcpy(mac, interface->hwaddr, ETH_HWADDR_LEN);
    set_mac_register(MAC_ADDRESS_LOW, mac[0]);
    set_mac_register(MAC_ADDRESS_HIGH, mac[1]);
    set_mac_register(MAC_CONTROL, MAC_TX_RX);
    LAN(TX_CONFIG) = TX_ON;
    return ERR_OK;
}

static void on_datagram(void *unused, struct udp_pcb *pcb, struct pbuf *packet, const ip_addr_t *from, u16_t port) {
    deliver(packet->payload, packet->len);
    pbuf_free(packet);
}

void network_start(const char *identity, void (*on_packet)(uint8_t *packet, size_t len)) {
    deliver = on_packet;
    lwip_init();
    derive_mac(identity, ethernet.hwaddr);
    netif_add_noaddr(&ethernet, NULL, start_interface, ethernet_input);
    netif_set_default(&ethernet);
    netif_set_up(&ethernet);
    socket = udp_new();
    if (socket == NULL || dhcp_start(&ethernet) != ERR_OK) board_fail("lwIP has too little memory");
    udp_recv(socket, on_datagram, NULL);
}

/* The answer may be for the page before. */
static void on_resolved(const char *host, const ip_addr_t *ip, void *unused) {
    if (ip != NULL && strcmp(host, gateway_host) == 0) udp_connect(socket, ip, gateway_port);
}

/* lwIP keeps an answer for its time to live. Until the next one comes, the last one stays in use. */
static void resolve_gateway(void) {
    ip_addr_t ip;
    if (dns_gethostbyname(gateway_host, &ip, on_resolved, NULL) == ERR_OK) udp_connect(socket, &ip, gateway_port);
}

void network_follow(const tom_device_page *page) {
    ip_addr_t ip;
    memcpy(&ip, page->gateway_ip, sizeof page->gateway_ip);
    memcpy(gateway_host, page->gateway_host, sizeof gateway_host);
    gateway_port = page->gateway_port;
    udp_disconnect(socket);
    if (gateway_host[0] == '\0') udp_connect(socket, &ip, gateway_port);
}

/* The library repeats what is lost here. */
void network_send(void *context, const uint8_t *packet, size_t len) {
    if (!dhcp_supplied_address(&ethernet)) return;
    if (gateway_host[0] != '\0') resolve_gateway();
    if (!udp_is_flag_set(socket, UDP_FLAGS_CONNECTED)) return;
    struct pbuf *copy = pbuf_alloc(PBUF_TRANSPORT, len, PBUF_RAM);
    if (copy == NULL) return;
    pbuf_take(copy, packet, len);
    udp_send(socket, copy);
    pbuf_free(copy);
}

static bool awaits_lease(void) { return netif_dhcp_data(&ethernet)->state != DHCP_STATE_BOUND; }

/* Hardware would switch its interface off. This drops what comes meanwhile, unless DHCP waits for an answer. */
void network_wait(uint64_t until_ms, bool listens) {
    while (board_now_ms() < until_ms) {
        sys_check_timeouts();
        if (!has_frame()) {
            vTaskDelay(pdMS_TO_TICKS(POLL_MS));
            continue;
        }
        read_frame(listens || awaits_lease());
        if (listens) return;
    }
}
