// The text form of an identity: a version byte of 0 and the key, in bech32m (BIP 350). Spec: identity, "Address".
#include "crypto.h"

enum { PREFIX_LEN = 4, DATA_DIGITS = 53, CHECK_DIGITS = 6, VERSION_BITS = 8, KEY_BITS = 256 };

static const char ALPHABET[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

static uint32_t checksum_step(uint32_t sum, uint8_t digit) {
    const uint32_t generator[] = {0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3};
    uint32_t next = (sum & 0x1FFFFFF) << 5 ^ digit;
    for (int i = 0; i < 5; i++)
        next ^= (sum >> (25 + i) & 1) ? generator[i] : 0;
    return next;
}

void tom_address_write(char text[TOM_ADDRESS_LEN + 1], const tom_key *pk) {
    const uint8_t expanded_prefix[] = {'t' >> 5, 'o' >> 5, 'm' >> 5, 0, 't' & 31, 'o' & 31, 'm' & 31};
    const uint32_t bech32m = 0x2BC830A3;
    uint8_t digits[DATA_DIGITS + CHECK_DIGITS] = {0};
    for (size_t bit = 0; bit < KEY_BITS; bit++)
        digits[(VERSION_BITS + bit) / 5] |= (pk->b[bit / 8] >> (7 - bit % 8) & 1) << (4 - (VERSION_BITS + bit) % 5);
    uint32_t sum = 1;
    for (size_t i = 0; i < sizeof expanded_prefix; i++)
        sum = checksum_step(sum, expanded_prefix[i]);
    for (size_t i = 0; i < sizeof digits; i++)
        sum = checksum_step(sum, digits[i]);
    for (size_t i = 0; i < CHECK_DIGITS; i++)
        digits[DATA_DIGITS + i] = (sum ^ bech32m) >> 5 * (CHECK_DIGITS - 1 - i) & 31;
    strcpy(text, "tom1");
    for (size_t i = 0; i < sizeof digits; i++)
        text[PREFIX_LEN + i] = ALPHABET[digits[i]];
    text[TOM_ADDRESS_LEN] = '\0';
}

// A key has only one address. So writing it again checks the prefix, version, padding and checksum (IDN-7).
bool tom_address_parse(tom_identity *id, const char *text) {
    char lower[TOM_ADDRESS_LEN + 1], expected[TOM_ADDRESS_LEN + 1];
    tom_key pk = {{0}};
    if (strlen(text) != TOM_ADDRESS_LEN || (text[0] == 'T' && strpbrk(text, "abcdefghijklmnopqrstuvwxyz"))) // IDN-8
        return false;
    for (size_t i = 0; i <= TOM_ADDRESS_LEN; i++)
        lower[i] = text[0] == 'T' && text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i];
    for (size_t bit = 0; bit < KEY_BITS; bit++) {
        const char *digit = strchr(ALPHABET, lower[PREFIX_LEN + (VERSION_BITS + bit) / 5]);
        if (!digit)
            return false;
        pk.b[bit / 8] |= ((digit - ALPHABET) >> (4 - (VERSION_BITS + bit) % 5) & 1) << (7 - bit % 8);
    }
    tom_address_write(expected, &pk);
    return strcmp(lower, expected) == 0 && tom_identity_from_pk(id, &pk);
}
