package tom

import "time"

const (
	maxRouteHops       = 16
	maxMembers         = 8
	maxQuestions       = 16
	replyWait          = 5 * time.Second
	firstSearchPause   = time.Second
	longestSearchPause = time.Minute
)

// A search asks the ring for the members around our handle.
type search struct {
	members   []*member // of the latest MEMBERS that had any
	questions recent[uint32, *question]
	turn      int // counts through the ring relays
	pause     time.Duration
	next      time.Time
}

// A question is a NEAR that we have sent.
type question struct {
	link     *link
	deadline time.Time
	answered bool
}

func newSearch() search {
	return search{questions: newRecent[uint32, *question](maxQuestions), pause: firstSearchPause}
}

func (n *Node) restartSearch() {
	n.search.pause = firstSearchPause
	n.search.next = n.now()
}

// route sends a request to the member nearest to our handle, over the ring relay whose turn it is.
func (n *Node) route(relays []*link, request []byte) (over *link, nonce uint32) {
	over = relays[n.search.turn%len(relays)]
	nonce = random32()
	n.queue(over, frame(frameRoute, nonce, maxRouteHops, n.self.handle, request))
	return over, nonce
}

func (n *Node) askForMembers(relays []*link) {
	s := &n.search
	if !n.due(s.next) {
		return
	}
	l, nonce := n.route(relays, frame(frameNear))
	s.questions.put(nonce, &question{link: l, deadline: n.now().Add(replyWait)})
	s.turn++
	s.next = n.after(s.pause)
	s.pause = doubled(s.pause, longestSearchPause)
}

func (n *Node) onReply(l *link, r *reader) {
	q := n.search.questions.get(r.u32())
	r.upTo(maxRouteHops)
	r.take(handleSize)
	frameType, body := r.frame()
	isExpected := q != nil && q.link == l && !q.answered && !n.now().After(q.deadline)
	if !r.done() || frameType != frameMembers || !isExpected {
		return
	}
	members := n.readMembers(l, body)
	if !body.done() {
		return
	}
	q.answered = true
	if len(members) > 0 {
		n.search.members = members
	}
}

// readMembers leaves out the entries that we cannot use.
func (n *Node) readMembers(from *link, r *reader) []*member {
	var members []*member
	count := r.upTo(maxMembers)
	for i := 0; i < count && !r.malformed; i++ {
		address := toAddress(r.take(keySize))
		places := r.locator()
		_, hasPublicPlace := positionPlace(places)
		// A node on the internet must not make us dial into our own network.
		isPlausible := hasPublicPlace || !isPublic(from.place)
		if isPlausible && address.Valid() && address != n.self.Address {
			members = append(members, n.locate(address, places))
		}
	}
	return members
}
