/* Start-up, and what the emulator lends by semihosting: a log, entropy, and a file in place of a page of flash. */
#include "board.h"

#include <string.h>

#include "FreeRTOS.h"
#include "task.h"
#include "tom_device.h"

enum { SYS_OPEN = 0x01, SYS_CLOSE = 0x02, SYS_WRITE0 = 0x04, SYS_WRITE = 0x05, SYS_READ = 0x06, SYS_EXIT = 0x18 };
enum { MODE_READ = 1, MODE_WRITE = 5 };

#define COPROCESSOR_ACCESS 0xE000ED88
#define STACK_WORDS 2560

static int semihost(int operation, const void *argument) {
    register int result __asm("r0") = operation;
    register const void *pointer __asm("r1") = argument;
    __asm volatile("bkpt 0xab" : "+r"(result) : "r"(pointer) : "memory");
    return result;
}

static bool transfer(const char *path, int operation, uint8_t bytes[32]) {
    const uintptr_t open[] = {(uintptr_t)path, operation == SYS_READ ? MODE_READ : MODE_WRITE, strlen(path)};
    const int file = semihost(SYS_OPEN, open);
    if (file < 0) return false;
    const uintptr_t block[] = {(uintptr_t)file, (uintptr_t)bytes, 32};
    const int missing = semihost(operation, block);
    semihost(SYS_CLOSE, &file);
    return missing == 0;
}

bool board_entropy(uint8_t bytes[32]) { return transfer("/dev/urandom", SYS_READ, bytes); }

bool board_secret(uint8_t bytes[32]) {
    if (transfer("secret.bin", SYS_READ, bytes)) return true;
    return board_entropy(bytes) && transfer("secret.bin", SYS_WRITE, bytes);
}

/* The tick count has 32 bits, and would go back after 49 days. */
uint64_t board_now_ms(void) {
    static uint64_t now;
    now += (uint32_t)(xTaskGetTickCount() - (uint32_t)now);
    return now;
}

/* The emulated room gets a tenth of a degree warmer with each reading. */
const char *board_temperature(void) {
    static unsigned tenths = 200;
    static char text[] = "00.0";
    text[0] = '0' + tenths / 100 % 10;
    text[1] = '0' + tenths / 10 % 10;
    text[3] = '0' + tenths % 10;
    tenths++;
    return text;
}

void board_log(const char *what, const void *text, size_t len) {
    const uint8_t *bytes = text;
    char line[80] = " ";
    size_t end = len > 0;
    for (size_t at = 0; at < len && end < sizeof line - 2; at++) {
        line[end++] = bytes[at] >= ' ' && bytes[at] <= '~' ? bytes[at] : '?';
    }
    line[end] = '\n';
    semihost(SYS_WRITE0, what);
    semihost(SYS_WRITE0, line);
}

void board_fail(const char *why) {
    board_log("error:", why, strlen(why));
    semihost(SYS_EXIT, NULL);
}

void tom_device_panic(void) { board_fail("a bug in the library"); }

void vApplicationStackOverflowHook(TaskHandle_t task, char *name) { board_fail("the stack is too small"); }

void vApplicationIdleHook(void) { __asm volatile("wfi"); }

static void on_fault(void) { board_fail("a hard fault"); }

extern uint8_t data_in_flash[], data_start[], data_end[], bss_end[], stack_top[];

void on_reset(void) {
    static StackType_t stack[STACK_WORDS];
    static StaticTask_t task;
    REGISTER(COPROCESSOR_ACCESS) |= 0xFu << 20;
    memcpy(data_start, data_in_flash, data_end - data_start);
    memset(data_end, 0, bss_end - data_end);
    xTaskCreateStatic(sensor_task, "sensor", STACK_WORDS, NULL, 1, stack, &task);
    vTaskStartScheduler();
}

void vPortSVCHandler(void);
void xPortPendSVHandler(void);
void xPortSysTickHandler(void);

__attribute__((section(".vectors"), used)) static const void *const vectors[16] = {
    [0] = stack_top,        [1] = on_reset,            [3] = on_fault,
    [11] = vPortSVCHandler, [14] = xPortPendSVHandler, [15] = xPortSysTickHandler,
};
