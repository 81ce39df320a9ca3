package tom

import (
	"bytes"
	"time"
)

const (
	maxSeals, maxRemembered, maxSessions, maxUnconfirmed = 20000, 10000, 512, 1024
	nackNoKey, nackFull                                  = 1, 3
)

// A Message is what somebody has sent. Its sender gets the proof once it is confirmed.
type Message struct {
	From Address
	ID   uint64
	Body []byte
	Hash [32]byte // Store it to recognise the message if it comes again after a restart.
}

// A receipt is what is remembered of an envelope.
type receipt struct {
	ref            uint64
	expiry         uint32
	secret         []byte
	from, via      Address
	sid            uint32 // of the session that it offered
	wanted, earned bool   // the ACK
}

type inbox struct {
	seals          map[uint64]*receipt
	sealsFrom      map[Address]int
	data           recent[uint64, receipt]
	unconfirmed    map[[32]byte][]*receipt
	confirmed      recent[[32]byte, struct{}]
	sessions       []*session // oldest first
	opening, swept time.Time
}

func newInbox() (b inbox) {
	b.seals, b.sealsFrom, b.unconfirmed = map[uint64]*receipt{}, map[Address]int{}, map[[32]byte][]*receipt{}
	b.data.size, b.confirmed.size = maxRemembered, maxRemembered
	return b
}

// sweep forgets what has had its time.
func (n *Node) sweep() {
	if !n.allow(&n.swept, 1, 30*time.Second) {
		return
	}
	for ref, r := range n.seals {
		if n.now().Unix() > int64(r.expiry)+300 {
			delete(n.seals, ref)
			if n.sealsFrom[r.from]--; n.sealsFrom[r.from] == 0 {
				delete(n.sealsFrom, r.from)
			}
		}
	}
	n.sessions = filter(n.sessions, func(s *session) bool { return !n.elapsed(s.began, 47*time.Hour) })
	for _, s := range n.sessions {
		s.epochs = filter(s.epochs, func(e *epoch) bool { return !n.elapsed(e.superseded, 23*time.Hour) })
	}
}

func (n *Node) session(sid uint32) *session {
	return append(filter(n.sessions, func(s *session) bool { return s.sid == sid }), nil)[0]
}

func answer(kind int, expiry uint32, fields ...any) []byte {
	return cat(kind, 0, 8, expiry, uint64(0), cat(fields...))
}

func (n *Node) queueEnvelope(l *link, raw []byte) {
	if l != nil && raw != nil {
		l.used = n.now()
		n.queue(l, frame(frameEnvelope, uint16(len(raw)), raw))
	}
}

func (n *Node) nack(l *link, e envelope, code int) {
	if code != nackNoKey || n.allow(&l.noKeys, 8, 8*time.Second) {
		n.queueEnvelope(l, answer(kindNack, e.expiry, e.ref, code, uint32(0)))
	}
}

func (n *Node) onEnvelope(l *link, e envelope) {
	n.sweep()
	ahead, seen := int64(e.expiry)-n.now().Unix(), n.seals[e.ref]
	if e.kind == kindData {
		seen = n.data.get(e.ref)
	}
	switch {
	case e.kind == kindAck:
		n.onAck(e.body)
	case !bytes.Equal(e.dst, n.me.handle) || ahead < -300 || ahead > 86700:
	case seen != nil:
		seen.via = l.peer
		n.queue(l, frame(frameTaken, 1, e.ref))
		if s := n.session(seen.sid); s != nil && s.from == seen.from {
			n.queueEnvelope(l, s.resp)
		}
		if seen.earned {
			n.acknowledge(seen)
		}
	case e.kind == kindData:
		n.onData(l, e)
	case !n.allow(&l.seals, 300, time.Second) || !n.allow(&n.opening, 600, time.Second):
	case e.kid != 0:
		n.nack(l, e, nackNoKey)
	default:
		n.onSeal(l, e)
	}
}

func (n *Node) onSeal(l *link, e envelope) {
	o, hs, ok := n.me.open(e)
	if !ok {
		return
	}
	r := &receipt{ref: e.ref, expiry: e.expiry, secret: o.Secret, from: o.From, via: l.peer}
	if o.Offer != nil {
		if s := n.accept(e, o, hs); s != nil {
			r.sid = s.sid
			n.queueEnvelope(l, s.resp)
		}
	}
	m, valid := parseContent(o, r)
	if len(n.seals) >= maxSeals || n.sealsFrom[o.From] >= maxSeals/4 || !n.hasRoom(m) {
		n.nack(l, e, nackFull)
		return
	}
	n.seals[e.ref] = r
	n.sealsFrom[o.From]++
	if valid {
		n.take(l, r, m)
	}
}

func (n *Node) onData(l *link, e envelope) {
	s, o, ok := n.session(e.sid), Opened{}, false
	if s != nil {
		o, ok = s.open(n.me.Address, e)
	}
	r := &receipt{ref: e.ref, expiry: e.expiry, secret: o.Secret, from: o.From, via: l.peer}
	switch m, valid := parseContent(o, r); {
	case !ok:
		n.nack(l, e, nackNoKey)
	case !e.commitsTo(n.me.Address, o.Secret):
	case !n.hasRoom(m):
		n.nack(l, e, nackFull)
	default:
		if s.spend(o.N, n.now()); valid {
			n.data.put(e.ref, r)
			n.take(l, r, m)
		}
	}
}

// parseContent returns the message, if the content is one, and notes whether it asks for an ACK.
func parseContent(o Opened, envelope *receipt) (m *Message, valid bool) {
	r, id := reader{rest: o.Content}, envelope.ref
	kind := r.u8()
	if envelope.wanted = kind&0x80 != 0; kind&0x40 != 0 {
		id = r.u64()
	}
	switch kind &= 0x3f; {
	case r.bad:
		return nil, false
	case kind == 1:
		return &Message{o.From, id, r.rest, *(*[32]byte)(hash(o.From[:], id, r.rest))}, true
	case kind == 3:
		r.candidates(8)
		return nil, r.done()
	}
	return nil, kind == 0 || kind == 2 && len(r.rest) > 0 && len(r.rest)%8 == 0
}

func (n *Node) hasRoom(m *Message) bool {
	if m == nil || n.confirmed.get(m.Hash) != nil {
		return true
	}
	envelopes := len(n.unconfirmed[m.Hash])
	return envelopes < 64 && (envelopes > 0 || len(n.unconfirmed) < maxUnconfirmed)
}

func (n *Node) take(l *link, r *receipt, m *Message) {
	n.queue(l, frame(frameTaken, 1, r.ref))
	if m == nil || n.confirmed.get(m.Hash) != nil {
		n.acknowledge(r)
	} else if n.unconfirmed[m.Hash] = append(n.unconfirmed[m.Hash], r); len(n.unconfirmed[m.Hash]) == 1 {
		n.driver.Deliver(*m)
	}
}

// Confirm reports that the application has a message safe, which releases the proof.
func (n *Node) Confirm(m Message) {
	for _, r := range n.unconfirmed[m.Hash] {
		n.confirmed.put(m.Hash, &struct{}{})
		n.acknowledge(r)
	}
	delete(n.unconfirmed, m.Hash)
}

func (n *Node) acknowledge(r *receipt) {
	if r.wanted {
		ack := answer(kindAck, r.expiry, 1, r.ref, r.secret)
		n.queueEnvelope(n.link(r.via), ack)
		if !r.earned && r.from != r.via {
			n.queueEnvelope(n.link(r.from), ack)
		}
		r.earned = true
	}
}
