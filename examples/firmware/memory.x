/* The board QEMU calls mps2-an386. Its memories are larger: the bounds here leave room to measure
   an overrun of the budgets in .ci/steps/footprint instead of crashing on it.
   The flash also holds the member, and ends below its page. */
MEMORY
{
  FLASH : ORIGIN = 0x00000000, LENGTH = 1020K
  RAM   : ORIGIN = 0x20000000, LENGTH = 256K
}
