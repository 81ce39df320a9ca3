package tom

import (
	"bytes"
	"crypto/hmac"
	"time"
)

const kindSeal, kindResp, kindData, kindAck, kindNack = 0x11, 0x12, 0x13, 0x14, 0x15

// An envelope is a SEAL, a DATA or an ACK. A client ignores the other kinds.
type envelope struct {
	kind, flags, kid, n16 int
	expiry, sid           uint32
	ref                   uint64
	dst, commit, body     []byte
}

func ref(raw []byte) uint64 { return le.Uint64(hash("tom-id", raw[:2], raw[3:])) }

func commit(expiry uint32, handle, secret []byte) []byte {
	return hash("tom-ackc", expiry, handle, secret)[:8]
}

func parseEnvelope(raw []byte) (e envelope, ok bool) {
	r := reader{rest: raw}
	e.kind, e.flags = r.u8(), r.u8()
	r.need(r.u8()&15 <= 8 && e.flags&0xC9 == 0)
	e.expiry, e.dst = r.u32(), r.take(8)
	switch e.kind {
	case kindSeal:
		e.kid = r.u8()
	case kindData:
		e.sid, e.n16 = r.u32(), r.u16()
	case kindAck:
		count := r.u8()
		r.need(e.flags == 0 && le.Uint64(e.dst) == 0 && count >= 1 && count <= 49 && len(r.rest) == 24*count)
	}
	if e.flags&2 != 0 {
		e.commit = r.take(8)
	}
	if r.bad {
		return e, false
	}
	e.body, e.ref = r.rest, ref(raw)
	return e, e.kind == kindSeal && len(e.body) >= 96 || e.kind == kindData && len(e.body) >= 17 || e.kind == kindAck
}

func (e envelope) commitsTo(to Address, secret []byte) bool {
	return e.commit == nil || hmac.Equal(e.commit, commit(e.expiry, to.Handle(), secret))
}

// Opened is what a SEAL or a DATA holds.
type Opened struct {
	From                   Address
	N                      uint32 // a DATA's counter
	Offer, Content, Secret []byte // Offer is the sid that a SEAL offers, or nil.
}

func (me *Identity) open(e envelope) (o Opened, hs handshake, ok bool) {
	hs = newHandshake(cat("ToM1-seal", kindSeal, e.flags, e.expiry, e.kid, me.Address[:]), me.xPublic)
	r := reader{rest: hs.read1(me, e.body)}
	flags := r.u8()
	if flags&2 != 0 {
		o.Offer = r.take(4)
	}
	o.Content, o.Secret = r.rest, mac(hs.ck, "tom-ack")[:16]
	o.From, ok = hs.initiator(me, flags&1)
	return o, hs, ok && flags < 64 && len(o.Content) > 0 && e.commitsTo(me.Address, o.Secret)
}

// A session is the receiving half of a session that a sender has offered.
type session struct {
	from                 Address
	sid, top             uint32
	bound                bool
	offer, ackRoot, resp []byte
	epochs               []*epoch // the open ones, oldest first; never empty
	began                time.Time
}

type epoch struct {
	ratchet
	spent      uint64
	superseded time.Time
}

// open decrypts a DATA, and changes nothing. The caller checks the commitment.
func (s *session) open(to Address, e envelope) (o Opened, ok bool) {
	n := int64(s.top) + int64(int16(uint32(e.n16)-s.top))
	if n < 0 {
		n += 1 << 16
	}
	o.From, o.N = s.from, uint32(n)
	var key []byte
	for i, open := range s.epochs {
		ahead := n/64 - int64(open.epoch)
		if ahead == 0 && open.spent>>(n%64)&1 == 0 || i == len(s.epochs)-1 && ahead >= 1 && ahead <= 16 {
			key = open.at(o.N / 64).key
		}
	}
	if key == nil || n >= 1<<32 {
		return o, false
	}
	ad := cat("ToM1-data", kindData, e.flags, e.expiry, to[:], e.sid, o.N)
	if s.bound {
		o.Secret = hash("tom-ackb", encrypt(s.ackRoot, uint64(n), e.body, nil))[:16]
	} else {
		ad, o.Secret = cat(ad, e.commit), mac(s.ackRoot, 0, o.N)[:16]
	}
	o.Content, ok = decrypt(key, uint64(n), ad, e.body)
	return o, ok
}

// reach opens all epochs up to the given one, and keeps the newest 20.
func (s *session) reach(number uint32, now time.Time) {
	for last := s.epochs[len(s.epochs)-1]; last.epoch < number; last = s.epochs[len(s.epochs)-1] {
		last.superseded = now
		if s.epochs = append(s.epochs, &epoch{ratchet: last.at(last.epoch + 1)}); len(s.epochs) > 20 {
			s.epochs = s.epochs[1:]
		}
	}
}

func (s *session) spend(n uint32, now time.Time) {
	s.reach(n/64, now)
	if s.resp = nil; n > s.top {
		s.top = n
	}
	open := filter(s.epochs, func(e *epoch) bool { return e.epoch == n/64 })[0]
	if open.spent |= 1 << (n % 64); ^open.spent == 0 {
		s.reach(n/64+1, now)
		s.epochs = filter(s.epochs, func(e *epoch) bool { return e != open })
	}
}

// InspectSeal opens a SEAL without a node, for tools. It checks neither expiry nor dst.
func InspectSeal(me *Identity, raw []byte) (o Opened, ok bool) {
	if e, valid := parseEnvelope(raw); valid && e.kind == kindSeal {
		o, _, ok = me.open(e)
	}
	return o, ok
}

// InspectData does the same for a DATA, given the first key of its session and the highest counter.
func InspectData(to Address, key [32]byte, ackRoot [32]byte, bound bool, top uint32, raw []byte) (o Opened, ok bool) {
	s := session{top: top, bound: bound, ackRoot: ackRoot[:]}
	for r := (ratchet{key: key[:]}); r.epoch <= top/64; r = r.at(r.epoch + 1) {
		s.epochs = append(s.epochs, &epoch{ratchet: r})
	}
	if e, valid := parseEnvelope(raw); valid && e.kind == kindData {
		o, ok = s.open(to, e)
		ok = ok && e.commitsTo(to, o.Secret)
	}
	return o, ok
}

// accept answers the offer of a session, and returns that session or nil.
func (n *Node) accept(e envelope, o Opened, hs handshake) *session {
	own := filter(n.sessions, func(s *session) bool { return s.from == o.From })
	if same := filter(own, func(s *session) bool { return bytes.Equal(s.offer, o.Offer) }); same != nil {
		return same[0]
	}
	request := len(o.Content) == 1 && o.Content[0]&0x7f == 0
	if !request && own != nil && own[len(own)-1].began.After(n.in(-time.Minute)) {
		return nil
	}
	s := &session{from: o.From, offer: o.Offer, began: n.now()}
	theirs, ours := mac(hs.ck, "tom-sid", 0), mac(hs.ck, "tom-sid", 1)
	for i := 0; i < 32; i += 4 {
		s.bound = s.bound || bytes.Equal(theirs[i:i+4], o.Offer)
		if sid := le.Uint32(ours[i:]); s.sid == 0 && n.session(sid) == nil {
			s.sid = sid
		}
	}
	if s.sid == 0 {
		return nil
	}
	hs, message := hs.write2(cat(0, s.sid))
	key, _ := hs.hkdf(nil)
	s.epochs, s.ackRoot = []*epoch{{ratchet: ratchet{key: key}}}, mac(hs.ck, "tom-ackroot")
	s.resp = answer(kindResp, e.expiry, e.ref, o.Offer, message)
	if len(own) >= 3 {
		n.sessions = filter(n.sessions, func(s *session) bool { return s != own[0] })
	} else if len(n.sessions) >= maxSessions {
		n.sessions = n.sessions[1:]
	}
	n.sessions = append(n.sessions, s)
	return s
}
