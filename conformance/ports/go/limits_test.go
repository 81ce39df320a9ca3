package tom

import (
	"bytes"
	"net/netip"
	"testing"
	"time"
)

func (r *recent[K, V]) count() int { return len(r.young) + len(r.old) }

func expectBounded[K comparable, V any](t *testing.T, what string, table *recent[K, V]) {
	t.Helper()
	if table.count() < table.size || table.count() > 2*table.size {
		t.Fatalf("%s: %d entries in a table of size %d", what, table.count(), table.size)
	}
}

// expectFull checks whether the node answers an envelope with FULL.
func expectFull(t *testing.T, what string, n *testNode, raw []byte, want bool) {
	t.Helper()
	e, _ := parseEnvelope(raw)
	answer := n.hearEnvelope(raw)
	expect(t, what+" gets FULL", bytes.Contains(answer, nack(e, nackFull)), want)
}

func TestStrangersDoNotEvictADialledPeer(t *testing.T) {
	links := newTestTransport(bob)
	links.connect(alice.Address, []netip.AddrPort{testPlace})
	for i := 0; i < maxPeers+5; i++ {
		links.receive(initToBob(stranger(i)), testPlace)
	}
	expect(t, "peers", len(links.peers), maxPeers)
	expect(t, "the oldest", links.peers[0].address, alice.Address)
}

func TestPlacesOfADialAreLimited(t *testing.T) {
	links := newTestTransport(bob)
	d := &dial{}
	for port := uint16(1); port < 4*maxPlaces; port++ {
		links.dialAlso(d, netip.AddrPortFrom(testPlace.Addr(), port))
	}
	expect(t, "places", len(d.places), 2*maxPlaces)
}

func TestAdmittedInitsAreLimited(t *testing.T) {
	a := newAdmission()
	now := testStart
	for i := 0; i < 3*maxAdmitted; i++ {
		now = now.Add(time.Second / initsPerSecond)
		init := pack(uint32(i))
		expect(t, "first time", a.admitOnce(init, now), true)
		expect(t, "second time", a.admitOnce(init, now), false)
	}
	expectBounded(t, "admitted", &a.admitted)
}

func TestLinksHistoriesAndInvitedNodesAreLimited(t *testing.T) {
	n := newTestNode(bob, alice)
	for i := 0; i < 3*maxHistories; i++ {
		peer := toAddress(hash(uint32(i)))
		n.Up(peer, testPlace, false)
		n.Down(toAddress(hash(peer[:])))
		n.Join(peer, make([]netip.AddrPort, 2*maxPlaces))
	}
	expect(t, "links", len(n.links), maxPeers)
	expect(t, "invited", len(n.invited), maxInvited)
	expect(t, "their places", len(n.invited[0].places), maxPlaces)
	expectBounded(t, "histories", &n.histories)
}

func TestUnansweredQuestionsAreLimited(t *testing.T) {
	n := newTestNode(bob, alice)
	n.hear(relayHello)
	for i := 0; i < 3*maxQuestions; i++ {
		n.wait(longestSearchPause)
	}
	expectBounded(t, "questions", &n.search.questions)
}

// fillOutbox enters one message many times, to save the handshakes.
func fillOutbox(n *testNode, recipient *Identity, count int) {
	_, _ = n.Send(recipient.Address, nil)
	for i := 1; i < count; i++ {
		same := *n.outbox[len(n.outbox)-1]
		n.outbox = append(n.outbox, &same)
	}
}

func TestFullOutboxOrShareRefusesUntilMessagesExpire(t *testing.T) {
	n := newTestNode(alice, bob)
	fillOutbox(n, bob, maxPerRecipient-1)
	_, err := n.Send(bob.Address, nil)
	expect(t, "the last of the share", err, nil)
	_, err = n.Send(bob.Address, nil)
	expect(t, "one beyond the share", err, ErrBusy)
	fillOutbox(n, stranger(0), maxOutbox-maxPerRecipient-1)
	_, err = n.Send(stranger(1).Address, nil)
	expect(t, "the last of the table", err, nil)
	_, err = n.Send(stranger(2).Address, nil)
	expect(t, "one beyond the table", err, ErrBusy)
	n.Poll()
	expect(t, "under way", len(filter(n.outbox, func(m *outgoing) bool { return m.lastLink != nil })), maxUnderWay)
	n.wait(lifetime + clockSkew)
	_, err = n.Send(bob.Address, nil)
	expect(t, "after the expiry", err, nil)
}

func TestSecretsOfAMessageAreLimited(t *testing.T) {
	n := newTestNode(alice, bob)
	_, _ = n.Send(bob.Address, nil)
	m := n.outbox[0]
	for i := 0; i < maxSecrets+5; i++ {
		n.seal(m, pack(contentBytes))
	}
	expect(t, "secrets", len(m.secrets), maxSecrets)
	expect(t, "the newest", len(m.secrets[refOf(m.envelope)]), secretSize)
}

// fillSeals enters receipts directly, since so many handshakes would take half a minute.
func fillSeals(n *testNode, sender *Identity, count int) {
	for i := 0; i < count; i++ {
		n.inbox.rememberSeal(&receipt{ref: uint64(len(n.inbox.seals)), expiry: testExpiry, sender: sender.Address})
	}
}

func TestFullTableOfSealsRefusesUntilTheyExpire(t *testing.T) {
	n := newTestNode(bob, alice)
	fillSeals(n, alice, maxSealsPerSender-1)
	expectFull(t, "the last of the quota", n, sealToBob(alice, contentPad), false)
	expectFull(t, "one beyond the quota", n, sealToBob(alice, contentPad), true)
	fillSeals(n, stranger(0), maxSeals-maxSealsPerSender-1)
	expectFull(t, "the last of the table", n, sealToBob(stranger(1), contentPad), false)
	expectFull(t, "one beyond the table", n, sealToBob(stranger(2), contentPad), true)
	n.wait(time.Hour + clockSkew + time.Second)
	expect(t, "SEALs", len(n.inbox.seals), 0)
	expect(t, "senders", len(n.inbox.sealCounts), 0)
}

func TestSessionsAreLimited(t *testing.T) {
	n := newTestNode(bob, alice)
	for i := 0; i < 2*maxSessionsPerSender; i++ {
		n.hearEnvelope(sessionRequestToBob(alice))
	}
	expect(t, "of one sender", len(n.sessions), maxSessionsPerSender)
	for i := 0; i < maxSessions; i++ {
		n.hearEnvelope(sessionRequestToBob(stranger(i)))
	}
	expect(t, "of all", len(n.sessions), maxSessions)
	expect(t, "of the oldest sender", len(n.sessionsFrom(alice.Address)), 0)
}

func newNodeWithSession() (*testNode, *session) {
	n := newTestNode(bob, alice)
	n.hearEnvelope(sessionRequestToBob(alice))
	return n, n.sessions[0]
}

func TestOpenEpochsAreLimited(t *testing.T) {
	n, s := newNodeWithSession()
	for number := uint32(0); number < 2*maxOpenEpochs; number++ {
		n.hearEnvelope(dataToBob(s, number*epochSize, contentPad))
	}
	expect(t, "epochs", len(s.epochs), maxOpenEpochs)
}

func TestEnvelopesOfAnUnconfirmedMessageAreLimited(t *testing.T) {
	n, s := newNodeWithSession()
	for counter := uint32(0); counter <= maxEnvelopesPerMessage; counter++ {
		data := dataToBob(s, counter, contentBytes|contentHasOrig, uint64(7))
		expectFull(t, "an envelope", n, data, counter == maxEnvelopesPerMessage)
	}
	expect(t, "deliveries", len(n.delivered), 1)
}

func TestRememberedDataAndMessagesAreLimited(t *testing.T) {
	n, s := newNodeWithSession()
	for counter := uint32(0); counter < 3*maxRemembered; counter++ {
		n.hearEnvelope(dataToBob(s, counter, contentBytes))
		n.Confirm(n.delivered[counter])
	}
	expectBounded(t, "DATA", &n.inbox.data)
	expectBounded(t, "messages", &n.inbox.confirmed)
}
