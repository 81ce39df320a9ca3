package tom

import (
	"crypto/hmac"
	"errors"
	"time"
)

// MaxMessage is the size of the longest message that can be sent.
const MaxMessage = 1066

const (
	maxOutbox       = 8192
	maxPerRecipient = maxOutbox / 4
	maxSecrets      = 512 // of one message
	maxUnderWay     = 12  // to one recipient
	attemptsPerSeal = 16
	directAttempts  = 2
	lifetime        = 90 * time.Minute // of a message without a deadline
	shortestLife    = time.Second
	longestLife     = maxLifetime - clockSkew
	lateProofSpan   = 24 * time.Hour
	firstWait       = 800 * time.Millisecond
	longestWait     = 12 * time.Minute
	earlyRetryGap   = time.Second
)

// Errors of sending.
var (
	ErrRecipient = errors.New("tom: the recipient is invalid, or the sender itself")
	ErrTooLong   = errors.New("tom: the message is too long")
	ErrBusy      = errors.New("tom: too many messages await their proof")
	ErrExpired   = errors.New("tom: no proof has come; the message may still have arrived")
)

// An outgoing is a message that awaits its proof.
type outgoing struct {
	id      uint64
	to      Address
	body    []byte
	expiry  time.Time
	expired bool

	envelope []byte
	secrets  map[uint64][]byte // by ref
	refs     []uint64          // the keys of secrets, oldest first
	attempt  int
	turn     int // counts through the links
	lastLink *link
	lastSent time.Time
	wait     time.Duration
}

// Send queues a message, and returns the id under which the driver learns its fate.
func (n *Node) Send(to Address, body []byte) (uint64, error) {
	return n.sendFor(lifetime, to, body)
}

// sendFor queues a message that expires after life, or as near to that as the protocol allows.
func (n *Node) sendFor(life time.Duration, to Address, body []byte) (uint64, error) {
	if to == n.self.Address || !to.Valid() {
		return 0, ErrRecipient
	}
	if len(body) > MaxMessage {
		return 0, ErrTooLong
	}
	if len(n.outbox) >= maxOutbox {
		// A new message is worth more than the chance of a late proof.
		n.outbox = filter(n.outbox, func(m *outgoing) bool { return !m.expired })
	}
	waiting := filter(n.outbox, func(m *outgoing) bool { return m.to == to && !m.expired })
	if len(n.outbox) >= maxOutbox || len(waiting) >= maxPerRecipient {
		return 0, ErrBusy
	}
	life = clamp(life, shortestLife, longestLife)
	m := &outgoing{to: to, body: pack(body), expiry: n.after(life), secrets: map[uint64][]byte{}}
	n.seal(m, pack(contentBytes|contentWantsAck, body))
	m.id = refOf(m.envelope)
	n.outbox = append(n.outbox, m)
	return m.id, nil
}

// cancel forgets a message. It reports whether a copy has left, which nothing can call back.
func (n *Node) cancel(id uint64) (hasLeft bool) {
	cancelled := find(n.outbox, func(m *outgoing) bool { return m.id == id })
	n.outbox = without(n.outbox, cancelled)
	return cancelled == nil || cancelled.lastLink != nil
}

// seal gives m a new envelope.
func (n *Node) seal(m *outgoing, content []byte) {
	payload := pack(n.self.Address.signBit(), content)
	raw, secret := writeSeal(n.self, m.to, uint32(m.expiry.Unix()), payload)
	m.envelope = raw
	m.secrets[refOf(raw)] = secret
	m.attempt = 0
	// A link that keeps changing causes a copy every second, and so a new secret every 16.
	m.refs = append(m.refs, refOf(raw))
	if len(m.refs) > maxSecrets {
		delete(m.secrets, m.refs[0])
		m.refs = m.refs[1:]
	}
}

func (n *Node) expireMessages() {
	n.outbox = filter(n.outbox, func(m *outgoing) bool {
		return !m.expired || !n.elapsed(m.expiry, clockSkew+lateProofSpan)
	})
	for _, m := range n.outbox {
		if !m.expired && n.elapsed(m.expiry, clockSkew) {
			m.expired = true
			m.body = nil
			m.envelope = nil
			n.driver.Settle(m.id, false)
		}
	}
}

func (n *Node) sendMessages() {
	underWay := map[Address]int{}
	for _, m := range n.outbox {
		if m.expired || n.due(m.expiry) || underWay[m.to] >= maxUnderWay {
			continue
		}
		underWay[m.to]++
		if n.needsCopy(m) {
			n.sendCopy(m)
		}
	}
}

func (n *Node) needsCopy(m *outgoing) bool {
	if m.lastLink == nil || n.elapsed(m.lastSent, m.wait) {
		return true
	}
	linkIsGone := !contains(n.links, m.lastLink)
	return linkIsGone && n.elapsed(m.lastSent, earlyRetryGap)
}

func (n *Node) sendCopy(m *outgoing) {
	l := n.nextLink(m)
	if l == nil {
		return
	}
	// Relays forward each attempt only once, so further copies need another ref.
	if m.attempt == attemptsPerSeal {
		n.seal(m, pack(contentBytes|contentWantsAck|contentHasOrig, m.id, m.body))
	}
	m.envelope[pathOffset] = byte(pathRadix*m.attempt + maxHops)
	n.queueEnvelope(l, m.envelope)
	if m.lastLink == nil {
		m.wait = firstWait
	} else {
		m.wait = doubled(m.wait, longestWait)
	}
	m.attempt++
	m.lastLink = l
	m.lastSent = n.now()
}

// nextLink returns the link whose turn it is, or nil if m has to wait for one.
func (n *Node) nextLink(m *outgoing) *link {
	direct := n.linkTo(m.to)
	if direct != nil && m.attempt%attemptsPerSeal < directAttempts {
		return direct
	}
	others := filter(n.links, func(l *link) bool { return !l.isHome && (l.isRelay || l == direct) })
	links := concat(n.homes(), others)
	if len(links) == 0 {
		return nil
	}
	// If the links have changed, the turn can fall on the one that has just failed.
	if len(links) > 1 && links[m.turn%len(links)] == m.lastLink {
		m.turn++
	}
	next := links[m.turn%len(links)]
	m.turn++
	return next
}

// onAck is the only place where a message becomes delivered.
func (n *Node) onAck(proofs []byte) {
	if marksRecall(proofs) {
		return
	}
	r := newReader(proofs)
	for len(r.rest) > 0 {
		ref := r.u64()
		secret := r.take(secretSize)
		proven := find(n.outbox, func(m *outgoing) bool { return hmac.Equal(m.secrets[ref], secret) })
		if proven != nil {
			n.outbox = without(n.outbox, proven)
			n.driver.Settle(proven.id, true)
		}
	}
}

// marksRecall reports whether an ACK withdraws mail instead of proving it.
func marksRecall(proofs []byte) bool {
	r := newReader(proofs)
	firstRef := r.u64()
	r.take(secretSize)
	secondRef := r.u64()
	r.take(secretSize)
	return r.done() && firstRef == ^secondRef
}
