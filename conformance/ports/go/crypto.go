package tom

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"math"

	"golang.org/x/crypto/chacha20poly1305"
)

func random(size int) []byte {
	value := make([]byte, size)
	_, err := rand.Read(value)
	if err != nil {
		panic(err) // Nothing is safe without the system's generator.
	}
	return value
}

func random32() uint32 { return binary.LittleEndian.Uint32(random(4)) }

func hash(fields ...any) []byte {
	sum := sha256.Sum256(pack(fields...))
	return sum[:]
}

func mac(key []byte, fields ...any) []byte {
	state := hmac.New(sha256.New, key)
	state.Write(pack(fields...))
	return state.Sum(nil)
}

func aeadNonce(counter uint64) []byte { return pack(uint32(0), counter) }

func encrypt(key []byte, counter uint64, ad, plain []byte) []byte {
	aead, _ := chacha20poly1305.New(key) // Only a key of another size fails.
	return aead.Seal(nil, aeadNonce(counter), plain, ad)
}

func decrypt(key []byte, counter uint64, ad, sealed []byte) ([]byte, bool) {
	aead, _ := chacha20poly1305.New(key)
	plain, err := aead.Open(nil, aeadNonce(counter), sealed, ad)
	return plain, err == nil
}

// A ratchet is a key after some applications of REKEY.
type ratchet struct {
	key   []byte
	steps uint32
}

// advancedTo returns a copy, so that input which proves to be forged changes nothing.
func (r ratchet) advancedTo(steps uint32) ratchet {
	for r.steps < steps {
		r.key = encrypt(r.key, math.MaxUint64, nil, make([]byte, keySize))[:keySize]
		r.steps++
	}
	return r
}
