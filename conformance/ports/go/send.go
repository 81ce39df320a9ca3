package tom

import (
	"crypto/hmac"
	"errors"
	"time"
)

// MaxMessage is the size of the longest message that can be sent.
const MaxMessage = 1066

const (
	maxOutbox, maxUnderWay = 2048, 12
	firstWait, longestWait = 800 * time.Millisecond, 12 * time.Minute
	lifetime, grace        = 90 * time.Minute, 300 * time.Second
)

// Errors of sending.
var (
	ErrRecipient = errors.New("tom: the recipient is invalid, or the sender itself")
	ErrTooLong   = errors.New("tom: the message is too long")
	ErrBusy      = errors.New("tom: too many messages await their proof")
	ErrExpired   = errors.New("tom: no proof came in time; the message may still have arrived")
)

type outgoing struct {
	id             uint64
	to             Address
	body, envelope []byte
	secrets        map[uint64][]byte // by ref; at most one more every 16 s until the expiry
	expiry         time.Time
	expired        bool
	attempt, turn  int
	link           *link // that of the last copy
	sent           time.Time
	wait           time.Duration
}

// Send queues a message, and returns the id under which the driver learns its fate.
func (n *Node) Send(to Address, body []byte) (uint64, error) {
	if to == n.me.Address || !to.Valid() {
		return 0, ErrRecipient
	} else if len(body) > MaxMessage {
		return 0, ErrTooLong
	}
	if len(n.outbox) >= maxOutbox {
		if n.outbox = filter(n.outbox, func(m *outgoing) bool { return !m.expired }); len(n.outbox) >= maxOutbox {
			return 0, ErrBusy
		}
	}
	m := &outgoing{to: to, body: cat(body), secrets: map[uint64][]byte{}, expiry: n.in(lifetime), wait: firstWait / 2}
	m.id, n.outbox = n.seal(m, cat(0x81, body)), append(n.outbox, m)
	return m.id, nil
}

// seal gives m a new envelope, and returns its ref.
func (n *Node) seal(m *outgoing, content []byte) uint64 {
	expiry, x, handle := uint32(m.expiry.Unix()), m.to.X25519(), m.to.Handle()
	prologue := cat("ToM1-seal", kindSeal, 0x22, expiry, 0, m.to[:])
	hs, payload := newHandshake(prologue, x), cat(int(n.me.Address[31]>>7), content)
	message := hs.write1(n.me, x, mac(random(32), prologue, payload), payload)
	secret := mac(hs.ck, "tom-ack")[:16]
	m.envelope = cat(kindSeal, 0x22, 8, expiry, handle, 0, commit(expiry, handle, secret), message)
	m.secrets[ref(m.envelope)], m.attempt = secret, 0
	return ref(m.envelope)
}

func (n *Node) pollOutbox() {
	n.outbox = filter(n.outbox, func(m *outgoing) bool { return !m.expired || !n.elapsed(m.expiry, grace+24*time.Hour) })
	underWay := map[Address]int{}
	for _, m := range n.outbox {
		if !m.expired && n.elapsed(m.expiry, grace) {
			m.expired, m.body, m.envelope = true, nil, nil
			n.driver.Settle(m.id, false)
		}
		if n.due(m.expiry) || underWay[m.to] >= maxUnderWay {
			continue
		}
		underWay[m.to]++
		if m.link == nil || n.elapsed(m.sent, m.wait) || n.link(m.link.peer) != m.link && n.elapsed(m.sent, time.Second) {
			n.transmit(m)
		}
	}
}

// transmit sends the next copy of m, if there is a link for it.
func (n *Node) transmit(m *outgoing) {
	l := n.link(m.to)
	if l == nil || m.attempt%16 > 1 {
		ways := filter(n.links, func(l *link) bool { return l.home })
		ways = append(ways, filter(n.links, func(l *link) bool { return !l.home && (l.relay || l.peer == m.to) })...)
		if len(ways) == 0 {
			return
		}
		if l = ways[m.turn%len(ways)]; l == m.link && len(ways) > 1 { // The links have changed.
			m.turn++
			l = ways[m.turn%len(ways)]
		}
		m.turn++
	}
	if m.attempt == 16 {
		n.seal(m, cat(0xC1, m.id, m.body))
	}
	m.envelope[2] = byte(m.attempt<<4 | 8)
	n.queueEnvelope(l, m.envelope)
	m.attempt, m.link, m.sent, m.wait = m.attempt+1, l, n.now(), doubled(m.wait, longestWait)
}

// onAck is the only place where a message becomes delivered.
func (n *Node) onAck(pairs []byte) {
	if len(pairs) == 48 && le.Uint64(pairs) == ^le.Uint64(pairs[24:]) {
		return // recalled mail
	}
	for ; len(pairs) > 0; pairs = pairs[24:] {
		for i, m := range n.outbox {
			if hmac.Equal(m.secrets[le.Uint64(pairs)], pairs[8:24]) {
				n.outbox = append(n.outbox[:i], n.outbox[i+1:]...)
				n.driver.Settle(m.id, true)
				break
			}
		}
	}
}
