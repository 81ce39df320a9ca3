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
#define TOM_DEVICE_ID_LEN 16
#define TOM_DEVICE_PAGE_LEN 128
#define TOM_DEVICE_MEMO_LEN 72
/* An address as text, with its terminating zero. */
#define TOM_DEVICE_ADDRESS_LEN 64
#define TOM_DEVICE_MAX_PACKET 1305

/* The bytes of memory that a device needs on a 32-bit processor, aligned to 8. */
#define TOM_DEVICE_UDP_MEMORY 15040
#define TOM_DEVICE_RADIO_MEMORY 17400
/* Add this in a library with the feature `records`, whether or not the device has a flash. */
#define TOM_DEVICE_RECORDS_MEMORY 1200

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
    TOM_DEVICE_STORAGE = -9,     /* the flash is full, damaged or too small */
    TOM_DEVICE_NO_TIME = -10,    /* the gateway has not told the time yet: try again after the next run */
    TOM_DEVICE_FULL = -11,       /* earlier messages still wait for their proofs: try again later */
    TOM_DEVICE_TOO_LONG = -12,   /* a payload has at most about 1,000 bytes */
    TOM_DEVICE_LIFETIME = -13,   /* the lifetime is over 86,100 s */
    TOM_DEVICE_RECIPIENT = -14   /* the recipient is no valid key, or this device's own */
};

/* NOR flash for records. Offsets count from the region's start. Reads and writes are multiples of 8 bytes, and
 * erasures of 4,096. Each function blocks, and returns whether it succeeded. */
typedef struct tom_device_flash {
    uint32_t size;
    uint32_t len; /* of the region: at least 8,192, and better 16,384 */
    void *context;
    bool (*read)(void *context, uint32_t offset, uint8_t *bytes, size_t len);
    bool (*write)(void *context, uint32_t offset, const uint8_t *bytes, size_t len);
    bool (*erase)(void *context, uint32_t offset, size_t len);
} tom_device_flash;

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
    /* A message, from anybody: compare `from` with the page's recipient. */
    void (*on_message)(void *context, const uint8_t *from, const uint8_t *payload, size_t len);
    /* Optional. A message has its recipient's proof, or has expired without one. */
    void (*on_outcome)(void *context, const uint8_t *id, bool is_proven);
    const uint8_t *secret;  /* 32 random bytes that the device draws once, and keeps */
    const uint8_t *entropy; /* 32 random bytes that are new at every start */
    const uint8_t *page;    /* what `tom provision` wrote */
    const uint8_t *memo;    /* optional, radio only; one that is damaged is ignored */
    const tom_device_flash *flash; /* optional */
} tom_device_config;

typedef struct tom_device_sleep {
    uint32_t size;
    bool listens;        /* the receiver has to stay on */
    bool may_power_off;  /* nothing is under way: the device may lose its RAM, and ignore `wake_at_ms` */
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

/* You define this. The library calls it on a bug of its own, and halts if it returns. */
void tom_device_panic(void);

#ifdef __cplusplus
}
#endif

#endif
