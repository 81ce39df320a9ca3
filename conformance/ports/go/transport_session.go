package tom

import "time"

const (
	maxCounter     = 1 << 20
	countersPerKey = 1 << 16
	replayWindow   = 64
)

// A linkSession holds the keys and counters that one handshake made.
type linkSession struct {
	sid, peerSid        uint32
	initiator           bool
	handshakeHash       []byte
	init, resp          []byte // kept by the responder, for when the INIT is repeated
	sendKey, receiveKey ratchet
	sent                uint32
	highest             uint32
	accepted            uint64 // Bit i is set if the counter highest - i was accepted.
	began, lastHeard    time.Time
}

func (s *linkSession) confirmed() bool { return s.accepted != 0 }

func (s *linkSession) seal(datagram []byte) []byte {
	counter := s.sent
	s.sent++
	s.sendKey = s.sendKey.advancedTo(counter / countersPerKey)
	header := pack(packetData, s.peerSid, counter)
	return pack(header, encrypt(s.sendKey.key, uint64(counter), header, datagram))
}

// open changes the session only if the packet is new and authentic.
func (s *linkSession) open(counter uint32, sealed []byte) ([]byte, bool) {
	if !s.expects(counter) {
		return nil, false
	}
	key := s.receiveKey.advancedTo(counter / countersPerKey).key
	header := pack(packetData, s.sid, counter)
	datagram, ok := decrypt(key, uint64(counter), header, sealed)
	if ok {
		s.accept(counter)
	}
	return datagram, ok
}

func (s *linkSession) expects(counter uint32) bool {
	if counter > s.highest {
		// A forged counter far ahead would cost many REKEYs.
		return counter < maxCounter && counter/countersPerKey <= s.highest/countersPerKey+1
	}
	behind := s.highest - counter
	return behind < replayWindow && s.accepted&(1<<behind) == 0
}

func (s *linkSession) accept(counter uint32) {
	if counter > s.highest {
		s.accepted <<= counter - s.highest
		s.highest = counter
	}
	s.accepted |= 1 << (s.highest - counter)
	if s.highest >= replayWindow {
		oldestExpected := s.highest - replayWindow + 1
		s.receiveKey = s.receiveKey.advancedTo(oldestExpected / countersPerKey)
	}
}
