package tom

import "golang.org/x/crypto/curve25519"

const (
	noiseName        = "Noise_IK_25519_ChaChaPoly_SHA256"
	message1Overhead = keySize + keySize + tagSize + tagSize
)

// A handshake is the state of Noise IK. A copy is independent of its original.
// Once a step has failed, the later ones yield values that must not be used.
type handshake struct {
	ck, h, k        []byte // named as in the Noise specification
	ephemeral       []byte // the initiator's: secret there, public at the responder
	initiatorStatic []byte // known at the responder
	failed          bool
}

func newHandshake(prologue, responderStatic []byte) handshake {
	s := handshake{ck: []byte(noiseName), h: []byte(noiseName)}
	s.mixHash(prologue)
	s.mixHash(responderStatic)
	return s
}

func (s *handshake) hkdf(input []byte) (first, second []byte) {
	key := mac(s.ck, input)
	first = mac(key, 1)
	return first, mac(key, first, 2)
}

func (s *handshake) mixHash(input []byte) { s.h = hash(s.h, input) }

func (s *handshake) mixKey(secret, public []byte) {
	shared, err := curve25519.X25519(secret, public)
	if err != nil {
		s.failed = true
	}
	s.ck, s.k = s.hkdf(shared)
}

func (s *handshake) encrypt(plain []byte) []byte {
	sealed := encrypt(s.k, 0, s.h, plain)
	s.mixHash(sealed)
	return sealed
}

func (s *handshake) decrypt(sealed []byte) []byte {
	plain, ok := decrypt(s.k, 0, s.h, sealed)
	if !ok {
		s.failed = true
	}
	s.mixHash(sealed)
	return plain
}

func publicKey(secret []byte) []byte {
	public, _ := curve25519.X25519(secret, curve25519.Basepoint) // Only a point of small order fails.
	return public
}

func (s *handshake) writeMessage1(self *Identity, responderStatic, ephemeral, payload []byte) []byte {
	s.ephemeral = ephemeral
	public := publicKey(ephemeral)
	s.mixHash(public)
	s.mixKey(ephemeral, responderStatic)
	sealedStatic := s.encrypt(self.xPublic)
	s.mixKey(self.xSecret, responderStatic)
	sealedPayload := s.encrypt(payload)
	return pack(public, sealedStatic, sealedPayload)
}

func (s *handshake) readMessage1(self *Identity, message []byte) (payload []byte) {
	r := newReader(message)
	s.ephemeral = r.take(keySize)
	s.mixHash(s.ephemeral)
	s.mixKey(self.xSecret, s.ephemeral)
	s.initiatorStatic = s.decrypt(r.take(keySize + tagSize))
	s.mixKey(self.xSecret, s.initiatorStatic)
	return s.decrypt(r.rest)
}

// initiator returns who wrote message 1, and whether that is authentic and a valid peer.
func (s *handshake) initiator(self *Identity, signBit int) (Address, bool) {
	if s.failed {
		return Address{}, false
	}
	address, ok := addressFromX25519(s.initiatorStatic, signBit)
	return address, ok && address != self.Address
}

func (s *handshake) writeMessage2(ephemeral, payload []byte) []byte {
	public := publicKey(ephemeral)
	s.mixHash(public)
	s.mixKey(ephemeral, s.ephemeral)
	s.mixKey(ephemeral, s.initiatorStatic)
	sealedPayload := s.encrypt(payload)
	return pack(public, sealedPayload)
}

// readMessage2 returns no payload, since a client reads this message only on links.
func (s *handshake) readMessage2(self *Identity, message []byte) {
	r := newReader(message)
	public := r.take(keySize)
	s.mixHash(public)
	s.mixKey(s.ephemeral, public)
	s.mixKey(self.xSecret, public)
	s.decrypt(r.rest)
}

func (s *handshake) split() (initiatorKey, responderKey ratchet) {
	first, second := s.hkdf(nil)
	return ratchet{key: first}, ratchet{key: second}
}
