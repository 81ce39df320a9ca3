// The book's functions H, HMAC, AEAD and REKEY, and its generator of random bytes. Spec: conventions, entropy.
#include "crypto.h"

enum { NONCE_LEN = 12, BLOCK_LEN = 64, MAX_DRAW = 65536 };

// H(label ‖ data)
void tom_hash(tom_key *out, const char *label, tom_bytes data) {
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, (const uint8_t *)label, strlen(label));
    crypto_hash_sha256_update(&state, data.at, data.len);
    crypto_hash_sha256_final(&state, out->b);
}

// HMAC(key, label ‖ data). `out` may be `key`.
void tom_hmac(tom_key *out, const tom_key *key, const char *label, tom_bytes data) {
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key->b, TOM_KEY_LEN);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)label, strlen(label));
    crypto_auth_hmacsha256_update(&state, data.at, data.len);
    crypto_auth_hmacsha256_final(&state, out->b);
}

static void make_nonce(uint8_t nonce[NONCE_LEN], uint64_t n) {
    tom_writer out = {nonce, NONCE_LEN, 0};
    tom_put_int(&out, 0, 4);
    tom_put_int(&out, n, 8);
}

// Appends AEAD(key, n, ad, plaintext), if that fits.
void tom_encrypt(tom_writer *out, const tom_key *key, uint64_t n, tom_bytes ad, tom_bytes plaintext) {
    uint8_t nonce[NONCE_LEN];
    if (plaintext.len + TOM_TAG_LEN > out->capacity - out->len)
        return;
    make_nonce(nonce, n);
    crypto_aead_chacha20poly1305_ietf_encrypt(out->at + out->len, NULL, plaintext.at, plaintext.len, ad.at, ad.len,
                                              NULL, nonce, key->b);
    out->len += plaintext.len + TOM_TAG_LEN;
}

// Appends the plaintext, if it fits and the tag verifies.
bool tom_decrypt(tom_writer *out, const tom_key *key, uint64_t n, tom_bytes ad, tom_bytes sealed) {
    uint8_t nonce[NONCE_LEN];
    if (sealed.len < TOM_TAG_LEN || sealed.len - TOM_TAG_LEN > out->capacity - out->len)
        return false;
    make_nonce(nonce, n);
    if (crypto_aead_chacha20poly1305_ietf_decrypt(out->at + out->len, NULL, NULL, sealed.at, sealed.len, ad.at, ad.len,
                                                  nonce, key->b) != 0)
        return false;
    out->len += sealed.len - TOM_TAG_LEN;
    return true;
}

void tom_rekey(tom_key *key) {
    const tom_key zeros = {{0}};
    uint8_t sealed[TOM_KEY_LEN + TOM_TAG_LEN];
    tom_encrypt(&TOM_WRITER(sealed), key, UINT64_MAX, TOM_NO_BYTES, TOM_BYTES(zeros.b));
    memcpy(key->b, sealed, TOM_KEY_LEN);
    TOM_WIPE(sealed);
}

// The whole state of a stream is its key.
void tom_entropy_start(tom_key *stream, const tom_key *seed, const char *label) {
    tom_hmac(stream, seed, "tom-drbg", (tom_bytes){(const uint8_t *)label, strlen(label)});
}

void tom_entropy_draw(tom_key *stream, uint8_t *out, size_t len) {
    const uint8_t nonce[NONCE_LEN] = {0};
    uint8_t first_block[BLOCK_LEN];
    while (len > 0) {
        size_t part = TOM_MIN(len, MAX_DRAW);
        size_t head = TOM_MIN(part, BLOCK_LEN - TOM_KEY_LEN);
        crypto_stream_chacha20_ietf(first_block, BLOCK_LEN, nonce, stream->b);
        memcpy(out, first_block + TOM_KEY_LEN, head);
        memset(out + head, 0, part - head);
        crypto_stream_chacha20_ietf_xor_ic(out + head, out + head, part - head, nonce, 1, stream->b);
        memcpy(stream->b, first_block, TOM_KEY_LEN); // ENT-3
        out += part;
        len -= part;
    }
    TOM_WIPE(first_block);
}
