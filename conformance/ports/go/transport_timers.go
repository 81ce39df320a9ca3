package tom

import (
	"net/netip"
	"time"
)

const (
	answerAfter     = 3 * time.Second
	keepAliveAfter  = 17 * time.Second
	keepAlivePause  = 6 * time.Second
	downAfter       = 42 * time.Second
	previousLife    = 25 * time.Second
	unconfirmedLife = time.Minute
	linkSessionLife = 24 * time.Hour
)

// A renewal says when a session needs a new handshake.
type renewal struct {
	silence time.Duration
	age     time.Duration
	counter uint32
}

// The responder waits longer, so that the two ends rarely dial at once.
var (
	initiatorRenewal = renewal{silence: 13 * time.Second, age: 18 * time.Hour, counter: maxCounter * 3 / 4}
	responderRenewal = renewal{silence: 20 * time.Second, age: 21 * time.Hour, counter: maxCounter * 7 / 8}
)

func (t *transport) poll() {
	t.rotateCookieSecret()
	for _, p := range t.peers {
		t.endSessions(p)
		if p.current != nil && p.dial == nil && t.needsRenewal(p) {
			t.dial(p, []netip.AddrPort{p.place})
		}
		if p.current != nil {
			t.keepAlive(p)
		}
		if p.dial != nil && t.due(p.nextInit) {
			t.continueDial(p)
		}
	}
}

func (t *transport) endSessions(p *peer) {
	if p.unconfirmed != nil && t.elapsed(p.unconfirmed.began, unconfirmedLife) {
		p.unconfirmed = nil
	}
	if p.previous != nil && t.elapsed(p.previous.lastHeard, previousLife) {
		p.previous = nil
	}
	if p.current == nil {
		return
	}
	usedUp := t.elapsed(p.current.began, linkSessionLife) || p.current.sent >= maxCounter
	if usedUp || t.elapsed(p.waitingSince, downAfter) {
		p.close()
		t.node.Down(p.address)
	}
}

func (t *transport) needsRenewal(p *peer) bool {
	s := p.current
	limit := responderRenewal
	if s.initiator {
		limit = initiatorRenewal
	}
	worn := t.elapsed(s.began, limit.age) || s.sent >= limit.counter || s.highest >= limit.counter
	return worn || t.elapsed(p.waitingSince, limit.silence)
}

// keepAlive sends the empty DATA that confirms a session, keeps it alive, or answers the peer.
func (t *transport) keepAlive(p *peer) {
	if p.current.initiator && t.due(p.nextKeepAlive) {
		t.sendExpectingAnswer(p, nil)
		// While a dial is under way, the doubling pause belongs to it.
		if p.current.confirmed() || p.dial != nil {
			p.nextKeepAlive = t.after(keepAlivePause)
		} else {
			p.nextKeepAlive = t.backOff(p)
		}
	}
	if t.elapsed(p.owingSince, answerAfter) {
		t.send(p, nil)
	}
}
