package tom

import (
	"bytes"
	"crypto/hmac"
	"net/netip"
	"time"
)

// Types of packets.
const (
	packetInit   = 0xA1
	packetResp   = 0xA2
	packetData   = 0xA3
	packetCookie = 0xA4
	packetInit2  = 0xA5
)

// Sizes of packets and their fields, in bytes.
const (
	maxPacket        = 1280
	initSize         = 117
	linkMessage1Size = 104
	linkMessage2Size = 48
	mac1Size         = 8
)

const (
	maxPeers = 64
	// crossingSpan is how far apart two sessions can begin if both ends dialled at once.
	crossingSpan = 10 * time.Second
)

// A transport runs the Noise links of a node over packets.
type transport struct {
	clock
	self      *Identity
	node      *Node
	write     func(packet []byte, to netip.AddrPort)
	peers     []*peer
	admission admission
}

// A peer is the other end of a link, or of a handshake.
type peer struct {
	address  Address
	place    netip.AddrPort
	dialed   bool
	newestMs uint64 // the highest t_ms that we have answered

	dial        *dial
	sentTime    bool // Our last handshake had a t_ms, and got no answer.
	pause       time.Duration
	nextInit    time.Time
	unconfirmed *linkSession
	current     *linkSession
	previous    *linkSession

	nextKeepAlive time.Time
	owingSince    time.Time // The peer expects an answer.
	waitingSince  time.Time // We expect one.
}

func newTransport(self *Identity, now func() time.Time, write func([]byte, netip.AddrPort)) *transport {
	return &transport{clock: clock{now: now}, self: self, write: write, admission: newAdmission()}
}

// close keeps only what protects against replays, and against a clock that went back.
func (p *peer) close() {
	*p = peer{address: p.address, newestMs: p.newestMs, sentTime: p.sentTime}
}

// peer finds or adds a peer.
func (t *transport) peer(address Address) *peer {
	if known := find(t.peers, func(p *peer) bool { return p.address == address }); known != nil {
		return known
	}
	if len(t.peers) >= maxPeers {
		evicted := t.leastNeededPeer()
		t.peers = without(t.peers, evicted)
		t.node.Down(evicted.address)
	}
	added := &peer{address: address}
	t.peers = append(t.peers, added)
	return added
}

// leastNeededPeer spares the peers that we dialled, so that strangers cannot displace the homes.
func (t *transport) leastNeededPeer() *peer {
	if idle := find(t.peers, func(p *peer) bool { return p.current == nil && p.dial == nil }); idle != nil {
		return idle
	}
	if caller := find(t.peers, func(p *peer) bool { return !p.dialed }); caller != nil {
		return caller
	}
	return t.peers[0]
}

func (t *transport) findSession(matches func(*linkSession) bool) (*peer, *linkSession) {
	for _, p := range t.peers {
		for _, s := range []*linkSession{p.current, p.previous, p.unconfirmed} {
			if s != nil && matches(s) {
				return p, s
			}
		}
	}
	return nil, nil
}

func (t *transport) sessionWith(sid uint32) (*peer, *linkSession) {
	return t.findSession(func(s *linkSession) bool { return s.sid == sid })
}

func (t *transport) peerDialedWith(sid uint32) *peer {
	return find(t.peers, func(p *peer) bool { return p.dial != nil && p.dial.sid == sid })
}

func (t *transport) usesSid(sid uint32) bool {
	_, s := t.sessionWith(sid)
	return s != nil || t.peerDialedWith(sid) != nil
}

func linkPrologue(initiatorSid uint32, responder Address) []byte {
	return pack("ToM1-link", initiatorSid, responder[:])
}

func withMAC1(packet, receiverStatic []byte) []byte {
	key := hash("tom-mac1", receiverStatic)
	return pack(packet, mac(key, packet)[:mac1Size])
}

func (t *transport) hasValidMAC1(packet []byte) bool {
	return hmac.Equal(packet, withMAC1(packet[:len(packet)-mac1Size], t.self.xPublic))
}

func (t *transport) receive(packet []byte, from netip.AddrPort) {
	if len(packet) == 0 || len(packet) > maxPacket {
		return
	}
	switch packet[0] {
	case packetInit:
		t.onInit(packet, nil, from)
	case packetInit2:
		t.onInit2(packet, from)
	case packetResp:
		t.onResp(packet, from)
	case packetCookie:
		t.onCookie(packet, from)
	case packetData:
		t.onData(packet, from)
	}
}

// begin puts s in use, unless it crossed the present session and lost.
func (t *transport) begin(p *peer, s *linkSession) {
	s.began = t.now()
	s.lastHeard = t.now()
	p.dial = nil
	p.sentTime = false
	p.nextInit = time.Time{}
	if p.current != nil && crossed(p.current, s) && bytes.Compare(p.current.handshakeHash, s.handshakeHash) < 0 {
		p.previous = s
		return
	}
	p.previous = p.current
	p.current = s
	p.pause = firstPause
	p.nextKeepAlive = t.now()
	p.waitingSince = time.Time{}
	t.node.Up(p.address, p.place, p.dialed)
}

func crossed(older, newer *linkSession) bool {
	return older.initiator != newer.initiator && !older.confirmed() && newer.began.Sub(older.began) <= crossingSpan
}

func (t *transport) onData(packet []byte, from netip.AddrPort) {
	r := newReader(packet[1:])
	sid := r.u32()
	counter := r.u32()
	p, s := t.sessionWith(sid)
	if r.malformed || s == nil {
		return
	}
	datagram, ok := s.open(counter, r.rest)
	if !ok {
		return
	}
	s.lastHeard = t.now()
	p.place = from
	p.waitingSince = time.Time{}
	confirms := s == p.unconfirmed
	if confirms {
		p.unconfirmed = nil
		t.begin(p, s)
	}
	if s == p.current {
		p.nextKeepAlive = t.after(keepAliveAfter)
	}
	// If initiators answered an empty DATA too, the two ends would never stop.
	if !s.initiator && (confirms || len(datagram) == 0) {
		t.send(p, nil)
	} else if len(datagram) > 0 && p.owingSince.IsZero() {
		p.owingSince = t.now()
	}
	t.node.Receive(p.address, datagram)
}

func (t *transport) send(p *peer, datagram []byte) {
	if p.current == nil || p.current.sent >= maxCounter {
		return
	}
	packet := p.current.seal(datagram)
	t.write(packet, p.place)
	p.owingSince = time.Time{}
}

func (t *transport) sendExpectingAnswer(p *peer, datagram []byte) {
	t.send(p, datagram)
	if p.waitingSince.IsZero() {
		p.waitingSince = t.now()
	}
}
