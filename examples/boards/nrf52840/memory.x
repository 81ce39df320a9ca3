/* Without a bootloader or a SoftDevice. The last page of the flash holds the identity. */
MEMORY
{
  FLASH : ORIGIN = 0x00000000, LENGTH = 1020K
  RAM   : ORIGIN = 0x20000000, LENGTH = 256K
}
