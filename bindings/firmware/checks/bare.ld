/* The machine `virt` starts at the first byte of its RAM. */
MEMORY {
  CODE : ORIGIN = 0x80000000, LENGTH = 512K
  RAM  : ORIGIN = 0x80080000, LENGTH = 64K
}

ENTRY(main)
stack_top = ORIGIN(RAM) + LENGTH(RAM);

SECTIONS {
  .text : { KEEP(*(.start)) *(.text*) *(.rodata* .srodata*) } > CODE
  .ARM.exidx : { *(.ARM.exidx*) } > CODE
  .data : { *(.data* .sdata*) } > RAM
  .bss : { *(.bss* .sbss*) } > RAM
}
