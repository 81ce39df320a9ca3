package tom

import "sort"

const homeCount = 2

// A choice is the nodes that should be our homes.
type choice struct {
	members  []*member
	standIns []*link // ring relays, for want of members
	nearest  Address // the member at which our envelopes end, even if it has refused
}

func (n *Node) choose() choice {
	var c choice
	eligible := n.eligibleMembers()
	if len(eligible) > 0 {
		c.nearest = eligible[0].address
	}
	for _, m := range eligible {
		// Members of one sector may have one owner.
		sameSector := len(c.members) > 0 && c.members[0].sector == m.sector
		if !sameSector && n.canAdd(c, m.address) {
			c.members = append(c.members, m)
		}
	}
	// Homes come first, so that a new link does not replace one.
	for _, l := range concat(n.homes(), n.links) {
		if l.isRingRelay && n.canAdd(c, l.peer) {
			c.standIns = append(c.standIns, l)
		}
	}
	return c
}

// eligibleMembers returns the nearest first.
func (n *Node) eligibleMembers() []*member {
	var homes []*member
	for _, l := range n.homes() {
		if l.chosenAs != nil {
			homes = append(homes, l.chosenAs)
		}
	}
	eligible := filter(concat(n.search.members, homes), n.isEligible)
	sort.SliceStable(eligible, func(i, j int) bool { return eligible[i].distance < eligible[j].distance })
	return eligible
}

func (n *Node) isEligible(m *member) bool {
	if l := n.linkTo(m.address); l != nil {
		return l.claim != claimsNoMember
	}
	return len(m.places) > 0 && n.due(n.history(m.address).lostUntil)
}

func (n *Node) canAdd(c choice, peer Address) bool {
	return c.size() < homeCount && !c.includes(peer) && n.due(n.history(peer).refusedUntil)
}

func (c choice) size() int { return len(c.members) + len(c.standIns) }

func (c choice) includes(peer Address) bool {
	asMember := find(c.members, func(m *member) bool { return m.address == peer })
	asStandIn := find(c.standIns, func(l *link) bool { return l.peer == peer })
	return asMember != nil || asStandIn != nil
}
