package tom

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"

	"golang.org/x/crypto/chacha20poly1305"
	"golang.org/x/crypto/curve25519"
)

func random(n int) []byte {
	b := make([]byte, n)
	if _, err := rand.Read(b); err != nil {
		panic(err) // Nothing is safe without the system's generator.
	}
	return b
}

func hash(fields ...any) []byte {
	sum := sha256.Sum256(cat(fields...))
	return sum[:]
}

func mac(key []byte, fields ...any) []byte {
	m := hmac.New(sha256.New, key)
	m.Write(cat(fields...))
	return m.Sum(nil)
}

func encrypt(key []byte, n uint64, ad, plain []byte) []byte {
	aead, _ := chacha20poly1305.New(key) // Every key has 32 bytes.
	return aead.Seal(nil, cat(uint32(0), n), plain, ad)
}

func decrypt(key []byte, n uint64, ad, sealed []byte) ([]byte, bool) {
	aead, _ := chacha20poly1305.New(key)
	plain, err := aead.Open(nil, cat(uint32(0), n), sealed, ad)
	return plain, err == nil
}

// A ratchet is a key after epoch applications of REKEY.
type ratchet struct {
	key   []byte
	epoch uint32
}

func (r ratchet) at(epoch uint32) ratchet {
	for ; r.epoch < epoch; r.epoch++ {
		r.key = encrypt(r.key, 1<<64-1, nil, make([]byte, 32))[:32]
	}
	return r
}

// A handshake is the state of Noise IK. A copy is independent of its original.
// After a step has failed, the later ones yield values that must not be used.
type handshake struct {
	ck, h, k []byte
	e        []byte // the initiator's ephemeral key: secret there, public at the responder
	peer     []byte // the initiator's static key, at the responder
	failed   bool
}

func newHandshake(prologue, responder []byte) handshake {
	name := []byte("Noise_IK_25519_ChaChaPoly_SHA256")
	return handshake{ck: name, h: hash(hash(name, prologue), responder)}
}

func (s *handshake) hkdf(x []byte) (first, second []byte) {
	t := mac(s.ck, x)
	first = mac(t, 1)
	return first, mac(t, first, 2)
}

func (s *handshake) mix(secret, public []byte) {
	shared, err := curve25519.X25519(secret, public)
	s.failed = s.failed || err != nil
	s.ck, s.k = s.hkdf(shared)
}

func (s *handshake) encrypt(plain []byte) []byte {
	sealed := encrypt(s.k, 0, s.h, plain)
	s.h = hash(s.h, sealed)
	return sealed
}

func (s *handshake) decrypt(sealed []byte) []byte {
	plain, ok := decrypt(s.k, 0, s.h, sealed)
	s.h, s.failed = hash(s.h, sealed), s.failed || !ok
	return plain
}

func (s *handshake) write1(me *Identity, responder, e, payload []byte) []byte {
	public, _ := curve25519.X25519(e, curve25519.Basepoint)
	s.e, s.h = e, hash(s.h, public)
	s.mix(e, responder)
	static := s.encrypt(me.xPublic)
	s.mix(me.xSecret, responder)
	return cat(public, static, s.encrypt(payload))
}

// read1 needs at least 96 bytes.
func (s *handshake) read1(me *Identity, message []byte) (payload []byte) {
	s.e, s.h = message[:32], hash(s.h, message[:32])
	s.mix(me.xSecret, s.e)
	s.peer = s.decrypt(message[32:80])
	s.mix(me.xSecret, s.peer)
	return s.decrypt(message[80:])
}

func (s handshake) write2(payload []byte) (after handshake, message []byte) {
	f := random(32)
	public, _ := curve25519.X25519(f, curve25519.Basepoint)
	s.h = hash(s.h, public)
	s.mix(f, s.e)
	s.mix(f, s.peer)
	message = cat(public, s.encrypt(payload))
	return s, message
}

func (s handshake) read2(me *Identity, message []byte) (after handshake) {
	s.h = hash(s.h, message[:32])
	s.mix(s.e, message[:32])
	s.mix(me.xSecret, message[:32])
	s.decrypt(message[32:])
	return s
}
