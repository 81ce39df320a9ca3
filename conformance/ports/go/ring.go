package tom

import (
	"bytes"
	"crypto/ed25519"
	"net/netip"
	"sort"
	"time"
)

const sayAsk, sayNeed, sayYes, sayNo, sayBye = 1, 2, 3, 4, 5

var ownLinks = frame(frameLinks, 2, uint32(0), uint32(1), make([]byte, 9))

type member struct {
	id       Address
	places   []netip.AddrPort
	sector   uint32
	distance uint64 // from our handle
}

type history struct {
	dialing      bool
	lost, barred time.Time // barred: until when a refusal counts
}

type question struct {
	link  *link
	until time.Time
}

type ring struct {
	invited, members        []*member
	histories               recent[Address, history]
	questions               recent[uint32, question]
	turn                    int
	nearPause               time.Duration
	nearAt, signAt, routeAt time.Time
	record, fields          []byte
	signed                  uint32
	routed                  bool
}

func newRing() (r ring) {
	r.histories.size, r.questions.size, r.nearPause = 256, 16, time.Second
	return r
}

func (n *Node) history(peer Address) *history {
	if n.histories.get(peer) == nil {
		n.histories.put(peer, &history{})
	}
	return n.histories.get(peer)
}

// Join names a node to dial whenever no relay is linked. The latest 16 are kept.
func (n *Node) Join(peer Address, places []netip.AddrPort) {
	if len(places) > maxPlaces {
		places = places[:maxPlaces]
	}
	if n.invited = append(n.invited, &member{id: peer, places: places}); len(n.invited) > 16 {
		n.invited = n.invited[1:]
	}
}

func (r *reader) candidates(limit int) (places []netip.AddrPort) {
	count := r.u8()
	for r.need(count <= limit); count > 0 && !r.bad; count-- {
		kind, value := r.u8(), r.take(r.u8())
		if kind == 4 && len(value) == 6 || kind == 6 && len(value) == 18 {
			ip, _ := netip.AddrFromSlice(value[:len(value)-2])
			places = append(places, netip.AddrPortFrom(ip, le.Uint16(value[len(value)-2:])))
		} else {
			r.need(kind != 4 && kind != 6)
		}
	}
	return places
}

func (r *reader) locator() []netip.AddrPort {
	r.need(r.take(7)[0] <= 4)
	return r.candidates(4)
}

func public(place netip.AddrPort) bool {
	ip, b := place.Addr(), place.Addr().AsSlice()
	if !ip.Is4() {
		return ip.Is6() && b[0]>>5 == 1
	}
	shared, ietf := b[0] == 100 && b[1]>>6 == 1, b[0] == 192 && b[1] == 0 && b[2] == 0
	return ip.IsGlobalUnicast() && !ip.IsPrivate() && b[0] != 0 && b[0] < 224 && !shared && !ietf
}

// locate gives a member its position, and keeps only the place that confirms it.
func (n *Node) locate(id Address, places []netip.AddrPort) *member {
	handle, open := id.Handle(), filter(places, public)
	m := &member{id: id, places: places, sector: be.Uint32(handle)}
	if v4 := filter(open, func(p netip.AddrPort) bool { return p.Addr().Is4() }); v4 != nil {
		m.places, m.sector = v4[:1], be.Uint32(hash("tom-posn", 4, v4[0].Addr().AsSlice()[:3], 0, 0))
	} else if open != nil {
		ip := open[0].Addr().AsSlice()
		m.places, m.sector = open[:1], be.Uint32(hash("tom-posn", 6, ip[:4], int(ip[4]&0xf0)))
	}
	if m.sector == 0 {
		m.sector = 1
	}
	if m.distance = uint64(m.sector)<<32 + uint64(be.Uint32(handle)) - be.Uint64(n.me.handle); m.distance > 1<<63 {
		m.distance = -m.distance
	}
	return m
}

func (n *Node) onRingFrame(l *link, kind int, r *reader) {
	reply := func(frame []byte) {
		if n.allow(&l.upkeep, 120, time.Minute) {
			n.queue(l, frame)
		}
	}
	welcome := func() {
		if l.chosen {
			n.setHome(l, true)
		} else if !l.home {
			reply(frame(frameNeighbour, sayBye))
		}
	}
	switch kind {
	case frameNeighbour:
		switch what := r.u8(); {
		case !r.done():
		case what == sayYes:
			welcome()
		case what == sayNo && l.chosen && !l.home:
			n.history(l.peer).barred = n.in(10 * time.Minute)
			l.needs = 0
		case what == sayBye:
			n.setHome(l, false)
		case (what == sayAsk || what == sayNeed) && l.home:
			reply(frame(frameNeighbour, sayYes))
		case what == sayAsk || what == sayNeed:
			reply(frame(frameNeighbour, sayNo))
		}
	case frameLinks:
		flags, _, version, _ := r.u8(), r.u32(), r.u32(), r.locator()
		slots := r.u8()
		r.take(10 * slots)
		if !r.done() || flags > 7 || slots > 112 {
			return
		}
		if l.member, l.outsider = flags&1 != 0, flags&1 == 0; l.home && flags&4 != 0 {
			reply(ownLinks)
		}
		if version != 0 {
			welcome()
		}
	case frameRoute:
		nonce, hop, _ := r.u32(), r.u8(), r.take(8)
		kind, find := r.frame()
		asked, handle := find.u32(), find.take(8)
		if r.done() && find.done() && hop <= 16 && kind == frameFind && bytes.Equal(handle, n.me.handle) && n.record != nil {
			reply(frame(frameReply, nonce, hop, handle, frame(frameFound, asked, 1, n.record, 0)))
		}
	case frameReply:
		q, hop, _ := n.questions.get(r.u32()), r.u8(), r.take(8)
		r.need(hop <= 16)
		if kind, list := r.frame(); r.done() && kind == frameMembers && q != nil && q.link == l && !n.now().After(q.until) {
			n.onMembers(q, list)
		}
	}
}

func (n *Node) onMembers(q *question, r *reader) {
	var members []*member
	count := r.u8()
	for r.need(count <= 8); count > 0 && !r.bad; count-- {
		id, places := *(*Address)(r.take(32)), r.locator()
		if id.Valid() && id != n.me.Address && (filter(places, public) != nil || !public(q.link.at)) {
			members = append(members, n.locate(id, places))
		}
	}
	if r.done() {
		if q.link = nil; members != nil {
			n.members = members
		}
	}
}

func (n *Node) setHome(l *link, home bool) {
	if home && !l.home {
		l.linksAt = n.now()
		n.driver.Home(l.peer)
	} else if !home && l.home {
		n.nearPause, n.nearAt = time.Second, n.now()
	}
	l.home, l.needs = home, 0
}

func (n *Node) dial(m *member) {
	if h := n.history(m.id); n.link(m.id) == nil && !h.dialing && len(m.places) > 0 && n.due(h.lost.Add(time.Second)) {
		h.dialing = true
		n.driver.Dial(m.id, m.places)
	}
}

// choose returns the nodes that should be homes, and the nearest member, which may have refused.
func (n *Node) choose() (chosen map[Address]*member, nearest Address) {
	pool := append([]*member{}, n.members...)
	homes := filter(n.links, func(l *link) bool { return l.home })
	for _, l := range homes {
		if l.chosenAs != nil {
			pool = append(pool, l.chosenAs)
		}
	}
	pool = filter(pool, func(m *member) bool {
		if l := n.link(m.id); l != nil {
			return !l.outsider
		}
		return len(m.places) > 0 && n.due(n.history(m.id).lost.Add(time.Minute))
	})
	sort.SliceStable(pool, func(i, j int) bool { return pool[i].distance < pool[j].distance })
	chosen, sector := map[Address]*member{}, uint32(0)
	for i, m := range pool {
		if i == 0 {
			nearest = m.id
		}
		if len(chosen) < 2 && m.sector != sector && chosen[m.id] == nil && n.due(n.history(m.id).barred) {
			chosen[m.id], sector = m, m.sector
		}
	}
	for _, l := range append(homes, n.links...) {
		if _, has := chosen[l.peer]; !has && len(chosen) < 2 && l.ring && n.due(n.history(l.peer).barred) {
			chosen[l.peer] = nil
		}
	}
	return chosen, nearest
}

func (n *Node) keepHomes() {
	chosen, nearest := n.choose()
	settled := len(chosen) > 0
	for id, m := range chosen {
		l := n.link(id)
		settled = settled && l != nil && l.home
		if m != nil && l == nil {
			n.dial(m)
		} else if m != nil {
			l.chosenAs = m
		}
	}
	for _, l := range n.links {
		_, l.chosen = chosen[l.peer]
		l.wanted = l.wanted || l.chosen
		switch {
		case l.home && !l.chosen && settled:
			n.queue(l, frame(frameNeighbour, sayBye))
			l.home, l.used = false, n.now()
		case l.home && n.due(l.linksAt):
			n.queue(l, ownLinks)
			l.linksAt = n.in(5 * time.Minute)
		case l.chosen && !l.home && l.greeted && n.due(l.needAt):
			if l.needs++; l.ring && l.needs <= 4 {
				n.queue(l, frame(frameNeighbour, sayNeed))
				l.needAt = n.in(2 * time.Second)
			} else {
				l.needs, n.history(l.peer).barred = 0, n.in(30*time.Second)
			}
		case !l.chosen && !l.home && l.wanted && l.dialed && l.peer != nearest && n.elapsed(l.used, time.Minute):
			n.unlink(l)
			n.driver.Close(l.peer)
		}
	}
}

func (n *Node) pollRing() {
	if filter(n.links, func(l *link) bool { return l.relay }) == nil {
		for _, m := range append(append([]*member{}, n.invited...), n.members...) {
			n.dial(m)
		}
	}
	n.keepHomes()
	relays := filter(n.links, func(l *link) bool { return l.ring })
	if relays == nil {
		n.nearPause, n.nearAt = time.Second, n.now()
		return
	}
	if n.due(n.nearAt) {
		l, nonce := relays[n.turn%len(relays)], le.Uint32(random(4))
		n.queue(l, frame(frameRoute, nonce, 16, n.me.handle, frame(frameNear)))
		n.questions.put(nonce, &question{l, n.in(5 * time.Second)})
		n.turn, n.nearAt, n.nearPause = n.turn+1, n.in(n.nearPause), doubled(n.nearPause, time.Minute)
	}
	if !bytes.Equal(n.fields, n.recordFields()) && n.signAt.After(n.in(time.Second)) {
		n.signAt = n.in(time.Second)
	}
	if n.due(n.signAt) {
		n.sign()
	}
	if !n.routed && n.due(n.routeAt) {
		n.queue(relays[n.turn%len(relays)], frame(frameRoute, random(4), 16, n.me.handle, frame(frameKeep, n.record)))
		n.routed, n.routeAt = true, n.in(30*time.Second)
	}
}

func (n *Node) recordFields() []byte {
	relays := []byte{0}
	for _, l := range n.links {
		if l.home && (l.member || l.chosenAs != nil && !l.outsider) && l.at.IsValid() && relays[0] < 2 {
			ip, kind := l.at.Addr().AsSlice(), 4
			if len(ip) == 16 {
				kind = 6
			}
			relays = cat(int(relays[0])+1, relays[1:], l.peer[:], 1, kind, len(ip)+2, ip, l.at.Port())
		}
	}
	if relays[0] == 0 {
		return cat(5, 0)
	}
	return cat(4, len(relays), relays, 5, 0)
}

// sign makes a new peer record, and sends it to the homes.
func (n *Node) sign() {
	if n.record == nil {
		n.routeAt = n.in(5 * time.Second)
	}
	if n.signed++; int64(n.signed) < n.now().Unix() {
		n.signed = uint32(n.now().Unix())
	}
	n.fields, n.signAt, n.routed = n.recordFields(), n.in(5*time.Minute), false
	body := cat(n.me.Address[:], n.signed, 0, uint16(len(n.fields)), n.fields)
	n.record = cat(body, ed25519.Sign(n.me.signer, cat("tom-beat", body)))
	for _, l := range filter(n.links, func(l *link) bool { return l.home }) {
		n.queue(l, frame(frameKeep, n.record))
	}
}
