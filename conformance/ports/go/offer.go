package tom

import (
	"bytes"
	"encoding/binary"
	"time"
)

const (
	maxSessions          = 512
	maxSessionsPerSender = 3
	offerPause           = time.Minute
	respPflags           = 0

	// Both lives are an hour below their limits, since a sweep comes late.
	sessionLife = 47 * time.Hour
	epochLife   = 23 * time.Hour
)

func (n *Node) sessionWith(sid uint32) *session {
	return find(n.sessions, func(s *session) bool { return s.sid == sid })
}

func (n *Node) sessionsFrom(sender Address) []*session {
	return filter(n.sessions, func(s *session) bool { return s.sender == sender })
}

// acceptOffer returns the session that a SEAL offers, or nil if it ignores the offer.
func (n *Node) acceptOffer(e envelope, opened Opened, noise handshake) *session {
	if !contains(bindingIDs(noise, initiatorDirection), binary.LittleEndian.Uint32(opened.Offer)) {
		return nil
	}
	earlier := n.sessionsFrom(opened.From)
	if same := find(earlier, func(s *session) bool { return bytes.Equal(s.offer, opened.Offer) }); same != nil {
		return same
	}
	tooSoon := len(earlier) > 0 && n.now().Sub(earlier[len(earlier)-1].began) < offerPause
	if tooSoon && !isSessionRequest(opened.Content) {
		return nil
	}
	sid, ok := n.freeSid(noise)
	if !ok {
		return nil
	}
	message := noise.writeMessage2(random(keySize), pack(respPflags, sid))
	key, _ := noise.split()
	s := &session{
		sender:  opened.From,
		sid:     sid,
		offer:   opened.Offer,
		ackRoot: mac(noise.ck, "tom-ackroot"),
		resp:    answerEnvelope(kindResp, e.expiry, e.ref, opened.Offer, message),
		began:   n.now(),
		epochs:  []*epoch{{ratchet: key}},
	}
	n.addSession(s)
	return s
}

// bindingIDs needs the handshake as it is after message 1.
func bindingIDs(noise handshake, direction int) []uint32 {
	var ids []uint32
	r := newReader(mac(noise.ck, "tom-sid", direction))
	for !r.done() {
		ids = append(ids, r.u32())
	}
	return ids
}

func (n *Node) freeSid(noise handshake) (uint32, bool) {
	for _, sid := range bindingIDs(noise, responderDirection) {
		if sid != 0 && n.sessionWith(sid) == nil {
			return sid, true
		}
	}
	return 0, false
}

func (n *Node) addSession(s *session) {
	earlier := n.sessionsFrom(s.sender)
	if len(earlier) >= maxSessionsPerSender {
		n.sessions = without(n.sessions, earlier[0])
	} else if len(n.sessions) >= maxSessions {
		n.sessions = without(n.sessions, n.sessions[0])
	}
	n.sessions = append(n.sessions, s)
}

func (n *Node) forgetOldSessions() {
	n.sessions = filter(n.sessions, func(s *session) bool { return !n.elapsed(s.began, sessionLife) })
	for _, s := range n.sessions {
		s.epochs = filter(s.epochs, func(e *epoch) bool { return !n.elapsed(e.superseded, epochLife) })
	}
}
