package tom

import (
	"encoding/binary"
	"net/netip"
	"time"
)

const (
	initsPerDial = 4
	maxPlaces    = 16
	firstPause   = 600 * time.Millisecond
	longestPause = 24 * time.Second
	// A dial that starts within redialSpan of a failed one goes on doubling its pause.
	redialSpan = 5 * time.Second
)

// A dial is a handshake of our own.
type dial struct {
	handshake handshake
	sid       uint32
	init      []byte
	packet    []byte // the INIT, or the INIT2 that has replaced it
	places    []netip.AddrPort
	sent      int
	cookies   int
}

// connect dials a peer that the node asks for.
func (t *transport) connect(address Address, places []netip.AddrPort) {
	p := t.peer(address)
	p.dialed = true
	t.dial(p, places)
}

func (t *transport) dial(p *peer, places []netip.AddrPort) {
	sid := random32()
	for t.usesSid(sid) {
		sid = random32()
	}
	// If our clock went back, an INIT with a time looks like a replay. So every second one has none.
	var timeMs uint64
	p.sentTime = !p.sentTime
	if p.sentTime {
		timeMs = uint64(t.now().UnixMilli())
	}
	p.dial = newDial(t.self, p.address, sid, timeMs, random(keySize))
	p.dial.places = places
	if t.now().Sub(p.nextInit) > redialSpan {
		p.pause = firstPause
	}
	p.nextInit = t.now()
}

func newDial(self *Identity, to Address, sid uint32, timeMs uint64, ephemeral []byte) *dial {
	static := to.X25519()
	noise := newHandshake(linkPrologue(sid, to), static)
	payload := pack(self.Address.signBit(), pack(timeMs)[:timeMsSize])
	message := noise.writeMessage1(self, static, ephemeral, payload)
	init := withMAC1(pack(packetInit, sid, message), static)
	return &dial{handshake: noise, sid: sid, init: init, packet: init}
}

// continueDial runs when the pause after an INIT has ended.
func (t *transport) continueDial(p *peer) {
	switch {
	case p.dial.sent < initsPerDial:
		for _, place := range p.dial.places {
			t.write(p.dial.packet, place)
		}
		p.dial.sent++
		p.nextInit = t.backOff(p)
	case p.current != nil:
		t.dial(p, p.dial.places)
	default:
		p.dial = nil
		p.dialed = false
		t.node.Down(p.address)
	}
}

// backOff returns the end of the peer's pause, and doubles the next one.
func (t *transport) backOff(p *peer) time.Time {
	jitter := time.Duration(random32()) % (p.pause / 8)
	end := t.after(p.pause + jitter)
	p.pause = doubled(p.pause, longestPause)
	return end
}

func (t *transport) onResp(packet []byte, from netip.AddrPort) {
	r := newReader(packet[1:])
	peerSid := r.u32()
	sid := r.u32()
	message := r.take(linkMessage2Size)
	r.take(mac1Size)
	if !r.done() || !t.hasValidMAC1(packet) || peerSid != binary.LittleEndian.Uint32(message) {
		return
	}
	p := t.peerDialedWith(sid)
	if p == nil {
		return
	}
	noise := p.dial.handshake // A forged RESP spoils only this copy.
	noise.readMessage2(t.self, message)
	if noise.failed {
		return
	}
	s := &linkSession{sid: sid, peerSid: peerSid, initiator: true, handshakeHash: noise.h}
	s.sendKey, s.receiveKey = noise.split()
	p.place = from
	t.begin(p, s)
}
