// Identities, and the map between their Ed25519 and X25519 keys. Spec: identity.
//
// libsodium's own conversion goes one way only, and refuses keys of mixed order, which IDN-1 accepts. So the map is
// computed here, on little-endian numbers modulo p = 2^255 - 19. They are all public, so the time may vary.
#include "crypto.h"

enum { LAST = TOM_KEY_LEN - 1, TOP_BIT = 0x80 };

static const tom_key ONE = {{1}};
static const tom_key P = {{0xED, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF,
                           0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF,
                           0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F}};

static bool less(tom_key a, tom_key b) {
    return sodium_compare(a.b, b.b, TOM_KEY_LEN) < 0;
}

static tom_key subtract(tom_key a, tom_key b) {
    if (less(a, b))
        sodium_add(a.b, P.b, TOM_KEY_LEN);
    sodium_sub(a.b, b.b, TOM_KEY_LEN);
    return a;
}

static tom_key increment(tom_key a) {
    return subtract(a, subtract(P, ONE));
}

static tom_key halve(tom_key a) {
    if (a.b[0] & 1)
        sodium_add(a.b, P.b, TOM_KEY_LEN);
    for (size_t i = 0; i <= LAST; i++)
        a.b[i] = a.b[i] >> 1 | (i < LAST ? a.b[i + 1] << 7 : 0);
    return a;
}

// The binary extended Euclidean algorithm: x / a and y / b both stay the quotient, until a is 0 and b is 1.
// At least every second round halves a or b, so there are at most 1,020. A divisor of 0 gives 0.
static tom_key divide(tom_key dividend, tom_key divisor) {
    tom_key a = divisor, x = dividend;
    tom_key b = P, y = {{0}};
    while (!sodium_is_zero(a.b, TOM_KEY_LEN)) {
        if (!(a.b[0] & 1)) {
            a = halve(a);
            x = halve(x);
        } else if (!(b.b[0] & 1)) {
            b = halve(b);
            y = halve(y);
        } else if (less(a, b)) {
            b = subtract(b, a);
            y = subtract(y, x);
        } else {
            a = subtract(a, b);
            x = subtract(x, y);
        }
    }
    return y;
}

bool tom_identity_from_pk(tom_identity *id, const tom_key *pk) {
    tom_key y = *pk;
    y.b[LAST] &= ~TOP_BIT;
    // IDN-1: only a point can be doubled, and 8 times a point of small order is the neutral one, whose y is 1.
    tom_key multiple = *pk;
    for (int doublings = 0; doublings < 3; doublings++)
        if (crypto_core_ed25519_add(multiple.b, multiple.b, multiple.b) != 0)
            return false;
    if (!less(y, P) || tom_compare(&multiple, &ONE) == 0)
        return false;
    tom_key hash;
    tom_hash(&hash, "tom-hdl", TOM_BYTES(pk->b));
    *id = (tom_identity){.pk = *pk, .x_pk = divide(increment(y), subtract(ONE, y)), .handle = tom_load(hash.b, 8)};
    return true;
}

// IDN-5, IDN-9, IDN-10
bool tom_identity_from_x(tom_identity *id, const tom_key *x_pk, bool sign) {
    if (!less(*x_pk, P))
        return false;
    tom_key pk = divide(subtract(*x_pk, ONE), increment(*x_pk));
    pk.b[LAST] |= sign ? TOP_BIT : 0;
    return tom_identity_from_pk(id, &pk);
}

// IDN-2
void tom_keypair_from_seed(tom_keypair *self, const tom_key *seed) {
    uint8_t signing_key[crypto_sign_ed25519_SECRETKEYBYTES];
    tom_key pk;
    crypto_sign_ed25519_seed_keypair(pk.b, signing_key, seed->b);
    crypto_sign_ed25519_sk_to_curve25519(self->x_sk.b, signing_key);
    TOM_WIPE(signing_key);
    tom_identity_from_pk(&self->id, &pk);
}

bool tom_sign_bit(const tom_identity *id) {
    return id->pk.b[LAST] & TOP_BIT;
}

// CON-4. Not for secrets.
int tom_compare(const tom_key *a, const tom_key *b) {
    return memcmp(a->b, b->b, TOM_KEY_LEN);
}
