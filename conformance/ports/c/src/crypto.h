// Keys, and the cryptography that needs no node: primitives, identities, the handshake, and sealed envelopes.
#ifndef TOM_CRYPTO_H
#define TOM_CRYPTO_H

#include "wire.h"

enum { TOM_KEY_LEN = 32, TOM_ID_LEN = 16, TOM_SECRET_LEN = 16, TOM_ADDRESS_LEN = 63, TOM_BINDING_IDS = 8 };
enum { TOM_INITIATOR, TOM_RESPONDER }; // the book's `dir`

// Any 32 bytes: a key, a seed or a hash.
typedef struct {
    uint8_t b[TOM_KEY_LEN];
} tom_key;

typedef struct {
    tom_key pk, x_pk;
    uint64_t handle;
} tom_identity;

typedef struct {
    tom_identity id;
    tom_key x_sk;
} tom_keypair;

// The state of a handshake. The names are those of the Noise framework; `e` is this end's ephemeral secret.
typedef struct {
    tom_key ck, h, k, e, re, rs;
} tom_noise;

// What both ends know about one DATA.
typedef struct {
    const tom_key *key, *ack_root;
    const tom_identity *recipient;
    uint8_t sender_role;
    uint32_t n;
} tom_data_keys;

// primitives.c
void tom_hash(tom_key *out, const char *label, tom_bytes data);
void tom_hmac(tom_key *out, const tom_key *key, const char *label, tom_bytes data);
void tom_encrypt(tom_writer *out, const tom_key *key, uint64_t n, tom_bytes ad, tom_bytes plaintext);
bool tom_decrypt(tom_writer *out, const tom_key *key, uint64_t n, tom_bytes ad, tom_bytes sealed);
void tom_rekey(tom_key *key);
void tom_entropy_start(tom_key *stream, const tom_key *seed, const char *label);
void tom_entropy_draw(tom_key *stream, uint8_t *out, size_t len);

// identity.c, address.c
void tom_keypair_from_seed(tom_keypair *self, const tom_key *seed);
bool tom_identity_from_pk(tom_identity *id, const tom_key *pk);
bool tom_identity_from_x(tom_identity *id, const tom_key *x_pk, bool sign);
bool tom_sign_bit(const tom_identity *id);
int tom_compare(const tom_key *a, const tom_key *b);
void tom_address_write(char text[TOM_ADDRESS_LEN + 1], const tom_key *pk);
bool tom_address_parse(tom_identity *id, const char *text);

// noise.c
bool tom_noise_write_first(tom_noise *noise, tom_writer *out, const tom_keypair *self, tom_bytes prologue);
void tom_noise_write_payload(tom_noise *noise, tom_writer *out, tom_bytes payload);
tom_drop tom_noise_read_first(tom_noise *noise, tom_writer *out, const tom_keypair *self, tom_bytes prologue,
                              tom_bytes message);
bool tom_noise_write_second(tom_noise *noise, tom_writer *out, tom_bytes payload);
tom_drop tom_noise_read_second(tom_noise *noise, tom_writer *out, const tom_keypair *self, tom_bytes message);
void tom_noise_split(const tom_noise *noise, uint8_t role, tom_key *send_key, tom_key *receive_key);

// seal.c
uint64_t tom_envelope_id(uint8_t id[TOM_ID_LEN], tom_bytes envelope);
uint64_t tom_commit(uint32_t expiry, uint64_t handle, const uint8_t secret[TOM_SECRET_LEN]);
void tom_seal_prologue(tom_writer *out, const tom_envelope *seal, const tom_key *recipient);
void tom_seal_secret(uint8_t secret[TOM_SECRET_LEN], const tom_noise *noise);
tom_drop tom_seal_open(tom_noise *noise, tom_writer *payload, tom_identity *sender, const tom_keypair *self,
                       const tom_envelope *seal);
void tom_binding_ids(uint32_t ids[TOM_BINDING_IDS], const tom_noise *noise, uint8_t role);
void tom_hedge(tom_key *ephemeral, tom_bytes prologue, tom_bytes payload);
void tom_ack_root(tom_key *ack_root, const tom_noise *noise);
void tom_data_secret(uint8_t secret[TOM_SECRET_LEN], const tom_data_keys *keys, tom_bytes sealed);
void tom_data_seal(tom_writer *out, uint8_t secret[TOM_SECRET_LEN], const tom_data_keys *keys, tom_envelope data,
                   tom_bytes content);
bool tom_data_decrypt(tom_writer *content, const tom_data_keys *keys, const tom_envelope *data);

#endif
