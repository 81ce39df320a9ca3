/* QEMU's mps2-an386 under FreeRTOS: start-up, and what the emulator lends by semihosting. */
#include "board.h"

#include <string.h>

#include "FreeRTOS.h"
#include "host.h"
#include "task.h"

enum { SYS_OPEN = 0x01, SYS_CLOSE = 0x02, SYS_WRITE0 = 0x04, SYS_WRITE = 0x05, SYS_READ = 0x06 };
enum { SYS_SEEK = 0x0A, SYS_TIME = 0x11, SYS_EXIT = 0x18 };
enum { MODE_READ = 1, MODE_UPDATE = 3, MODE_CREATE = 5 };

#define COPROCESSOR_ACCESS (*(volatile uint32_t *)0xE000ED88)
#define RESET_CONTROL (*(volatile uint32_t *)0xE000ED0C)
#define REQUEST_RESET 0x05FA0004
#define STACK_WORDS (STACK_KIB * 256)

static int semihost(int operation, const void *argument) {
    register int result __asm("r0") = operation;
    register const void *pointer __asm("r1") = argument;
    __asm volatile("bkpt 0xab" : "+r"(result) : "r"(pointer) : "memory");
    return result;
}

static bool transfer(const char *path, int mode, uint32_t offset, const void *bytes, size_t len) {
    const uintptr_t open[] = {(uintptr_t)path, mode, strlen(path)};
    const int file = semihost(SYS_OPEN, open);
    if (file < 0) return false;
    const uintptr_t seek[] = {file, offset};
    const uintptr_t block[] = {file, (uintptr_t)bytes, len};
    const int operation = mode == MODE_READ ? SYS_READ : SYS_WRITE;
    const bool is_done = semihost(SYS_SEEK, seek) == 0 && semihost(operation, block) == 0;
    semihost(SYS_CLOSE, &file);
    return is_done;
}

bool host_read(const char *path, uint32_t offset, void *bytes, size_t len) {
    return transfer(path, MODE_READ, offset, bytes, len);
}

bool host_write(const char *path, uint32_t offset, const void *bytes, size_t len) {
    return transfer(path, MODE_UPDATE, offset, bytes, len) || transfer(path, MODE_CREATE, offset, bytes, len);
}

bool host_write_flash(const char *path, uint32_t offset, const void *bytes, size_t len) {
    return transfer(path, MODE_UPDATE, offset, bytes, len);
}

void host_print(const char *text) { semihost(SYS_WRITE0, text); }

uint32_t host_seconds(void) { return semihost(SYS_TIME, NULL); }

void host_fail(void) {
    for (;;) semihost(SYS_EXIT, NULL);
}

const uint8_t *board_page(void) {
    extern const uint8_t page_in_flash[];
    return page_in_flash;
}

/* The tick count has 32 bits, and would go back after 49 days. */
uint64_t board_now_ms(void) {
    static uint64_t now;
    now += (uint32_t)(xTaskGetTickCount() - (uint32_t)now);
    return now;
}

void board_reboot(void) {
    RESET_CONTROL = REQUEST_RESET;
    for (;;) __asm volatile("wfi");
}

void vApplicationStackOverflowHook(TaskHandle_t task, char *name) { board_fail("the stack is too small"); }

void vApplicationIdleHook(void) { __asm volatile("wfi"); }

static void on_fault(void) { board_fail("a hard fault"); }

static void run_program(void *unused) { program_main(); }

extern uint8_t data_in_flash[], data_start[], data_end[], bss_end[], stack_top[];

void on_reset(void) {
    static StackType_t stack[STACK_WORDS];
    static StaticTask_t task;
    COPROCESSOR_ACCESS |= 0xFu << 20;
    memcpy(data_start, data_in_flash, data_end - data_start);
    memset(data_end, 0, bss_end - data_end);
    xTaskCreateStatic(run_program, "program", STACK_WORDS, NULL, 1, stack, &task);
    vTaskStartScheduler();
}

void vPortSVCHandler(void);
void xPortPendSVHandler(void);
void xPortSysTickHandler(void);

__attribute__((section(".vectors"), used)) static const void *const vectors[16] = {
    [0] = stack_top,        [1] = on_reset,            [3] = on_fault,
    [11] = vPortSVCHandler, [14] = xPortPendSVHandler, [15] = xPortSysTickHandler,
};
