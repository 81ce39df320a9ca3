package tom

import (
	"crypto/ed25519"
	"crypto/sha512"
	"math/big"

	"golang.org/x/crypto/curve25519"
)

// An Identity holds a node's secret keys.
type Identity struct {
	Address          Address
	handle           []byte
	signingKey       ed25519.PrivateKey
	xSecret, xPublic []byte
}

// NewIdentity derives an identity from a secret, random seed.
func NewIdentity(seed [32]byte) *Identity {
	signingKey := ed25519.NewKeyFromSeed(seed[:])
	address := toAddress(signingKey.Public().(ed25519.PublicKey))
	expanded := sha512.Sum512(seed[:])
	return &Identity{
		Address:    address,
		handle:     address.Handle(),
		signingKey: signingKey,
		xSecret:    expanded[:keySize],
		xPublic:    address.X25519(),
	}
}

// An Address names a node. It is the node's Ed25519 public key.
type Address [keySize]byte

func toAddress(key []byte) Address { return *(*Address)(key) }

// Handle returns the 8 bytes by which envelopes are routed to a.
func (a Address) Handle() []byte { return hash("tom-hdl", a[:])[:handleSize] }

func (a Address) signBit() int { return int(a[keySize-1] >> 7) }

func (a Address) y() *big.Int {
	a[keySize-1] &= 0x7f
	return toNumber(a[:])
}

// X25519 returns a's key for handshakes.
func (a Address) X25519() []byte {
	y := a.y()
	return divide(new(big.Int).Add(one, y), new(big.Int).Sub(one, y))
}

// Valid reports whether a is the canonical form of a usable key.
func (a Address) Valid() bool {
	u := a.X25519()
	return a.y().Cmp(prime) < 0 && isOnCurve(toNumber(u)) && !hasSmallOrder(u)
}

func addressFromX25519(key []byte, signBit int) (Address, bool) {
	u := toNumber(key)
	address := toAddress(divide(new(big.Int).Sub(u, one), new(big.Int).Add(u, one)))
	address[keySize-1] |= byte(signBit << 7)
	return address, u.Cmp(prime) < 0 && address.Valid()
}

var (
	one    = big.NewInt(1)
	prime  = new(big.Int).Sub(new(big.Int).Lsh(one, 255), big.NewInt(19))
	curveA = big.NewInt(486662)
)

// isOnCurve reports whether u³ + A u² + u is a square.
func isOnCurve(u *big.Int) bool {
	sum := new(big.Int).Add(u, curveA)
	sum.Mul(sum, u)
	sum.Add(sum, one)
	sum.Mul(sum, u)
	return big.Jacobi(sum, prime) == 1
}

func hasSmallOrder(u []byte) bool {
	anySecret := make([]byte, keySize) // X25519 makes each secret a multiple of the cofactor.
	_, err := curve25519.X25519(anySecret, u)
	return err != nil
}

// divide returns a/b modulo the prime, and 0 if b is 0.
func divide(a, b *big.Int) []byte {
	inverse := new(big.Int).ModInverse(b, prime)
	if inverse == nil {
		return make([]byte, keySize)
	}
	quotient := new(big.Int).Mul(a, inverse)
	quotient.Mod(quotient, prime)
	return reversed(quotient.FillBytes(make([]byte, keySize)))
}

func toNumber(littleEndian []byte) *big.Int { return new(big.Int).SetBytes(reversed(littleEndian)) }

func reversed(forward []byte) []byte {
	backward := make([]byte, len(forward))
	for i, value := range forward {
		backward[len(forward)-1-i] = value
	}
	return backward
}
