package tom

import (
	"bytes"
	"testing"
	"time"
)

// untilForgotten is how long after testStart an unconfirmed message with testExpiry is gone.
const untilForgotten = time.Hour + clockSkew + sweepPause

// fillShare sends as many messages as one sender may leave unconfirmed.
func fillShare(t *testing.T, n *testNode, sender *Identity) {
	t.Helper()
	n.hearEnvelope(sessionRequestToBob(sender))
	s := n.sessionsFrom(sender.Address)[0]
	for counter := uint32(0); counter < maxUnconfirmedPerSender; counter++ {
		expectFull(t, "a message with room", n, dataToBob(s, counter, contentBytes), false)
	}
}

func fillInbox(t *testing.T, n *testNode) {
	t.Helper()
	for i := 0; i < maxUnconfirmed/maxUnconfirmedPerSender; i++ {
		fillShare(t, n, stranger(i))
	}
}

// laterSealToBob expires an hour after the others.
func laterSealToBob(sender *Identity, content ...any) []byte {
	raw, _ := writeSeal(sender, bob.Address, testExpiry+3600, pack(sender.Address.signBit(), pack(content...)))
	return raw
}

func TestOneSenderHasAQuarterOfTheRoomForUnconfirmedMessages(t *testing.T) {
	n := newTestNode(bob, alice)
	fillShare(t, n, stranger(0))
	extra := sealToBob(stranger(0), contentBytes)
	expectFull(t, "one beyond the share", n, extra, true)
	expectFull(t, "another sender", n, sealToBob(alice, contentBytes), false)
	n.Confirm(n.delivered[0])
	expectFull(t, "after a confirmation", n, extra, false)
	expect(t, "deliveries", len(n.delivered), maxUnconfirmed/4+2)
}

func TestFullInboxRefusesUntilItsMessagesExpire(t *testing.T) {
	n := newTestNode(bob, alice)
	fillInbox(t, n)
	command := laterSealToBob(alice, contentBytes)
	n.wait(time.Hour)
	expectFull(t, "while copies are still taken", n, command, true)
	n.wait(clockSkew)
	expectFull(t, "afterwards", n, command, false)
	expect(t, "messages", len(n.inbox.unconfirmed), 1)
	expect(t, "senders", len(n.inbox.unconfirmedCounts), 1)
}

func TestForgottenMessageIsProvenOnlyIfItComesAgainAndIsConfirmed(t *testing.T) {
	n := newTestNode(bob, alice)
	n.hear(ownHello)
	content := pack(contentBytes|contentWantsAck|contentHasOrig, uint64(7))
	first := sealToBob(alice, content)
	n.hearEnvelope(first)
	n.sent = nil
	n.wait(untilForgotten)
	n.Confirm(n.delivered[0])
	n.Poll()
	expect(t, "sent for the forgotten message", len(n.sent), 0)
	expect(t, "answer to a copy", len(n.hearEnvelope(first)), 0)

	again := laterSealToBob(alice, content)
	expect(t, "answer to a new envelope", n.hearEnvelope(again), frame(frameTaken, 1, refOf(again)))
	expect(t, "deliveries", len(n.delivered), 2)
	n.Confirm(n.delivered[1])
	expect(t, "proven", bytes.Contains(n.hear(nil), n.inbox.seals[refOf(again)].secret), true)
}

func TestUnconfirmedMessageStaysUntilItsLastEnvelopeExpires(t *testing.T) {
	n := newTestNode(bob, alice)
	content := pack(contentBytes|contentWantsAck|contentHasOrig, uint64(7))
	later := laterSealToBob(alice, content)
	n.hearEnvelope(later)
	n.hearEnvelope(sealToBob(alice, content))
	n.wait(untilForgotten)
	n.Confirm(n.delivered[0])
	expect(t, "proven", bytes.Contains(n.hear(nil), n.inbox.seals[refOf(later)].secret), true)
}

func TestUnreadMessagesThatHaveExpiredMakeRoomInTheChannel(t *testing.T) {
	n := newTestNode(bob, alice)
	client := &Client{node: n.Node}
	messages := make(chan Message, maxUnconfirmed)
	n.driver.Deliver = func(m Message) { client.deliver(messages, m) }
	n.hearEnvelope(laterSealToBob(alice, contentBytes, "early"))
	for i := 0; i < maxUnconfirmed-1; i++ {
		n.hearEnvelope(sealToBob(stranger(i%8), contentBytes))
	}
	n.wait(untilForgotten)
	n.hearEnvelope(laterSealToBob(alice, contentBytes, "late"))
	expect(t, "unread", len(messages), 2)
	expect(t, "first", string((<-messages).Body), "early")
	expect(t, "second", string((<-messages).Body), "late")
}
