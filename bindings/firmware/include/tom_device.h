/* ToM for firmware: a sensor over UDP or LoRa. Freestanding C99, with no heap and no global state.
 *
 * Start a device, and then call tom_device_run() whenever it is due, and after each send and receive.
 * Only one task may use a device at a time. That task needs 10 KiB of stack.
 * `now_ms` is a monotonic clock that keeps running in sleep. Set each struct's `size` to its sizeof. */
#ifndef TOM_DEVICE_H
#define TOM_DEVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define TOM_DEVICE_KEY_LEN 32
/* A message has one id: the same at both ends, and in hexadecimal that which `tom send` prints. */
#define TOM_DEVICE_ID_LEN 16
/* The start of an id that is enough to tell one sender's commands apart. */
#define TOM_DEVICE_COMMAND_ID_LEN 8
#define TOM_DEVICE_PAGE_LEN 128
/* A page with a host name or a second gateway. Its first half is a page by itself. */
#define TOM_DEVICE_LONG_PAGE_LEN 256
/* A host name, with its terminating zero. */
#define TOM_DEVICE_HOST_LEN 44
#define TOM_DEVICE_MEMO_LEN 72
/* An address as text, with its terminating zero. */
#define TOM_DEVICE_ADDRESS_LEN 64
#define TOM_DEVICE_MAX_PACKET 1305

/* The bytes of memory that a device needs on a 32-bit processor, aligned to 8. */
#define TOM_DEVICE_UDP_MEMORY 15040
#define TOM_DEVICE_RADIO_MEMORY 17400
/* Add this in a library with the feature `records`, whether or not the device has a flash. */
#define TOM_DEVICE_RECORDS_MEMORY 1200
/* Add this on a 64-bit processor. */
#define TOM_DEVICE_WIDE_MEMORY 512

/* What the functions return. Later releases may add negative numbers. */
enum {
    TOM_DEVICE_OK = 0,
    TOM_DEVICE_NULL = -1,        /* a pointer or callback that is needed is NULL */
    TOM_DEVICE_SIZE = -2,        /* a struct's `size` is too small */
    TOM_DEVICE_MEMORY = -3,      /* the memory is too small, or not aligned */
    TOM_DEVICE_NOT_STARTED = -4, /* the memory holds no device, or has been moved */
    TOM_DEVICE_BUSY = -5,        /* called from one of the device's callbacks */
    TOM_DEVICE_CLOCK = -6,       /* `now_ms` went back, as a 32-bit tick count does after 49 days */
    TOM_DEVICE_PAGE = -7,        /* the page is blank or damaged, or has no usable channel */
    TOM_DEVICE_UNSUPPORTED = -8, /* this library or this link lacks the feature */
    TOM_DEVICE_STORAGE = -9,     /* the flash is full, damaged or too small, or its sizes are impossible */
    TOM_DEVICE_NO_TIME = -10,    /* the gateway has not told the time yet: try again after the next run */
    TOM_DEVICE_FULL = -11,       /* two messages still wait for their proofs: keep this one, and try again later */
    TOM_DEVICE_TOO_LONG = -12,   /* a payload has at most about 1,000 bytes */
    TOM_DEVICE_LIFETIME = -13,   /* the lifetime is over 86,100 s */
    TOM_DEVICE_RECIPIENT = -14,  /* the recipient is no valid key, or this device's own */
    TOM_DEVICE_SECRET = -15      /* the secret is all zeros or all 0xFF, as in blank flash */
};

/* NOR flash for records. Offsets count from the region's start. Each function blocks, and returns whether it succeeded.
 * Erase the region before its first use, and when its sizes change: other bytes give TOM_DEVICE_STORAGE.
 *
 * `read` must give 0xFF for each erased block of `write_len` bytes. An encrypted flash does not: it decrypts erased
 * cells into noise, and the start gives TOM_DEVICE_STORAGE. On an ESP32 with flash encryption, set `write_len` to 16,
 * and write with esp_partition_write(). In `read`, fetch each block with esp_partition_read_raw() first. If that is
 * all 0xFF, return it, and otherwise return what esp_partition_read() gives. This has not been tried on a chip.
 * A power cut in the very first write to an encrypted region can also give TOM_DEVICE_STORAGE. Erase it again then. */
typedef struct tom_device_flash {
    uint32_t size;
    uint32_t len; /* of the region: at least two erasures and 8,192 bytes, and better 16,384 */
    void *context;
    bool (*read)(void *context, uint32_t offset, uint8_t *bytes, size_t len);
    bool (*write)(void *context, uint32_t offset, const uint8_t *bytes, size_t len);
    bool (*erase)(void *context, uint32_t offset, size_t len);
    uint32_t write_len; /* reads and writes are multiples of it: 8 (or 0), 16, 32 or 64 */
    uint32_t erase_len; /* erasures are multiples of it, such as an STM32's sector; 0 means 4,096 */
} tom_device_flash;

/* A message for the device. It comes in order, and before its expiry. Its proof leaves after the callback has
 * returned, so set a flag there, and reset the device later. */
typedef struct tom_device_command {
    uint32_t size;
    /* The device was reset during an earlier call for this command. Only a device with a flash knows that. Without
     * one, a command may come again after any reset: store the id with the command's effect, and compare. */
    bool is_repeat;
    const uint8_t *from; /* TOM_DEVICE_KEY_LEN bytes */
    const uint8_t *id;   /* TOM_DEVICE_ID_LEN bytes; the same in each repeat */
    const uint8_t *payload;
    size_t len;
} tom_device_command;

/* The device copies what it needs. Pointers that it passes to a callback are valid only during that call. */
typedef struct tom_device_config {
    uint32_t size;
    bool sleeps;        /* it listens only after it has sent, and its mail waits at the gateway */
    uint64_t unix_time; /* seconds since 1970, or 0 without a clock that runs through a restart */
    uint64_t slept_ms;  /* the age of `memo` */
    void *context;
    /* Sends one packet to the gateway. On LoRa, put a zero byte in front. */
    void (*transmit)(void *context, const uint8_t *packet, size_t len);
    /* Radio only: whether nobody else is transmitting. */
    bool (*is_clear)(void *context);
    /* Like `on_command`, without the id. It is used only if that is NULL. */
    void (*on_message)(void *context, const uint8_t *from, const uint8_t *payload, size_t len);
    /* Optional. A message has its recipient's proof, or has expired without one. */
    void (*on_outcome)(void *context, const uint8_t *id, bool is_proven);
    const uint8_t *secret;  /* 32 random bytes that the device draws once, and keeps */
    const uint8_t *entropy; /* 32 random bytes that are new at every start */
    const uint8_t *page;    /* what `tom provision` wrote */
    const uint8_t *memo;    /* optional, radio only; one that is damaged is ignored */
    const tom_device_flash *flash; /* optional */
    void (*on_command)(void *context, const tom_device_command *command);
    /* It drops the messages of all but the page's recipient, and with tom_device_pages its recovery key.
     * Otherwise anybody can write to it: check `from`. */
    bool only_owner;
} tom_device_config;

typedef struct tom_device_sleep {
    uint32_t size;
    bool listens;        /* the receiver has to stay on */
    bool may_power_off;  /* each message has had its outcome: the device may lose its RAM, and ignore `wake_at_ms` */
    uint64_t wake_at_ms; /* when tom_device_run() is due, or UINT64_MAX */
} tom_device_sleep;

typedef struct tom_device_page {
    uint32_t size;
    uint32_t interval_s;
    uint8_t recipient[TOM_DEVICE_KEY_LEN];
    uint8_t gateway_ip[4];
    uint16_t gateway_port; /* 0 without an address */
    uint16_t preamble;
    uint32_t frequency_hz; /* 0 without a channel */
    uint32_t bandwidth_hz;
    uint8_t spreading;
    uint8_t coding; /* the denominator: 5 means 4/5 */
    uint8_t power_dbm;
    /* Unless it is empty, resolve it in place of `gateway_ip`. Only tom_device_pages_current() fills it. */
    char gateway_host[TOM_DEVICE_HOST_LEN];
} tom_device_page;

int32_t tom_device_read_page(const uint8_t *bytes, tom_device_page *page);

/* These make `device` a device. Its memory must stay where it is. Never call them from its callbacks. */
int32_t tom_device_start_udp(void *device, size_t len, const tom_device_config *config, uint64_t now_ms);
int32_t tom_device_start_radio(void *device, size_t len, const tom_device_config *config, uint64_t now_ms);

/* A `lifetime_s` of 0 means the longest. `id` may be NULL. Only on_outcome() tells whether the message arrived.
 * With a flash, it stores the message before it returns, and may call the callbacks. After TOM_DEVICE_STORAGE the
 * message has its id and waits in RAM; it leaves if the flash recovers. */
int32_t tom_device_send(void *device, uint64_t now_ms, const uint8_t *to, const uint8_t *payload, size_t len,
                        uint32_t lifetime_s, uint8_t *id);

/* The packet may be overwritten. On LoRa, leave out its first byte. Noise on the link is no error. */
int32_t tom_device_receive(void *device, uint64_t now_ms, uint8_t *packet, size_t len, int8_t snr_db);

/* Does all that is due. It also fills `sleep` if it returns TOM_DEVICE_STORAGE. */
int32_t tom_device_run(void *device, uint64_t now_ms, tom_device_sleep *sleep);

int32_t tom_device_time(void *device, uint64_t now_ms, uint64_t *unix_time);

/* Radio only: the TOM_DEVICE_MEMO_LEN bytes to keep before the device loses its RAM. They hold no secret. */
int32_t tom_device_memo(void *device, uint64_t now_ms, uint8_t *memo);

/* Writes TOM_DEVICE_ADDRESS_LEN bytes: the address for the device's label and the gateway's list. */
int32_t tom_device_address(void *device, char *text);

/* For a device that its owner can move with a new page, that turns to its page's second gateway, and that obeys its
 * page's recovery key. */
typedef struct tom_device_pages {
    uint64_t memory[128];
} tom_device_pages;

/* What tom_device_pages_run() has done. Later releases may add numbers. */
enum {
    TOM_DEVICE_UNCHANGED = 0,
    TOM_DEVICE_MOVED = 1,    /* send packets to the gateway of the current page from now on */
    TOM_DEVICE_KEPT = 2,     /* the current page is proven, or the recovery key has set its owner: store it */
    TOM_DEVICE_REVERTED = 3, /* no proof has come with the new page: send packets to the current one's gateway again */
    TOM_DEVICE_REFUSED = 4   /* a page is damaged, is for another link or modulation, or its sender may not send it */
};

/* `page` is the one with which the device starts, in `len` bytes or fewer. The memory must stay where it is. */
int32_t tom_device_pages_start(tom_device_pages *pages, const uint8_t *page, size_t len);

/* Call it first in `on_command`, for every message. Returns whether that was a page or came from the recovery key, and
 * so is no command. */
bool tom_device_pages_offer(tom_device_pages *pages, const tom_device_command *command);

/* Call it in place of tom_device_run(), and follow `change` before the next call. A new page is tried with an empty
 * message to its recipient, whose outcome `on_outcome` gets too. */
int32_t tom_device_pages_run(tom_device_pages *pages, void *device, uint64_t now_ms, tom_device_sleep *sleep,
                             int32_t *change);

/* The page to follow: its fields, and its TOM_DEVICE_LONG_PAGE_LEN bytes. Either may be NULL. */
int32_t tom_device_pages_current(tom_device_pages *pages, tom_device_page *page, uint8_t *bytes);

/* You define this. The library calls it on a bug of its own, and halts if it returns. */
void tom_device_panic(void);

#ifdef __cplusplus
}
#endif

#endif
