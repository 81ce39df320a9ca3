package tom

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"time"
)

const (
	frameHello, frameEnvelope, frameTaken, frameReach, frameReached, framePing = 1, 2, 3, 5, 6, 8
	frameNeighbour, frameKeep, frameLinks, frameRoute, frameReply              = 11, 16, 24, 25, 26
	frameFind, frameFound, frameNear, frameMembers                             = 14, 15, 27, 28
)

var hello = frame(frameHello, 1, 1, 0xe7, 0x09, 0, 9)

// A Driver does the I/O of a Node. Its functions must not call the Node,
// except that Dial may report the link that it evicts as Down.
type Driver struct {
	Now      func() time.Time
	Transmit func(peer Address, datagram []byte)
	Dial     func(peer Address, places []netip.AddrPort) // Up or Down has to follow.
	Close    func(peer Address)
	Deliver  func(Message)
	Settle   func(id uint64, delivered bool) // A late proof may follow an expiry.
	Home     func(peer Address)
}

// A Node is the protocol above the links, as a state machine without I/O.
// Call Poll after each input. It is not safe for concurrent use.
type Node struct {
	clock
	inbox
	ring
	me     *Identity
	driver Driver
	links  []*link
	outbox []*outgoing
}

type link struct {
	peer                                  Address
	at                                    netip.AddrPort
	dialed, greeted, relay, ring, ringBit bool
	out                                   []byte // the datagram being filled
	hellos, needs                         int
	helloAt, needAt, linksAt, used        time.Time
	pings, reaches, noKeys, seals, upkeep time.Time // token buckets
	home, chosen, wanted                  bool      // wanted: chosen now or earlier
	member, outsider                      bool      // what its latest LINKS says
	chosenAs                              *member
}

// NewNode returns a node without links.
func NewNode(me *Identity, driver Driver) *Node {
	return &Node{clock: clock{now: driver.Now}, inbox: newInbox(), ring: newRing(), me: me, driver: driver}
}

func (n *Node) link(peer Address) *link {
	for _, l := range n.links {
		if l.peer == peer {
			return l
		}
	}
	return nil
}

// Up reports a new link, which replaces any other to that peer. It is false if refused.
func (n *Node) Up(peer Address, at netip.AddrPort, dialed bool) bool {
	l, old := &link{peer: peer, at: at, dialed: dialed, used: n.now()}, n.link(peer)
	if old != nil {
		l.wanted = old.wanted
		n.unlink(old)
	}
	if peer == n.me.Address || len(n.links) >= maxPeers {
		return false
	}
	l.wanted = l.wanted || n.history(peer).dialing && len(n.members) > 0
	n.links, n.history(peer).dialing = append(n.links, l), false
	l.out, l.helloAt = cat(hello), n.in(2*time.Second)
	return true
}

// Down reports that the link to a peer is down, or that a dial to it has failed.
func (n *Node) Down(peer Address) {
	if l := n.link(peer); l != nil {
		n.unlink(l)
	}
	h := n.history(peer)
	h.dialing, h.lost = false, n.now()
}

func (n *Node) unlink(l *link) {
	n.setHome(l, false)
	n.links = filter(n.links, func(other *link) bool { return other != l })
}

// queue adds a frame to the next datagram of l, which may be nil.
func (n *Node) queue(l *link, frame []byte) {
	if l != nil {
		if len(l.out)+len(frame) > 1207 {
			n.flush(l)
		}
		l.out = append(l.out, frame...)
	}
}

func (n *Node) flush(l *link) {
	if len(l.out) > 0 {
		n.driver.Transmit(l.peer, l.out)
		l.out = nil
	}
}

// Poll runs the timers and transmits. It returns when to call it next, or the zero time.
func (n *Node) Poll() time.Time {
	n.sweep()
	for pass := 0; pass < 2; pass++ { // The second pass sees the timers that the first has set.
		n.wake = time.Time{}
		for _, l := range n.links {
			if !l.greeted && n.due(l.helloAt) {
				n.queue(l, hello)
				l.helloAt = n.in(2 * time.Second)
			}
		}
		n.pollRing()
		n.pollOutbox()
	}
	for _, l := range n.links {
		n.flush(l)
	}
	return n.wake
}

// Receive handles a datagram from a linked peer.
func (n *Node) Receive(peer Address, datagram []byte) {
	frames := reader{rest: datagram}
	for len(frames.rest) > 0 && datagram[0] != 0 {
		l := n.link(peer)
		if kind, r := frames.frame(); l != nil && !frames.bad && 3+len(r.rest) <= 1255 {
			n.onFrame(l, kind, r)
		}
	}
}

func (n *Node) onFrame(l *link, kind int, r *reader) {
	switch kind {
	case frameHello:
		n.onHello(l, r)
	case framePing:
		nonce, reply, limit := r.varint(), r.u8(), time.Duration(8)
		if l.ringBit {
			limit = 60
		}
		if r.done() && reply == 0 && n.allow(&l.pings, limit, time.Minute) {
			n.queue(l, frame(framePing, nonce, 1))
		}
	case frameReach:
		handle, nonce, ttl, distance := r.take(8), r.varint(), r.u8(), 255
		if bytes.Equal(handle, n.me.handle) {
			distance = 0
		}
		if r.done() && ttl <= 2 && n.allow(&l.reaches, 8, time.Minute) {
			n.queue(l, frame(frameReached, handle, nonce, distance))
		}
	case frameEnvelope:
		raw := r.take(r.u16())
		for last := -1; len(r.rest) > 0; {
			tag, size := r.u8(), len(r.take(r.u8()))
			r.need(tag > last && (tag != 1 || size%6 == 0 && size >= 6 && size <= 48) && (tag != 2 || size == 8))
			last = tag
		}
		if e, ok := parseEnvelope(raw); ok && r.done() {
			l.used = n.now()
			n.onEnvelope(l, e)
		}
	default:
		n.onRingFrame(l, kind, r)
	}
}

func (n *Node) onHello(l *link, r *reader) {
	if version := r.u8(); version != 1 && !r.bad {
		n.unlink(l)
		n.history(l.peer).lost = n.in(time.Minute) // An early redial would meet the same version.
		n.driver.Close(l.peer)
		return
	}
	profile, _, timed := r.u8(), r.varint(), r.u8()
	if timed == 1 {
		r.varint()
	}
	features, _ := binary.Uvarint(r.varint())
	switch {
	case !r.done() || timed > 1:
		return
	case !l.greeted:
		l.greeted, l.helloAt = true, n.now()
	case n.due(l.helloAt):
		n.queue(l, hello)
		if l.hellos++; l.hellos < 8 {
			l.helloAt = n.in(2 * time.Second)
		} else {
			l.helloAt = n.in(4 * time.Second << (l.hellos - 8))
		}
	}
	wasRing := l.ring
	l.relay = profile == 2 || profile == 3
	l.ringBit = features&8 != 0
	l.ring = l.relay && features&9 == 9
	if l.ring && !wasRing {
		if n.record == nil {
			n.sign()
		}
		n.queue(l, frame(frameKeep, n.record))
	}
}
