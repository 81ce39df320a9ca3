package tom

import (
	"crypto/hmac"
	"encoding/binary"
	"time"
)

// Kinds of envelopes.
const (
	kindSeal = 0x11
	kindResp = 0x12
	kindData = 0x13
	kindAck  = 0x14
	kindNack = 0x15
)

// Bits of an envelope's flags.
const (
	noFlags       = 0
	flagCommit    = 0x02
	classNormal   = 0x20
	reservedFlags = 0xC9
)

const (
	pathOffset = 2
	pathRadix  = 16 // path is pathRadix × attempt + hops.
	maxHops    = 8

	maxProofs = 49
	proofSize = refSize + secretSize

	// clockSkew is how far the clocks of two nodes may differ.
	clockSkew   = 300 * time.Second
	maxLifetime = 24 * time.Hour
)

// An envelope is a SEAL, a DATA or an ACK. A client ignores the other kinds.
type envelope struct {
	kind   int
	flags  int
	expiry uint32
	dst    []byte
	kid    int    // of a SEAL
	sid    uint32 // of a DATA
	n16    uint16 // of a DATA
	commit []byte // or nil
	body   []byte // message 1, the sealed content, or the proofs
	ref    uint64
}

func parseEnvelope(raw []byte) (envelope, bool) {
	var e envelope
	r := newReader(raw)
	e.kind = r.u8()
	e.flags = r.u8()
	path := r.u8()
	e.expiry = r.u32()
	e.dst = r.take(handleSize)
	r.require(e.flags&reservedFlags == 0 && path%pathRadix <= maxHops)
	switch e.kind {
	case kindSeal:
		e.kid = r.u8()
		e.commit = r.commit(e.flags)
		r.require(len(r.rest) >= message1Overhead+minSealPayload)
	case kindData:
		e.sid = r.u32()
		e.n16 = uint16(r.u16())
		e.commit = r.commit(e.flags)
		r.require(len(r.rest) > tagSize)
	case kindAck:
		count := r.upTo(maxProofs)
		r.require(e.flags == noFlags && binary.LittleEndian.Uint64(e.dst) == 0)
		r.require(count > 0 && len(r.rest) == count*proofSize)
	default:
		return envelope{}, false
	}
	if r.malformed {
		return envelope{}, false
	}
	e.body = r.rest
	e.ref = refOf(raw)
	return e, true
}

func (r *reader) commit(flags int) []byte {
	if flags&flagCommit == 0 {
		return nil
	}
	return r.take(commitSize)
}

// refOf leaves out the path byte, which changes in transit.
func refOf(raw []byte) uint64 {
	return binary.LittleEndian.Uint64(hash("tom-id", raw[:pathOffset], raw[pathOffset+1:]))
}

func commitment(expiry uint32, recipient Address, secret []byte) []byte {
	return hash("tom-ackc", expiry, recipient.Handle(), secret)[:commitSize]
}

func (e envelope) commitsTo(recipient Address, secret []byte) bool {
	return e.commit == nil || hmac.Equal(e.commit, commitment(e.expiry, recipient, secret))
}

// secondsUntil counts whole seconds of wall time, as all nodes do for an expiry.
func secondsUntil(expiry uint32, now time.Time) time.Duration {
	return time.Duration(int64(expiry)-now.Unix()) * time.Second
}

// answerEnvelope writes a RESP, an ACK or a NACK.
func answerEnvelope(kind int, expiry uint32, fields ...any) []byte {
	return pack(kind, noFlags, maxHops, expiry, make([]byte, handleSize), pack(fields...))
}
