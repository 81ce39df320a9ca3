package tom

import "time"

const (
	linkVersion = 1

	profileLeaf  = 1
	profileRelay = 2
	profileFull  = 3

	timeAbsent  = 0
	timePresent = 1

	featureOpen  = 1 << 0
	featureRing  = 1 << 3
	ringFeatures = featureOpen | featureRing
)

const (
	helloPause        = 2 * time.Second
	longestHelloPause = time.Hour
	helloDoublingFrom = 8
	otherVersionPause = time.Minute
)

var ownHello = frame(frameHello, linkVersion, profileLeaf, varint(maxFrame), timeAbsent, varint(ringFeatures))

// A greeting is the state of a link's HELLOs, and what the peer's latest one says.
type greeting struct {
	greeted      bool
	features     uint64
	isRelay      bool
	isRingRelay  bool
	nextHello    time.Time
	helloAnswers int
	answerPause  time.Duration
}

func (n *Node) greet(l *link) {
	n.queue(l, ownHello)
	l.nextHello = n.after(helloPause)
}

func (n *Node) repeatHellos() {
	for _, l := range n.links {
		if !l.greeted && n.due(l.nextHello) {
			n.greet(l)
		}
	}
}

func (n *Node) onHello(l *link, r *reader) {
	version := r.u8()
	if version != linkVersion && !r.malformed {
		n.closeLink(l)
		n.avoid(l.peer, otherVersionPause) // An early dial would meet the same version.
		return
	}
	profile := r.u8()
	r.varint() // Every max_frame allows the frames of a client.
	hasTime := r.upTo(timePresent) == timePresent
	if hasTime {
		r.varint()
	}
	features := r.varint()
	if !r.done() {
		return
	}
	if l.greeted {
		n.answerHello(l)
	} else {
		l.greeted = true
		l.nextHello = n.now()
		l.answerPause = helloPause
	}
	wasRingRelay := l.isRingRelay
	l.features = features
	l.isRelay = profile == profileRelay || profile == profileFull
	l.isRingRelay = l.isRelay && features&ringFeatures == ringFeatures
	if l.isRingRelay && !wasRingRelay {
		n.sendRecord(l)
	}
}

// answerHello needs a growing pause: an answer looks like a repeat, so two distant nodes would never stop.
func (n *Node) answerHello(l *link) {
	if !n.due(l.nextHello) {
		return
	}
	n.queue(l, ownHello)
	l.helloAnswers++
	if l.helloAnswers >= helloDoublingFrom {
		l.answerPause = doubled(l.answerPause, longestHelloPause)
	}
	l.nextHello = n.after(l.answerPause)
}
