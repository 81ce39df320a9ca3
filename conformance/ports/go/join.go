package tom

import (
	"net/netip"
	"strings"
	"time"
)

const (
	maxInvited   = 16
	maxHistories = 256
	redialPause  = time.Second
	// lostPause is how long a member is not chosen after its link or a dial to it has failed.
	lostPause = time.Minute
)

// A history is what is remembered of a peer from one link to the next.
type history struct {
	dialing      bool
	nextDial     time.Time
	lostUntil    time.Time
	refusedUntil time.Time
}

func (n *Node) history(peer Address) *history {
	h := n.histories.get(peer)
	if h == nil {
		h = &history{}
		n.histories.put(peer, h)
	}
	return h
}

// avoid keeps a lost peer from being chosen for a while, and from being dialled at all during pause.
func (n *Node) avoid(peer Address, pause time.Duration) {
	h := n.history(peer)
	h.nextDial = n.after(pause)
	h.lostUntil = n.after(lostPause)
}

// Join names a node to dial whenever no relay is linked. The latest 16 are kept.
func (n *Node) Join(peer Address, places []netip.AddrPort) {
	if len(places) > maxPlaces {
		places = places[:maxPlaces]
	}
	n.invited = append(n.invited, &member{address: peer, places: places})
	if len(n.invited) > maxInvited {
		n.invited = n.invited[1:]
	}
}

// Members returns an invite for each member around this node, as far as it knows them.
func (n *Node) Members() []string {
	var invites []string
	for _, m := range n.search.members {
		var places []string
		for _, place := range m.places {
			places = append(places, place.String())
		}
		if len(places) > 0 {
			invites = append(invites, inviteScheme+m.address.String()+"@"+strings.Join(places, ","))
		}
	}
	return invites
}

func (n *Node) rejoin() {
	if find(n.links, func(l *link) bool { return l.isRelay }) != nil {
		return
	}
	for _, m := range concat(n.invited, n.search.members) {
		n.dial(m)
	}
}

func (n *Node) dial(m *member) {
	h := n.history(m.address)
	if n.linkTo(m.address) != nil || h.dialing || len(m.places) == 0 || !n.due(h.nextDial) {
		return
	}
	h.dialing = true
	n.driver.Dial(m.address, m.places)
}
