package tom

import (
	"bytes"
	"context"
	"testing"
	"time"
)

func TestMessageIsDeliveredOnceAndProvenOnlyWhenConfirmed(t *testing.T) {
	sender := newTestNode(alice, bob)
	recipient := newTestNode(bob, alice)
	_, err := sender.Send(bob.Address, []byte("hi"))
	expect(t, "send", err, nil)
	talk(sender, recipient, lifetime-2*time.Minute)
	expect(t, "envelopes", len(sender.outbox[0].secrets), 2)
	expect(t, "deliveries", len(recipient.delivered), 1)
	expect(t, "before the confirmation", sender.settled, []bool{})
	recipient.Confirm(recipient.delivered[0])
	talk(sender, recipient, 2*time.Second)
	expect(t, "after it", sender.settled, []bool{true})
}

func TestOnlyTheRightSecretProvesEvenAfterTheExpiry(t *testing.T) {
	n := newTestNode(alice, bob)
	ref, _ := n.Send(bob.Address, nil)
	secret := n.outbox[0].secrets[ref]
	n.hearEnvelope(answerEnvelope(kindAck, 0, 1, ref, make([]byte, secretSize)))
	n.hearEnvelope(answerEnvelope(kindAck, 0, 1, ref+1, secret))
	n.hearEnvelope(answerEnvelope(kindAck, 0, 2, ref, secret, ^ref, secret))
	n.hearEnvelope(answerEnvelope(kindAck, 0, 2, ref, secret))
	expect(t, "after false proofs", n.settled, []bool{})
	n.wait(lifetime + clockSkew)
	n.hearEnvelope(answerEnvelope(kindAck, 0, 1, ref, secret))
	expect(t, "expired, then proven", n.settled, []bool{false, true})
}

// Covers: HRD-2
func TestOfferWithoutABindingIDGetsItsProofButNoResp(t *testing.T) {
	n := newTestNode(bob, alice)
	payload := pack(alice.Address.signBit()|pflagOffer, uint32(7), contentPad|contentWantsAck)
	unbound, secret := writeSeal(alice, bob.Address, testExpiry, payload)
	answer := n.hearEnvelope(unbound)
	expect(t, "proof", bytes.Contains(answer, secret), true)
	expect(t, "RESP", bytes.Contains(answer, answerEnvelope(kindResp, testExpiry)), false)

	answer = n.hearEnvelope(sessionRequestToBob(alice))
	expect(t, "RESP to a binding id", bytes.Contains(answer, answerEnvelope(kindResp, testExpiry)), true)
}

// startClient returns a client on loopback that confirms every message.
func startClient(t *testing.T, self *Identity) (client *Client, invite string) {
	client, invite = startSilentClient(t, self)
	go func() {
		for m := range client.Messages {
			client.Confirm(m)
		}
	}()
	return client, invite
}

func TestTwoClientsThatDialEachOtherExchangeMessages(t *testing.T) {
	first, firstInvite := startClient(t, alice)
	second, secondInvite := startClient(t, bob)
	expect(t, "join", first.Join(secondInvite), nil)
	expect(t, "join", second.Join(firstInvite), nil)
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	expect(t, "longest", first.Send(ctx, bob.Address, make([]byte, MaxMessage)), nil)
	expect(t, "empty", second.Send(ctx, alice.Address, nil), nil)
	expect(t, "too long", second.Send(ctx, alice.Address, make([]byte, MaxMessage+1)), ErrTooLong)
}
