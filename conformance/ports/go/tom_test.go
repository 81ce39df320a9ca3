package tom

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"math/rand"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"
)

var (
	a, b = identity(0x11), identity(0x22)

	knownInit = unhex("a1985bab5b38ab664bd86f77d7e66bdd9ae0792913a94fd8b33a1260027e4b46c1f4884c67c51e5e1fb5de2d5cdb4884" +
		"45383e6bae9044905bce2626fcefa72afa9802e043d77467bafb277ffaae841559e3c829e44e827b6ba4820444a5fb48" +
		"1cc20ff927077e6e4f0258c7557da03a8afa5a4137")
	knownSeal = unhex("11220800d2496bb2b4aba0d083885c00c919440aa1e7762f7b0d47d93427f8311160781c7c733fd89f88970aef490d8a" +
		"a0ee19a4cb8a1b14ba9dd566a6c4cdf878b18bab40c156a7f67e0cf90ec16eb3a8954bafedb4106477f2f871fabfcf4e" +
		"eaaf132bcf4c7bb8506a966773d3b18047996022d1a3b81c37600e915b7c020bc79254394e15ea")
)

func identity(fill byte) *Identity {
	return NewIdentity(*(*[32]byte)(bytes.Repeat([]byte{fill}, 32)))
}

func unhex(text string) []byte {
	b, _ := hex.DecodeString(text)
	return b
}

func expect(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

// An end is a node with one link, and a record of its outputs.
type end struct {
	*Node
	peer    Address
	time    time.Time
	sent    [][]byte
	got     []Message
	settled []bool
}

func newEnd(me, peer *Identity) *end {
	e := &end{peer: peer.Address, time: time.Unix(1_799_999_000, 0)}
	e.Node = NewNode(me, Driver{
		Now:      func() time.Time { return e.time },
		Transmit: func(_ Address, datagram []byte) { e.sent = append(e.sent, datagram) },
		Dial:     func(Address, []netip.AddrPort) {},
		Close:    func(Address) {},
		Deliver:  func(m Message) { e.got = append(e.got, m) },
		Settle:   func(_ uint64, delivered bool) { e.settled = append(e.settled, delivered) },
		Home:     func(Address) {},
	})
	e.Up(e.peer, netip.AddrPort{}, false)
	return e
}

func (e *end) hear(envelope []byte) {
	e.Receive(e.peer, frame(frameEnvelope, uint16(len(envelope)), envelope))
	e.Poll()
}

// talk connects two ends for a time.
func talk(x, y *end, d time.Duration) {
	for stop := x.time.Add(d); x.time.Before(stop); {
		for _, way := range [][2]*end{{x, y}, {y, x}} {
			from, to := way[0], way[1]
			from.time = from.time.Add(time.Second)
			from.Poll()
			for _, datagram := range from.sent {
				to.Receive(to.peer, datagram)
			}
			from.sent = nil
		}
	}
}

func TestSeedGivesTheKnownKeysAndAddress(t *testing.T) {
	const text = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"
	expect(t, "x_pk", a.xPublic, unhex("7a46e129fd805047448437e4744f1f1576be8c449fdf57e0c580d36c5cfc6668"))
	expect(t, "handle", a.handle, unhex("eca41b573ce51520"))
	expect(t, "address", a.Address, text)
	for given, valid := range map[string]bool{text: true, strings.ToUpper(text): true, "T" + text[1:]: false, text[:62] + "q": false} {
		_, err := ParseAddress(given)
		expect(t, given, err == nil, valid)
	}
}

func TestKnownInitIsAnswered(t *testing.T) {
	var answer []byte
	links := transport{clock: clock{now: time.Now}, me: b, write: func(b []byte, _ netip.AddrPort) { answer = b }}
	links.receive(knownInit, netip.AddrPort{})
	expect(t, "size of the RESP", len(answer), 65)
	expect(t, "peer", links.peers[0].id, a.Address)
	expect(t, "t_ms", links.peers[0].newest, le.Uint64(unhex("007b505c18a30100"))>>8)
}

func TestKnownSealIsDeliveredAndItsOfferAccepted(t *testing.T) {
	y := newEnd(b, a)
	y.hear(knownSeal)
	expect(t, "body", string(y.got[0].Body), "hello ToM")
	expect(t, "sid", cat(y.sessions[0].sid), unhex("9f79a782"))
	y.Confirm(y.got[0])
	y.Poll()
	proof := unhex("42a2089b69171666" + "520497c287c0f9b01ba4a5c962273638")
	expect(t, "the ACK ends in ref and secret", bytes.HasSuffix(y.sent[len(y.sent)-1], proof), true)
}

func TestBoundSessionGivesTheKnownSecret(t *testing.T) {
	root := unhex("ccb1dc05d255f6badb73d807b16364b85d1e9e0460110cee3384652305b5dd0e")
	s := session{bound: true, ackRoot: root, epochs: []*epoch{{ratchet: ratchet{key: random(32)}}}}
	o, _ := s.open(b.Address, envelope{n16: 65, body: unhex("67c3e46f614aad6709c476b39e93fb404e9583649a72")})
	expect(t, "secret", o.Secret, unhex("10f28e5ab17424d652694a54d98ada21"))
}

func TestMessageIsDeliveredOnceAndProvenOnlyWhenConfirmed(t *testing.T) {
	x, y := newEnd(a, b), newEnd(b, a)
	x.Send(b.Address, []byte("hi"))
	talk(x, y, 88*time.Minute)
	expect(t, "envelopes", len(x.outbox[0].secrets), 2)
	expect(t, "deliveries", len(y.got), 1)
	expect(t, "before the confirmation", x.settled, []bool{})
	y.Confirm(y.got[0])
	talk(x, y, 2*time.Second)
	expect(t, "after it", x.settled, []bool{true})
}

func TestOnlyTheRightSecretProvesEvenAfterTheExpiry(t *testing.T) {
	x := newEnd(a, b)
	id, _ := x.Send(b.Address, nil)
	secret := x.outbox[0].secrets[id]
	x.hear(answer(kindAck, 0, 1, id, make([]byte, 16)))
	x.hear(answer(kindAck, 0, 1, id+1, secret))
	x.hear(answer(kindAck, 0, 2, id, secret, ^id, secret))
	x.hear(answer(kindAck, 0, 2, id, secret))
	expect(t, "after false proofs", x.settled, []bool{})
	x.time = x.time.Add(lifetime + grace)
	x.Poll()
	x.hear(answer(kindAck, 0, 1, id, secret))
	expect(t, "expired, then proven", x.settled, []bool{false, true})
}

func TestDamagedFramesNeverPanic(t *testing.T) {
	y, dice := newEnd(b, a), rand.New(rand.NewSource(1))
	locator := cat(make([]byte, 7), 1, 4, 6, 127, 0, 0, 1, uint16(9))
	samples := [][]byte{
		frame(frameHello, 1, 2, 0xe7, 9, 1, 5, 9),
		frame(framePing, 0xac, 2, 0),
		frame(frameNeighbour, sayYes),
		frame(frameLinks, 5, uint32(0), uint32(1), locator, 0),
		frame(frameRoute, uint32(1), 3, b.handle, frame(frameFind, uint32(2), b.handle)),
		frame(frameReply, uint32(0), 3, a.handle, frame(frameMembers, 1, a.Address[:], locator)),
		frame(frameEnvelope, uint16(len(knownSeal)), knownSeal, 2, 8, uint64(0)),
	}
	for i := 0; i < 20000; i++ {
		datagram := cat(samples[dice.Intn(len(samples))])
		datagram[dice.Intn(len(datagram))] = byte(dice.Intn(256) >> dice.Intn(8))
		if y.link(a.Address) == nil {
			y.Up(a.Address, netip.AddrPort{}, false)
		}
		y.questions.put(0, &question{y.link(a.Address), y.time})
		y.Receive(a.Address, datagram[:len(datagram)-dice.Intn(2)])
		y.Poll()
		y.time = y.time.Add(10 * time.Millisecond)
	}
}

func TestTwoClientsThatDialEachOtherExchangeMessages(t *testing.T) {
	var clients []*Client
	var invites []string
	for _, me := range []*Identity{a, b} {
		conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
		expect(t, "listen", err, nil)
		defer conn.Close()
		c := NewClient(me, conn)
		go func() {
			for m := range c.Messages {
				c.Confirm(m)
			}
		}()
		clients, invites = append(clients, c), append(invites, fmt.Sprintf("tom://%s@%s", me.Address, conn.LocalAddr()))
	}
	expect(t, "join", clients[0].Join(invites[1]), nil)
	expect(t, "join", clients[1].Join(invites[0]), nil)
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	expect(t, "longest", clients[0].Send(ctx, b.Address, make([]byte, MaxMessage)), nil)
	expect(t, "empty", clients[1].Send(ctx, a.Address, nil), nil)
	expect(t, "too long", clients[1].Send(ctx, a.Address, make([]byte, MaxMessage+1)), ErrTooLong)
}
