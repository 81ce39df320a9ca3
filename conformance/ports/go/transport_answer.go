package tom

import (
	"bytes"
	"encoding/binary"
	"net/netip"
)

const timeMsSize = 7

// An initiation is an INIT that has authenticated.
type initiation struct {
	packet    []byte
	handshake handshake
	sid       uint32
	sender    Address
	timeMs    uint64
}

// onInit has a cookie if the INIT came inside an INIT2.
func (t *transport) onInit(packet, cookie []byte, from netip.AddrPort) {
	if len(packet) != initSize || !t.hasValidMAC1(packet) {
		return
	}
	p, earlier := t.findSession(func(s *linkSession) bool { return bytes.Equal(s.init, packet) })
	if earlier != nil {
		if earlier == p.unconfirmed {
			t.write(earlier.resp, from)
		}
		return
	}
	admitted := t.admit(packet, cookie, from)
	if !admitted {
		return
	}
	if init, ok := readInit(t.self, packet); ok {
		t.onInitiation(init, from)
	}
}

func readInit(self *Identity, packet []byte) (initiation, bool) {
	r := newReader(packet[1:])
	sid := r.u32()
	noise := newHandshake(linkPrologue(sid, self.Address), self.xPublic)
	payload := newReader(noise.readMessage1(self, r.take(linkMessage1Size)))
	signBit := payload.upTo(1)
	timeMs := binary.LittleEndian.Uint64(pack(payload.take(timeMsSize), 0))
	sender, ok := noise.initiator(self, signBit)
	init := initiation{packet: pack(packet), handshake: noise, sid: sid, sender: sender, timeMs: timeMs}
	return init, ok && payload.done()
}

func (t *transport) onInitiation(init initiation, from netip.AddrPort) {
	p := t.peer(init.sender)
	if init.timeMs != 0 && init.timeMs <= p.newestMs {
		return
	}
	if p.dial != nil && bytes.Compare(t.self.xPublic, init.handshake.initiatorStatic) > 0 {
		t.dialAlso(p.dial, from)
		return
	}
	if init.timeMs != 0 {
		p.newestMs = init.timeMs
	}
	s := init.answer(random(keySize))
	for t.usesSid(s.sid) {
		s = init.answer(random(keySize))
	}
	s.began = t.now()
	p.unconfirmed = s
	t.write(s.resp, from)
}

// dialAlso sends our INIT to where the peer's came from, which may be the only way through its NAT.
func (t *transport) dialAlso(d *dial, place netip.AddrPort) {
	if len(d.places) >= 2*maxPlaces || contains(d.places, place) {
		return
	}
	d.places = concat([]netip.AddrPort{place}, d.places)
	t.write(d.packet, place)
}

// answer works on a copy of the handshake, so it can be tried again with another key.
func (init initiation) answer(ephemeral []byte) *linkSession {
	noise := init.handshake
	message := noise.writeMessage2(ephemeral, nil)
	sid := binary.LittleEndian.Uint32(message)
	resp := withMAC1(pack(packetResp, sid, init.sid, message), noise.initiatorStatic)
	s := &linkSession{sid: sid, peerSid: init.sid, handshakeHash: noise.h, init: init.packet, resp: resp}
	s.receiveKey, s.sendKey = noise.split()
	return s
}
