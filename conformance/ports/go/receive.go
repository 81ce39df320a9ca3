package tom

import (
	"bytes"
	"time"
)

// Codes of NACKs.
const (
	nackNoKey = 1
	nackFull  = 3
)

var (
	noKeyRate    = rate{tokens: 8, per: 8 * time.Second}
	linkSealRate = rate{tokens: 300, per: time.Second}
	nodeSealRate = rate{tokens: 600, per: time.Second}
)

func (n *Node) onEnvelope(l *link, e envelope) {
	n.sweep()
	if e.kind == kindAck {
		n.onAck(e.body)
		return
	}
	life := secondsUntil(e.expiry, n.now())
	if !bytes.Equal(e.dst, n.self.handle) || life < -clockSkew || life > maxLifetime+clockSkew {
		return
	}
	switch earlier := n.inbox.receiptFor(e); {
	case earlier != nil:
		n.onCopy(l, earlier)
	case e.kind == kindSeal:
		n.onSeal(l, e)
	default:
		n.onData(l, e)
	}
}

// onCopy repeats the answers, since a copy suggests that they were lost.
func (n *Node) onCopy(l *link, r *receipt) {
	r.neighbour = l.peer
	n.queueTaken(l, r.ref)
	if s := n.sessionWith(r.offeredSession); s != nil && s.sender == r.sender {
		n.queueResp(l, s)
	}
	if r.acknowledged {
		n.acknowledge(r)
	}
}

func (n *Node) onSeal(l *link, e envelope) {
	allowed := l.seals.allow(n.now(), linkSealRate) && n.inbox.decryptions.allow(n.now(), nodeSealRate)
	if !allowed {
		return
	}
	if e.kid != identityKid {
		n.queueNoKey(l, e)
		return
	}
	opened, noise, ok := openSeal(n.self, e)
	if !ok {
		return
	}
	c := parseContent(opened, e.ref)
	r := newReceipt(l, e, opened, c)
	// The offer comes before the check for room, since a session needs none of that room.
	if opened.Offer != nil {
		s := n.acceptOffer(e, opened, noise)
		if s != nil {
			r.offeredSession = s.sid
			n.queueResp(l, s)
		}
	}
	if !n.inbox.hasRoomForSeal(opened.From) || !n.inbox.hasRoomFor(c.message) {
		n.queueEnvelope(l, nack(e, nackFull))
		return
	}
	n.inbox.rememberSeal(r)
	if c.usable {
		n.take(l, r, c.message)
	}
}

func (n *Node) onData(l *link, e envelope) {
	s := n.sessionWith(e.sid)
	if s == nil {
		n.queueNoKey(l, e)
		return
	}
	opened, ok := s.open(n.self.Address, e)
	if !ok {
		n.queueNoKey(l, e)
		return
	}
	if !e.commitsTo(n.self.Address, opened.Secret) {
		return
	}
	c := parseContent(opened, e.ref)
	if !n.inbox.hasRoomFor(c.message) {
		n.queueEnvelope(l, nack(e, nackFull))
		return
	}
	s.spend(opened.Counter, n.now())
	if c.usable {
		r := newReceipt(l, e, opened, c)
		n.inbox.data.put(e.ref, r)
		n.take(l, r, c.message)
	}
}

// take handles a usable content. Its message may be nil.
func (n *Node) take(l *link, r *receipt, m *Message) {
	n.queueTaken(l, r.ref)
	if !n.inbox.needsConfirmation(m) {
		n.acknowledge(r)
		return
	}
	isNew := len(n.inbox.unconfirmed[m.Hash]) == 0
	n.inbox.unconfirmed[m.Hash] = append(n.inbox.unconfirmed[m.Hash], r)
	if isNew {
		n.inbox.unconfirmedCounts[m.From]++
		n.driver.Deliver(*m)
	}
}

// Confirm reports that the application has a message safe, which releases the proof.
// An unconfirmed message is forgotten five minutes after it expires. Confirming it then sends nothing.
func (n *Node) Confirm(m Message) {
	receipts, ok := n.inbox.unconfirmed[m.Hash]
	if !ok {
		return
	}
	n.inbox.forgetUnconfirmed(m.Hash)
	n.inbox.confirmed.put(m.Hash, true)
	for _, r := range receipts {
		n.acknowledge(r)
	}
}

func (n *Node) acknowledge(r *receipt) {
	if !r.wantsAck {
		return
	}
	ack := answerEnvelope(kindAck, r.expiry, 1, r.ref, r.secret)
	// Relays learn their routes from the ACK, so it goes back the way that its envelope came.
	back := n.linkTo(r.neighbour)
	if back != nil {
		n.queueEnvelope(back, ack)
	}
	direct := n.linkTo(r.sender)
	if direct != nil && direct != back && !r.acknowledged {
		n.queueEnvelope(direct, ack)
	}
	r.acknowledged = true
}

func (n *Node) queueTaken(l *link, ref uint64) { n.queue(l, frame(frameTaken, 1, ref)) }

func (n *Node) queueResp(l *link, s *session) {
	if s.resp != nil {
		n.queueEnvelope(l, s.resp)
	}
}

func (n *Node) queueNoKey(l *link, e envelope) {
	allowed := l.noKeys.allow(n.now(), noKeyRate)
	if allowed {
		n.queueEnvelope(l, nack(e, nackNoKey))
	}
}

func nack(e envelope, code int) []byte {
	return answerEnvelope(kindNack, e.expiry, e.ref, code, uint32(0))
}
