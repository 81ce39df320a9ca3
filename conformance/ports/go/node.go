package tom

import (
	"net/netip"
	"time"
)

const maxDatagram = 1207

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
	self      *Identity
	driver    Driver
	links     []*link
	outbox    []*outgoing
	inbox     inbox
	sessions  []*session // oldest first
	invited   []*member
	histories recent[Address, *history]
	search    search
	record    record
}

// A link is what the node knows of a linked peer. A new link to the same peer starts afresh.
type link struct {
	greeting
	standing
	peer         Address
	place        netip.AddrPort
	dialed       bool
	pending      []byte // the datagram being filled
	lastEnvelope time.Time

	pings, reaches, noKeys, seals, ringAnswers bucket
}

// NewNode returns a node without links.
func NewNode(self *Identity, driver Driver) *Node {
	return &Node{
		clock:     clock{now: driver.Now},
		self:      self,
		driver:    driver,
		inbox:     newInbox(),
		histories: newRecent[Address, *history](maxHistories),
		search:    newSearch(),
	}
}

// Up reports a new link, which replaces any other to that peer. It returns false if it refuses the link.
func (n *Node) Up(peer Address, place netip.AddrPort, dialed bool) bool {
	l := &link{peer: peer, place: place, dialed: dialed, lastEnvelope: n.now()}
	if old := n.linkTo(peer); old != nil {
		l.everChosen = old.everChosen
		n.unlink(old)
	}
	if peer == n.self.Address || len(n.links) >= maxPeers {
		return false
	}
	history := n.history(peer)
	// The choice may have changed during the dial. Such a link has to be closed too.
	if history.dialing && len(n.search.members) > 0 {
		l.everChosen = true
	}
	history.dialing = false
	n.links = append(n.links, l)
	n.greet(l)
	return true
}

// Down reports that the link to a peer is down, or that a dial to it has failed.
func (n *Node) Down(peer Address) {
	if l := n.linkTo(peer); l != nil {
		n.unlink(l)
	}
	n.history(peer).dialing = false
	n.avoid(peer, redialPause)
}

// Poll runs the timers and transmits. It returns when to call it next, or the zero time.
func (n *Node) Poll() time.Time {
	n.sweep()
	n.runTimers()
	// One timer can start or stop another, so only a second run knows the next one.
	n.wake = time.Time{}
	n.runTimers()
	for _, l := range n.links {
		n.flush(l)
	}
	return n.wake
}

func (n *Node) runTimers() {
	n.repeatHellos()
	n.rejoin()
	n.keepHomes()
	relays := filter(n.links, func(l *link) bool { return l.isRingRelay })
	if len(relays) == 0 {
		n.restartSearch()
	} else {
		n.askForMembers(relays)
		n.publishRecord(relays)
	}
	n.expireMessages()
	n.sendMessages()
}

func (n *Node) linkTo(peer Address) *link {
	return find(n.links, func(l *link) bool { return l.peer == peer })
}

func (n *Node) unlink(l *link) {
	n.loseHome(l)
	n.links = without(n.links, l)
}

func (n *Node) closeLink(l *link) {
	n.unlink(l)
	n.driver.Close(l.peer)
}

// queue adds a frame to the link's next datagram.
func (n *Node) queue(l *link, frame []byte) {
	if len(l.pending)+len(frame) > maxDatagram {
		n.flush(l)
	}
	l.pending = append(l.pending, frame...)
}

// queueLimited drops the frame if the bucket is empty.
func (n *Node) queueLimited(l *link, frame []byte, tokens *bucket, limit rate) {
	allowed := tokens.allow(n.now(), limit)
	if allowed {
		n.queue(l, frame)
	}
}

func (n *Node) flush(l *link) {
	if len(l.pending) > 0 {
		n.driver.Transmit(l.peer, l.pending)
		l.pending = nil
	}
}
