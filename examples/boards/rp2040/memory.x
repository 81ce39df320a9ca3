/* The first 2 MB of the flash. Their last two pages hold the settings and the identity. */
MEMORY
{
  BOOT2 : ORIGIN = 0x10000000, LENGTH = 0x100
  FLASH : ORIGIN = 0x10000100, LENGTH = 2040K - 0x100
  RAM   : ORIGIN = 0x20000000, LENGTH = 256K
}
