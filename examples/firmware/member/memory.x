/* The board QEMU calls mps2-an386, as a part with 1 MiB of flash. The page is in its last sector. */
MEMORY
{
  FLASH : ORIGIN = 0x00000000, LENGTH = 1020K
  RAM   : ORIGIN = 0x20000000, LENGTH = 256K
}
