package tom

// These tests fail by a panic. Each also checks that valid input works, so that it reaches the code behind the checks.

import (
	"math/rand"
	"net/netip"
	"testing"
)

const damagesPerSample = 150

// damaged returns each sample whole, cut off at every length, with single bytes changed, and with a random end.
func damaged(samples ...[]byte) [][]byte {
	dice := rand.New(rand.NewSource(1))
	var inputs [][]byte
	for _, sample := range samples {
		for size := 0; size <= len(sample); size++ {
			inputs = append(inputs, pack(sample[:size]))
		}
		for i := 0; i < damagesPerSample; i++ {
			position := dice.Intn(len(sample))
			changed := pack(sample)
			changed[position] = byte(dice.Intn(256) >> dice.Intn(8)) // Most defined values are small.
			end := make([]byte, dice.Intn(len(sample)))
			dice.Read(end)
			inputs = append(inputs, changed, pack(sample[:position], end))
		}
	}
	return inputs
}

var (
	sampleCandidates = pack(2, candidate(testPlace), candidate(netip.MustParseAddrPort("[2001:db8::1]:9")))
	sampleLocator    = pack(maxClass, make([]byte, coordinatesSize), sampleCandidates)
	sampleContents   = [][]byte{
		pack(contentBytes|contentWantsAck|contentHasOrig, uint64(7), "hi"),
		pack(contentRead, uint64(7)),
		pack(contentCandidates, sampleCandidates),
	}
)

func TestMalformedDatagramsCauseNoPanic(t *testing.T) {
	const nonce uint32 = 7
	n := newTestNode(bob, alice)
	samples := [][]byte{
		relayHello,
		frame(framePing, varint(300), pingRequest),
		frame(frameReachAsk, bob.handle, varint(300), maxReachTTL),
		frame(frameNeighbour, neighbourYes),
		frame(frameLinks, linksMember|linksResend, wholeList, firstVersion, sampleLocator, 1, make([]byte, slotSize)),
		frame(frameRoute, nonce, maxRouteHops, bob.handle, frame(frameFind, nonce, bob.handle)),
		frame(frameReply, nonce, maxRouteHops, alice.handle, frame(frameMembers, 1, alice.Address[:], sampleLocator)),
		frame(frameEnvelope, uint16(len(knownSeal)), knownSeal, trailerStamp, stampSize, uint64(0)),
	}
	datagrams := damaged(samples...)
	// A datagram that is cut off fails early. So bodies and envelopes are also damaged inside a sound frame.
	for _, sample := range samples {
		for _, body := range damaged(sample[frameHeaderSize:]) {
			datagrams = append(datagrams, frame(int(sample[0]), body))
		}
	}
	ack := answerEnvelope(kindAck, testExpiry, 2, make([]byte, 2*proofSize))
	for _, raw := range damaged(knownSeal, knownData, ack) {
		datagrams = append(datagrams, envelopeFrame(raw))
	}
	for _, datagram := range datagrams {
		if n.linkTo(alice.Address) == nil {
			n.Up(alice.Address, testPlace, true)
		}
		n.search.questions.put(nonce, &question{link: n.linkTo(alice.Address), deadline: n.time.Add(replyWait)})
		n.hear(datagram)
	}
	expect(t, "deliveries", len(n.delivered), 1)
	expect(t, "members", len(n.search.members), 1)
}

func TestMalformedContentsCauseNoPanic(t *testing.T) {
	n := newTestNode(bob, alice)
	n.hearEnvelope(sessionRequestToBob(alice))
	s := n.sessions[0]
	for counter, content := range damaged(sampleContents...) {
		n.hearEnvelope(dataToBob(s, uint32(counter), content))
	}
	expect(t, "some were delivered", len(n.delivered) > 0, true)

	for _, payload := range damaged(pack(alice.Address.signBit()|pflagOffer, uint32(7), sampleContents[0])) {
		seal, _ := writeSeal(alice, bob.Address, testExpiry, payload)
		n.hearEnvelope(seal)
	}
	expect(t, "some were remembered", len(n.inbox.seals) > 1, true)
}

// receiveDamaged also repairs mac1, which anybody can compute.
func (t *testTransport) receiveDamaged(samples ...[]byte) {
	for _, packet := range damaged(samples...) {
		t.receive(packet, testPlace)
		if len(packet) > mac1Size {
			t.receive(withMAC1(packet[:len(packet)-mac1Size], t.self.xPublic), testPlace)
		}
		t.poll()
	}
}

func TestMalformedPacketsCauseNoPanic(t *testing.T) {
	initiator := newTestTransport(alice)
	responder := newTestTransport(bob)
	initiator.connect(bob.Address, []netip.AddrPort{testPlace})
	initiator.poll()
	init := initiator.lastPacket()
	cookie := cookieFor(responder.admission.secret, testPlace)

	responder.receiveDamaged(init, pack(packetInit2, init[1:], cookie, uint64(0)))
	responder.receive(init, testPlace)
	resp := responder.lastPacket()
	initiator.receiveDamaged(pack(packetCookie, init[1:1+sidSize], cookie, ourDifficulty), resp)
	initiator.send(initiator.peer(bob.Address), relayHello)
	responder.receiveDamaged(initiator.lastPacket())

	expect(t, "the HELLO has arrived", responder.node.linkTo(alice.Address).isRingRelay, true)
}

func TestMalformedInvitesCauseNoPanic(t *testing.T) {
	valid := "tom://" + knownAddress + "@example.org:1,[fe80::1%25eth0]:2" +
		"?name=Ann%20B&at=%5B::1%5D:3&via=" + knownAddress + "@127.0.0.1:4&opt-x"
	invite, err := ParseInvite(valid)
	expect(t, "error", err, nil)
	expect(t, "places", invite.Maker.Places, []string{"example.org:1", "[fe80::1%eth0]:2", "[::1]:3"})
	for _, text := range damaged([]byte(valid)) {
		_, _ = ParseInvite(string(text))
	}
}
