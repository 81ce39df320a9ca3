package tom

import (
	"bytes"
	"crypto/ed25519"
	"time"
)

const (
	servesNobody = 0
	fieldRelays  = 4
	fieldRoutes  = 5

	signDelay       = time.Second
	signPause       = 5 * time.Minute
	firstRouteDelay = 5 * time.Second
	routePause      = 30 * time.Second
)

// A record is our signed peer record, which tells senders which homes to dial.
type record struct {
	signed    []byte // nil until the first ring relay
	fields    []byte
	unixTime  uint32
	nextSign  time.Time
	routed    bool // It was sent along the ring.
	nextRoute time.Time
}

// sendRecord gives the record to a new ring relay.
func (n *Node) sendRecord(l *link) {
	if n.record.signed == nil {
		n.signRecord()
		n.record.nextRoute = n.after(firstRouteDelay)
	}
	n.queue(l, frame(frameKeep, n.record.signed))
}

func (n *Node) publishRecord(relays []*link) {
	r := &n.record
	// Homes often change together, so a short delay saves a record.
	isOutdated := !bytes.Equal(r.fields, n.recordFields())
	if isOutdated && r.nextSign.Sub(n.now()) > signDelay {
		r.nextSign = n.after(signDelay)
	}
	if n.due(r.nextSign) {
		n.signRecord()
		for _, l := range n.homes() {
			n.queue(l, frame(frameKeep, r.signed))
		}
	}
	if !r.routed && n.due(r.nextRoute) {
		n.route(relays, frame(frameKeep, r.signed))
		r.routed = true
		r.nextRoute = n.after(routePause)
	}
}

func (n *Node) signRecord() {
	r := &n.record
	// Others ignore a record that is no newer than the one they have.
	r.unixTime++
	if now := uint32(n.now().Unix()); now > r.unixTime {
		r.unixTime = now
	}
	r.fields = n.recordFields()
	unsigned := pack(n.self.Address[:], r.unixTime, servesNobody, uint16(len(r.fields)), r.fields)
	r.signed = pack(unsigned, ed25519.Sign(n.self.signingKey, pack("tom-beat", unsigned)))
	r.nextSign = n.after(signPause)
	r.routed = false
}

func (n *Node) recordFields() []byte {
	routes := pack(fieldRoutes, 0)
	homes := filter(n.homes(), func(l *link) bool { return l.isMember() && l.place.IsValid() })
	if len(homes) == 0 {
		return routes
	}
	if len(homes) > homeCount {
		homes = homes[:homeCount]
	}
	relays := pack(len(homes))
	for _, l := range homes {
		relays = pack(relays, l.peer[:], 1, candidate(l.place))
	}
	return pack(fieldRelays, len(relays), relays, routes)
}

// isMember believes MEMBERS until the peer speaks for itself.
func (s *standing) isMember() bool {
	if s.claim == claimsNothing {
		return s.chosenAs != nil
	}
	return s.claim == claimsMember
}

// onRoute answers a FIND for our own handle. A client ignores all other requests.
func (n *Node) onRoute(l *link, r *reader) {
	routeNonce := r.u32()
	hop := r.upTo(maxRouteHops)
	r.take(handleSize)
	frameType, request := r.frame()
	if !r.done() || frameType != frameFind {
		return
	}
	findNonce := request.u32()
	handle := request.take(handleSize)
	if !request.done() || !bytes.Equal(handle, n.self.handle) || n.record.signed == nil {
		return
	}
	const recordCount = 1
	const contactCount = 0
	found := frame(frameFound, findNonce, recordCount, n.record.signed, contactCount)
	n.queueRingAnswer(l, frame(frameReply, routeNonce, hop, handle, found))
}
