/* Without a bootloader or a SoftDevice. The last two pages of the flash hold the settings and the identity. */
MEMORY
{
  FLASH : ORIGIN = 0x00000000, LENGTH = 1016K
  RAM   : ORIGIN = 0x20000000, LENGTH = 256K
}
