package tom

import (
	"bytes"
	"crypto/hmac"
	"math/bits"
	"net/netip"
	"time"
)

const (
	packetInit, packetResp, packetData, packetCookie, packetInit2 = 0xA1, 0xA2, 0xA3, 0xA4, 0xA5

	maxPeers, maxPlaces      = 64, 16
	firstPause, longestPause = 600 * time.Millisecond, 24 * time.Second
	answerAfter              = 3 * time.Second
	keepAlive, keepAsking    = 17 * time.Second, 6 * time.Second
	downAfter, lingerFor     = 42 * time.Second, 25 * time.Second
)

// A linkSession holds the keys and counters that one handshake made.
type linkSession struct {
	sid, peerSid  uint32
	initiator     bool
	h, init, resp []byte
	out, in       ratchet
	sent, top     uint32
	window        uint64 // Bit i is set if top-i was accepted.
	began, last   time.Time
}

// A dial is a handshake of our own.
type dial struct {
	handshake
	init, packet  []byte
	places        []netip.AddrPort
	sent, cookies int
}

type peer struct {
	id                          Address
	at                          netip.AddrPort
	dial                        *dial
	answered, current, previous *linkSession
	newest                      uint64 // the highest t_ms accepted
	dialed, timed               bool   // timed: our last handshake had a time, and no answer
	pause                       time.Duration
	repeat, probe               time.Time // when to send the next INIT, and the next empty DATA
	owed, expected              time.Time // since when an answer is missing, from us and from it
}

// A transport runs the Noise links of a node over packets.
type transport struct {
	clock
	me                     *Identity
	node                   *Node
	write                  func([]byte, netip.AddrPort)
	peers                  []*peer
	secrets                [2][]byte
	rotate, inits, cookied time.Time
	processed              recent[string, struct{}]
}

func mac1(receiver, packet []byte) []byte { return mac(hash("tom-mac1", receiver), packet)[:8] }

// peer finds or adds a peer. It evicts idle peers first, and dialled ones last.
func (t *transport) peer(id Address) *peer {
	if known := filter(t.peers, func(p *peer) bool { return p.id == id }); known != nil {
		return known[0]
	}
	if len(t.peers) >= maxPeers {
		idle := filter(t.peers, func(p *peer) bool { return p.current == nil && p.dial == nil })
		guests := filter(t.peers, func(p *peer) bool { return !p.dialed })
		victim := append(append(idle, guests...), t.peers...)[0]
		t.peers = filter(t.peers, func(p *peer) bool { return p != victim })
		t.node.Down(victim.id)
	}
	t.peers = append(t.peers, &peer{id: id})
	return t.peers[len(t.peers)-1]
}

// find returns the owner of one of our sids, and its session unless it is a dial's.
func (t *transport) find(sid uint32) (*peer, *linkSession) {
	for _, p := range t.peers {
		for _, s := range []*linkSession{p.current, p.previous, p.answered} {
			if s != nil && s.sid == sid {
				return p, s
			}
		}
		if p.dial != nil && le.Uint32(p.dial.init[1:]) == sid {
			return p, nil
		}
	}
	return nil, nil
}

func (p *peer) close() {
	*p = peer{id: p.id, newest: p.newest, timed: p.timed}
}

func (t *transport) dial(p *peer, places []netip.AddrPort) {
	sid, ms, x := random(4), uint64(0), p.id.X25519()
	for owner, _ := t.find(le.Uint32(sid)); owner != nil; owner, _ = t.find(le.Uint32(sid)) {
		sid = random(4)
	}
	if p.timed = !p.timed; p.timed {
		ms = uint64(t.now().UnixMilli())
	}
	if t.now().After(p.repeat.Add(5 * time.Second)) { // It does not follow a failed dial.
		p.pause = firstPause
	}
	d := &dial{handshake: newHandshake(cat("ToM1-link", sid, p.id[:]), x), places: places}
	d.init = cat(packetInit, sid, d.write1(t.me, x, random(32), cat(ms<<8|uint64(t.me.Address[31]>>7))))
	d.init = cat(d.init, mac1(x, d.init))
	p.dial, d.packet, p.repeat = d, d.init, t.now()
}

func (t *transport) receive(b []byte, from netip.AddrPort) {
	signed := func(b []byte) bool { return hmac.Equal(b[len(b)-8:], mac1(t.me.xPublic, b[:len(b)-8])) }
	switch size := len(b); {
	case size == 117 && b[0] == packetInit && signed(b):
		t.onInit(b, nil, from)
	case size == 141 && b[0] == packetInit2 && signed(cat(packetInit, b[1:117])):
		t.onInit(cat(packetInit, b[1:117]), b[117:133], from)
	case size == 65 && b[0] == packetResp && signed(b) && bytes.Equal(b[1:5], b[9:13]):
		if p, s := t.find(le.Uint32(b[5:])); p != nil && s == nil {
			if hs := p.dial.read2(t.me, b[9:57]); !hs.failed {
				p.at = from
				t.use(p, t.session(hs, b, true))
			}
		}
	case size == 22 && b[0] == packetCookie && b[21] <= 20:
		if p, s := t.find(le.Uint32(b[1:])); p != nil && s == nil && p.dial.cookies < 2 {
			d, stamp := p.dial, uint64(0)
			for bits.LeadingZeros32(be.Uint32(hash("tom-pow", b[5:21], d.init[109:], stamp))) < int(b[21]) {
				stamp++
			}
			d.packet, d.cookies = cat(packetInit2, d.init[1:], b[5:21], stamp), d.cookies+1
			t.write(d.packet, from)
		}
	case size >= 25 && size <= 1280 && b[0] == packetData:
		t.onData(b, from)
	}
}

// admit limits the rate of handshakes, and sends a COOKIE beyond it.
func (t *transport) admit(init, cookie []byte, from netip.AddrPort) bool {
	fresh := mac(t.secrets[0], from.String())[:16]
	if hmac.Equal(cookie, fresh) || hmac.Equal(cookie, mac(t.secrets[1], from.String())[:16]) {
		if t.processed.get(string(init)) != nil || !t.allow(&t.cookied, 80, time.Second) {
			return false
		}
		t.processed.put(string(init), &struct{}{})
	} else if !t.allow(&t.inits, 80, time.Second) {
		t.write(cat(packetCookie, init[1:5], fresh, 0), from)
		return false
	}
	return true
}

func (t *transport) onInit(init, cookie []byte, from netip.AddrPort) {
	for _, p := range t.peers {
		for _, s := range []*linkSession{p.current, p.previous, p.answered} {
			if s != nil && bytes.Equal(s.init, init) {
				if s == p.answered {
					t.write(s.resp, from)
				}
				return
			}
		}
	}
	if !t.admit(init, cookie, from) {
		return
	}
	hs := newHandshake(cat("ToM1-link", init[1:5], t.me.Address[:]), t.me.xPublic)
	payload := (&reader{rest: hs.read1(t.me, init[5:109])}).u64()
	id, ok := hs.initiator(t.me, int(payload&1))
	if !ok || byte(payload) > 1 {
		return
	}
	p, ms := t.peer(id), payload>>8
	if ms != 0 && ms <= p.newest {
		return
	}
	if d := p.dial; d != nil && bytes.Compare(t.me.xPublic, hs.peer) > 0 {
		if len(d.places) < 2*maxPlaces && filter(d.places, func(at netip.AddrPort) bool { return at == from }) == nil {
			d.places = append([]netip.AddrPort{from}, d.places...)
			t.write(d.packet, from)
		}
		return
	}
	if ms != 0 {
		p.newest = ms
	}
	for {
		after, message := hs.write2(nil)
		if owner, _ := t.find(le.Uint32(message)); owner == nil {
			resp := cat(packetResp, message[:4], init[1:5], message)
			p.answered = t.session(after, resp, false)
			p.answered.init, p.answered.resp = cat(init), cat(resp, mac1(hs.peer, resp))
			t.write(p.answered.resp, from)
			return
		}
	}
}

func (t *transport) session(hs handshake, resp []byte, initiator bool) *linkSession {
	s := &linkSession{sid: le.Uint32(resp[1:]), peerSid: le.Uint32(resp[5:]), h: hs.h, began: t.now()}
	s.in.key, s.out.key = hs.hkdf(nil)
	if initiator {
		s.initiator, s.sid, s.peerSid, s.in, s.out = true, s.peerSid, s.sid, s.out, s.in
	}
	return s
}

// use puts s in use, unless it crossed the present session and lost.
func (t *transport) use(p *peer, s *linkSession) {
	old := p.current
	s.began, s.last = t.now(), t.now()
	crossed := old != nil && old.initiator != s.initiator && old.window == 0 && s.began.Sub(old.began).Abs() <= 10*time.Second
	p.dial, p.timed, p.repeat = nil, false, time.Time{}
	if crossed && bytes.Compare(old.h, s.h) < 0 {
		p.previous = s
		return
	}
	p.expected = time.Time{}
	p.current, p.previous, p.pause, p.probe = s, old, firstPause, t.now()
	t.node.Up(p.id, p.at, p.dialed)
}

func (t *transport) onData(b []byte, from netip.AddrPort) {
	p, s := t.find(le.Uint32(b[1:]))
	n := le.Uint32(b[5:])
	if s == nil || n >= 1<<20 || n>>16 > s.top>>16+1 || n <= s.top && (s.top-n > 63 || s.window>>(s.top-n)&1 != 0) {
		return
	}
	datagram, ok := decrypt(s.in.at(n>>16).key, uint64(n), b[:9], b[9:])
	if !ok {
		return
	}
	if n > s.top {
		s.window, s.top = s.window<<(n-s.top), n
	}
	if s.window |= 1 << (s.top - n); s.top > 63 {
		s.in = s.in.at((s.top - 63) >> 16)
	}
	p.at, p.expected, s.last = from, time.Time{}, t.now()
	first := s == p.answered
	if first {
		p.answered = nil
		t.use(p, s)
	}
	if s == p.current {
		p.probe = t.in(keepAlive)
	}
	if !s.initiator && (first || len(datagram) == 0) {
		t.send(p, nil, false)
	} else if len(datagram) > 0 && p.owed.IsZero() {
		p.owed = t.now()
	}
	t.node.Receive(p.id, datagram)
}

func (t *transport) send(p *peer, datagram []byte, expectAnswer bool) {
	s := p.current
	if s == nil || s.sent >= 1<<20 {
		return
	}
	header := cat(packetData, s.peerSid, s.sent)
	s.out = s.out.at(s.sent >> 16)
	t.write(cat(header, encrypt(s.out.key, uint64(s.sent), header, datagram)), p.at)
	s.sent, p.owed = s.sent+1, time.Time{}
	if expectAnswer && p.expected.IsZero() {
		p.expected = t.now()
	}
}

func (t *transport) poll() {
	if t.due(t.rotate) {
		t.secrets, t.rotate = [2][]byte{random(32), t.secrets[0]}, t.in(2*time.Minute)
	}
	for _, p := range t.peers {
		if p.answered != nil && t.elapsed(p.answered.began, time.Minute) {
			p.answered = nil
		}
		if p.previous != nil && t.elapsed(p.previous.last, lingerFor) {
			p.previous = nil
		}
		if p.current != nil {
			t.maintain(p, p.current)
		}
		if p.dial == nil || !t.due(p.repeat) {
			continue
		}
		if p.dial.sent++; p.dial.sent <= 4 {
			for _, place := range p.dial.places {
				t.write(p.dial.packet, place)
			}
			p.repeat = t.backOff(p)
		} else if p.current != nil {
			t.dial(p, p.dial.places)
		} else {
			p.dial, p.dialed = nil, false
			t.node.Down(p.id)
		}
	}
}

func (t *transport) backOff(p *peer) time.Time {
	next := t.in(p.pause + p.pause/8*time.Duration(random(1)[0])/256)
	p.pause = doubled(p.pause, longestPause)
	return next
}

// maintain runs the timers of the session in use.
func (t *transport) maintain(p *peer, s *linkSession) {
	if t.elapsed(p.expected, downAfter) || t.elapsed(s.began, 24*time.Hour) || s.sent >= 1<<20 {
		p.close()
		t.node.Down(p.id)
		return
	}
	age, count, patience := 21*time.Hour, uint32(917504), 20*time.Second
	if s.initiator {
		age, count, patience = 18*time.Hour, 786432, 13*time.Second
	}
	silent := t.elapsed(p.expected, patience)
	if p.dial == nil && (silent || t.elapsed(s.began, age) || s.sent >= count || s.top >= count) {
		t.dial(p, []netip.AddrPort{p.at})
	}
	if s.initiator && t.due(p.probe) {
		t.send(p, nil, true)
		if p.probe = t.in(keepAsking); s.window == 0 && p.dial == nil {
			p.probe = t.backOff(p)
		}
	} else if t.elapsed(p.owed, answerAfter) {
		t.send(p, nil, false)
	}
}
