MEMORY {
  FLASH : ORIGIN = 0x00000000, LENGTH = 508K
  RAM   : ORIGIN = 0x20000000, LENGTH = ram_kib * 1K
}

ENTRY(on_reset)
page_in_flash = ORIGIN(FLASH) + LENGTH(FLASH);
stack_top = ORIGIN(RAM) + LENGTH(RAM);

SECTIONS {
  .text : { KEEP(*(.vectors)) *(.text*) *(.rodata*) } > FLASH
  .data : { data_start = .; *(.data*) data_end = .; } > RAM AT > FLASH
  .bss : { *(.bss*) bss_end = .; } > RAM
  /DISCARD/ : { *(.ARM.ex*) }
}
data_in_flash = LOADADDR(.data);
ASSERT(stack_top - bss_end >= 512, "no room for the stack of interrupts")
