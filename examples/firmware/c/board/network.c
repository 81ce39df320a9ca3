/* One UDP socket of lwIP on the board's LAN9118, as far as QEMU needs it. Its addresses are those of `-nic user`. */
#include "FreeRTOS.h"
#include "board.h"
#include "lwip/etharp.h"
#include "lwip/init.h"
#include "lwip/timeouts.h"
#include "lwip/udp.h"
#include "netif/ethernet.h"
#include "task.h"

#define LAN(offset) REGISTER(0x40200000 + (offset))
enum { RX_DATA = 0x00, TX_DATA = 0x20, RX_STATUS = 0x40, TX_CONFIG = 0x70, RX_INFO = 0x7C, MAC_COMMAND = 0xA4, MAC_DATA = 0xA8 };

#define PROMISCUOUS_TX_RX 0x4000C
#define WRITE_MAC_CONTROL 0x80000001
#define TX_ON 2
#define FIRST_AND_LAST_SEGMENT 0x3000
#define POLL_MS 5

static struct netif ethernet;
static struct udp_pcb *socket;
static void (*deliver)(uint8_t *packet, size_t len);

u32_t sys_now(void) { return xTaskGetTickCount(); }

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

static err_t start_interface(struct netif *interface) {
    interface->output = etharp_output;
    interface->linkoutput = send_frame;
    interface->mtu = 1500;
    interface->hwaddr_len = ETH_HWADDR_LEN;
    interface->hwaddr[0] = 2;
    interface->flags = NETIF_FLAG_ETHARP | NETIF_FLAG_BROADCAST | NETIF_FLAG_LINK_UP;
    LAN(MAC_DATA) = PROMISCUOUS_TX_RX;
    LAN(MAC_COMMAND) = WRITE_MAC_CONTROL;
    LAN(TX_CONFIG) = TX_ON;
    return ERR_OK;
}

static void on_datagram(void *unused, struct udp_pcb *pcb, struct pbuf *packet, const ip_addr_t *from, u16_t port) {
    deliver(packet->payload, packet->len);
    pbuf_free(packet);
}

bool network_start(const uint8_t ip[4], uint16_t port, void (*on_packet)(uint8_t *packet, size_t len)) {
    ip4_addr_t own, mask, router, gateway;
    IP4_ADDR(&own, 10, 0, 2, 15);
    IP4_ADDR(&mask, 255, 255, 255, 0);
    IP4_ADDR(&router, 10, 0, 2, 2);
    IP4_ADDR(&gateway, ip[0], ip[1], ip[2], ip[3]);
    deliver = on_packet;
    lwip_init();
    netif_add(&ethernet, &own, &mask, &router, NULL, start_interface, ethernet_input);
    netif_set_default(&ethernet);
    netif_set_up(&ethernet);
    socket = udp_new();
    if (socket == NULL || port == 0) return false;
    udp_recv(socket, on_datagram, NULL);
    return udp_connect(socket, &gateway, port) == ERR_OK;
}

void network_send(void *context, const uint8_t *packet, size_t len) {
    struct pbuf *copy = pbuf_alloc(PBUF_TRANSPORT, len, PBUF_RAM);
    if (copy == NULL) return;
    pbuf_take(copy, packet, len);
    udp_send(socket, copy);
    pbuf_free(copy);
}

/* Hardware would switch its interface off. This drops what comes meanwhile. */
void network_wait(uint64_t until_ms, bool listens) {
    while (board_now_ms() < until_ms) {
        sys_check_timeouts();
        if (!has_frame()) {
            vTaskDelay(pdMS_TO_TICKS(POLL_MS));
            continue;
        }
        read_frame(listens);
        if (listens) return;
    }
}
