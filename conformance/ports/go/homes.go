package tom

import "time"

// What a NEIGHBOUR says.
const (
	neighbourAsk  = 1
	neighbourNeed = 2
	neighbourYes  = 3
	neighbourNo   = 4
	neighbourBye  = 5
)

// The fields of LINKS.
const (
	linksMember = 1 << 0
	linksKeep   = 1 << 1
	linksResend = 1 << 2

	wholeList    uint32 = 0 // as since
	noList       uint32 = 0 // as version
	firstVersion uint32 = 1

	maxSlots = 112
	slotSize = 10
)

const (
	maxNeeds     = 4
	needPause    = 2 * time.Second
	refusalPause = 30 * time.Second
	pauseAfterNo = 10 * time.Minute
	linksPause   = 5 * time.Minute
	idleAfter    = time.Minute
)

var (
	ownLinks       = frame(frameLinks, linksKeep, wholeList, firstVersion, make([]byte, emptyLocatorSize), 0)
	ringAnswerRate = rate{tokens: 120, per: time.Minute}
)

// A claim is what a peer's latest LINKS says of it.
type claim int

const (
	claimsNothing claim = iota
	claimsMember
	claimsNoMember
)

// A standing is how far a link has come towards being a home.
type standing struct {
	claim      claim
	chosen     bool
	everChosen bool
	chosenAs   *member // nil for a stand-in
	isHome     bool
	needsSent  int
	nextNeed   time.Time
	nextLinks  time.Time
}

func (n *Node) homes() []*link {
	return filter(n.links, func(l *link) bool { return l.isHome })
}

func (n *Node) keepHomes() {
	c := n.choose()
	n.applyChoice(c)
	chosenHomes := filter(n.homes(), func(l *link) bool { return l.chosen })
	// An old home stays until the new ones are ready, so that we remain reachable.
	allReady := c.size() > 0 && len(chosenHomes) == c.size()
	for _, l := range n.links {
		switch {
		case l.isHome && !l.chosen && allReady:
			n.dismiss(l)
		case l.isHome:
			n.repeatLinks(l)
		case l.chosen:
			n.askToBeHome(l)
		case l.peer != c.nearest && n.isLeftOver(l):
			n.closeLink(l)
		}
	}
}

// isLeftOver spares our only link, which would be dialled again at once.
func (n *Node) isLeftOver(l *link) bool {
	isForRing := l.everChosen || l.isRingRelay
	return isForRing && l.dialed && len(n.links) > 1 && n.elapsed(l.lastEnvelope, idleAfter)
}

func (n *Node) applyChoice(c choice) {
	for _, m := range c.members {
		if l := n.linkTo(m.address); l != nil {
			l.chosenAs = m
		} else {
			n.dial(m)
		}
	}
	for _, l := range n.links {
		l.chosen = c.includes(l.peer)
		l.everChosen = l.everChosen || l.chosen
	}
}

func (n *Node) askToBeHome(l *link) {
	if !l.greeted || !n.due(l.nextNeed) {
		return
	}
	if !l.isRingRelay || l.needsSent >= maxNeeds {
		n.noteRefusal(l, refusalPause)
		return
	}
	n.queue(l, frame(frameNeighbour, neighbourNeed))
	l.needsSent++
	l.nextNeed = n.after(needPause)
}

func (n *Node) noteRefusal(l *link, pause time.Duration) {
	l.needsSent = 0
	n.history(l.peer).refusedUntil = n.after(pause)
}

func (n *Node) repeatLinks(l *link) {
	if n.due(l.nextLinks) {
		n.queue(l, ownLinks)
		l.nextLinks = n.after(linksPause)
	}
}

func (n *Node) dismiss(l *link) {
	n.queue(l, frame(frameNeighbour, neighbourBye))
	l.isHome = false
	l.lastEnvelope = n.now() // Envelopes may still be under way, so its idle time starts here.
}

func (n *Node) loseHome(l *link) {
	if l.isHome {
		n.restartSearch()
	}
	l.isHome = false
	l.needsSent = 0
}

// onAgreement handles a peer that takes us for its neighbour.
func (n *Node) onAgreement(l *link) {
	if l.isHome {
		return
	}
	if !l.chosen {
		n.queueRingAnswer(l, frame(frameNeighbour, neighbourBye))
		return
	}
	l.isHome = true
	l.needsSent = 0
	l.nextLinks = n.now()
	n.driver.Home(l.peer)
}

func (n *Node) onNeighbour(l *link, r *reader) {
	what := r.u8()
	if !r.done() {
		return
	}
	switch what {
	case neighbourAsk, neighbourNeed:
		answer := neighbourNo
		if l.isHome {
			answer = neighbourYes
		}
		n.queueRingAnswer(l, frame(frameNeighbour, answer))
	case neighbourYes:
		n.onAgreement(l)
	case neighbourNo:
		if l.chosen && !l.isHome {
			n.noteRefusal(l, pauseAfterNo)
		}
	case neighbourBye:
		n.loseHome(l)
	}
}

func (n *Node) onLinks(l *link, r *reader) {
	flags := r.upTo(linksMember | linksKeep | linksResend)
	r.u32() // since
	version := r.u32()
	r.locator()
	slots := r.upTo(maxSlots)
	r.take(slots * slotSize)
	if !r.done() {
		return
	}
	l.claim = claimsNoMember
	if flags&linksMember != 0 {
		l.claim = claimsMember
	}
	if l.isHome && flags&linksResend != 0 {
		n.queueRingAnswer(l, ownLinks)
	}
	if version != noList {
		n.onAgreement(l)
	}
}

func (n *Node) queueRingAnswer(l *link, answer []byte) {
	n.queueLimited(l, answer, &l.ringAnswers, ringAnswerRate)
}
