/* QEMU's RISC-V machine `virt`, with its serial port as the line. For Arm this is only linked.
 * There is no C library and no libgcc, which shows that an archive needs only the four functions at the end. */
#include "board.h"

#define UART ((volatile uint8_t *)0x10000000)
enum { DATA = 0, STATUS = 5 };
enum { HAS_RECEIVED = 0x01, CAN_SEND = 0x20 };

#ifdef __riscv
/* QEMU has cleared the RAM, and loaded the data. */
__asm(".pushsection .start, \"ax\"\n"
      "la sp, stack_top\n"
      "j main\n"
      ".popsection");
#endif

void board_read(void *bytes, size_t len) {
    uint8_t *to = bytes;
    for (size_t at = 0; at < len; at++) {
        while (!(UART[STATUS] & HAS_RECEIVED)) {}
        to[at] = UART[DATA];
    }
}

void board_write(const void *bytes, size_t len) {
    const uint8_t *from = bytes;
    for (size_t at = 0; at < len; at++) {
        while (!(UART[STATUS] & CAN_SEND)) {}
        UART[DATA] = from[at];
    }
}

void *memcpy(void *target, const void *source, size_t len) {
    uint8_t *to = target;
    const uint8_t *from = source;
    for (size_t at = 0; at < len; at++) to[at] = from[at];
    return target;
}

void *memmove(void *target, const void *source, size_t len) {
    uint8_t *to = target;
    const uint8_t *from = source;
    if ((uintptr_t)to < (uintptr_t)from) return memcpy(target, source, len);
    for (size_t left = len; left > 0; left--) to[left - 1] = from[left - 1];
    return target;
}

void *memset(void *target, int value, size_t len) {
    uint8_t *to = target;
    for (size_t at = 0; at < len; at++) to[at] = value;
    return target;
}

int memcmp(const void *first, const void *second, size_t len) {
    const uint8_t *left = first, *right = second;
    for (size_t at = 0; at < len; at++) {
        if (left[at] != right[at]) return left[at] - right[at];
    }
    return 0;
}
