package tom

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"net/netip"
	"testing"
	"time"
)

const testExpiry uint32 = 1_800_000_000

var (
	alice     = NewIdentity(repeated(0x11))
	bob       = NewIdentity(repeated(0x22))
	testStart = time.Unix(int64(testExpiry), 0).Add(-time.Hour)
	testPlace = netip.MustParseAddrPort("127.0.0.1:9")

	relayHello = frame(frameHello, linkVersion, profileFull, varint(maxFrame), timePresent, varint(300), varint(ringFeatures))
)

func repeated(fill byte) [32]byte { return *(*[32]byte)(bytes.Repeat([]byte{fill}, 32)) }

// stranger returns another identity for each number.
func stranger(number int) *Identity { return NewIdentity(*(*[32]byte)(hash(uint32(number)))) }

func unhex(text string) []byte {
	decoded, err := hex.DecodeString(text)
	if err != nil {
		panic(err)
	}
	return decoded
}

func expect(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

// A testNode is a node with a link to one peer, a clock that the test moves, and a record of its outputs.
type testNode struct {
	*Node
	peer      Address
	time      time.Time
	sent      [][]byte
	delivered []Message
	settled   []bool
}

func newTestNode(self, peer *Identity) *testNode {
	n := &testNode{peer: peer.Address, time: testStart}
	n.Node = NewNode(self, Driver{
		Now:      func() time.Time { return n.time },
		Transmit: func(_ Address, datagram []byte) { n.sent = append(n.sent, datagram) },
		Dial:     func(Address, []netip.AddrPort) {},
		Close:    func(Address) {},
		Deliver:  func(m Message) { n.delivered = append(n.delivered, m) },
		Settle:   func(_ uint64, delivered bool) { n.settled = append(n.settled, delivered) },
		Home:     func(Address) {},
	})
	n.Up(n.peer, testPlace, true)
	return n
}

// hear returns what the node sends next. Enough time passes that no limit on SEALs is reached.
func (n *testNode) hear(datagram []byte) []byte {
	n.sent = nil
	n.time = n.time.Add(10 * time.Millisecond)
	n.Receive(n.peer, datagram)
	n.Poll()
	return bytes.Join(n.sent, nil)
}

func (n *testNode) hearEnvelope(raw []byte) []byte { return n.hear(envelopeFrame(raw)) }

func (n *testNode) wait(span time.Duration) {
	n.time = n.time.Add(span)
	n.Poll()
}

func (n *testNode) passTo(other *testNode) {
	for _, datagram := range n.sent {
		other.Receive(other.peer, datagram)
	}
	n.sent = nil
}

// talk connects two nodes for some seconds.
func talk(first, second *testNode, span time.Duration) {
	for passed := time.Duration(0); passed < span; passed += time.Second {
		first.wait(time.Second)
		first.passTo(second)
		second.wait(time.Second)
		second.passTo(first)
	}
}

// A testTransport is a transport below a testNode, with a record of its packets.
type testTransport struct {
	*transport
	packets [][]byte
}

func newTestTransport(self *Identity) *testTransport {
	node := newTestNode(self, stranger(-1))
	t := &testTransport{}
	t.transport = newTransport(self, node.now, func(packet []byte, _ netip.AddrPort) {
		t.packets = append(t.packets, packet)
	})
	t.node = node.Node
	return t
}

func (t *testTransport) lastPacket() []byte { return t.packets[len(t.packets)-1] }

func initToBob(sender *Identity) []byte {
	return newDial(sender, bob.Address, random32(), 0, random(keySize)).init
}

func sealToBob(sender *Identity, content ...any) []byte {
	raw, _ := writeSeal(sender, bob.Address, testExpiry, pack(sender.Address.signBit(), pack(content...)))
	return raw
}

// sessionRequestToBob writes an empty PAD that offers its first binding id.
func sessionRequestToBob(sender *Identity) []byte {
	static := bob.Address.X25519()
	ephemeral := random(keySize)
	noise := newHandshake(sealPrologue(sealFlags, testExpiry, identityKid, bob.Address), static)
	// The binding ids do not depend on the payload.
	trial := noise
	trial.writeMessage1(sender, static, ephemeral, nil)
	sid := bindingIDs(trial, initiatorDirection)[0]
	message := noise.writeMessage1(sender, static, ephemeral, pack(sender.Address.signBit()|pflagOffer, sid, contentPad))
	header := pack(kindSeal, sealFlags, maxHops, testExpiry, bob.handle)
	return pack(header, identityKid, commitment(testExpiry, bob.Address, sealSecret(noise)), message)
}

// dataToBob writes a DATA without a commitment. A client sends none, so it borrows the receiver's key.
func dataToBob(s *session, counter uint32, content ...any) []byte {
	ad := pack("ToM1-data", kindData, noFlags, testExpiry, bob.Address[:], s.sid, counter)
	sealed := encrypt(s.keyFor(counter), uint64(counter), ad, pack(content...))
	return pack(kindData, noFlags, maxHops, testExpiry, bob.handle, s.sid, uint16(counter), sealed)
}
