package tom

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"
	"time"
)

// patience is long, since only a failing test waits for it.
const patience = 20 * time.Second

// startSilentClient returns a client on loopback whose messages nobody reads.
func startSilentClient(t *testing.T, self *Identity) (client *Client, invite string) {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	expect(t, "listen", err, nil)
	client = NewClient(self, conn)
	t.Cleanup(func() { client.Close() })
	return client, fmt.Sprintf("tom://%s@%s", self.Address, conn.LocalAddr())
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for start := time.Now(); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Since(start) > patience {
			t.Fatalf("%s: still not so after %v", what, patience)
		}
	}
}

func linkedClients(t *testing.T) (sender, recipient *Client) {
	sender, _ = startSilentClient(t, alice)
	recipient, invite := startSilentClient(t, bob)
	expect(t, "join", sender.Join(invite), nil)
	eventually(t, "linked", func() bool { return sender.State() == StateLinked })
	return sender, recipient
}

func (c *Client) queued() (messages []*outgoing) {
	c.step(func() { messages = concat(c.node.outbox, nil) })
	return messages
}

// startSend returns once the message is queued. The channel yields the result of Send.
func startSend(ctx context.Context, t *testing.T, sender *Client) <-chan error {
	result := make(chan error, 1)
	go func() { result <- sender.Send(ctx, bob.Address, []byte("hi")) }()
	eventually(t, "queued", func() bool { return len(sender.queued()) > 0 })
	return result
}

func TestRetriesWhileOfflineDeliverOnce(t *testing.T) {
	sender, _ := startSilentClient(t, alice)
	for i := 0; i < 3; i++ {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
		err := sender.Send(ctx, bob.Address, []byte("hi"))
		cancel()
		expect(t, "nothing was sent", err == context.DeadlineExceeded, true)
	}
	expect(t, "queued", len(sender.queued()), 0)
	recipient, invite := startSilentClient(t, bob)
	expect(t, "join", sender.Join(invite), nil)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	go func() { recipient.Confirm(<-recipient.Messages) }()
	expect(t, "the last try", sender.Send(ctx, bob.Address, []byte("hi")), nil)
	expect(t, "duplicates", len(recipient.Messages), 0)
}

func TestCancellingAfterACopyHasLeftSaysThatItMayHaveArrived(t *testing.T) {
	sender, recipient := linkedClients(t)
	ctx, cancel := context.WithCancel(context.Background())
	result := startSend(ctx, t, sender)
	eventually(t, "arrived", func() bool { return len(recipient.Messages) == 1 })
	cancel()
	err := <-result
	expect(t, "cancelled", errors.Is(err, context.Canceled), true)
	expect(t, "may have arrived", errors.Is(err, ErrExpired), true)
	expect(t, "queued", len(sender.queued()), 0)
}

func TestMissedDeadlineIsATimeout(t *testing.T) {
	sender, _ := linkedClients(t)
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	err := sender.Send(ctx, bob.Address, nil)
	expect(t, "deadline", errors.Is(err, context.DeadlineExceeded), true)
	expect(t, "timeout", os.IsTimeout(err), true)
}

func TestEndedContextSendsNothing(t *testing.T) {
	sender, _ := linkedClients(t)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	expect(t, "nothing was sent", sender.Send(ctx, bob.Address, nil) == context.Canceled, true)
}

func TestProofThatCrossesTheCancellationCounts(t *testing.T) {
	client := &Client{outcomes: map[uint64]chan bool{7: make(chan bool, 1)}}
	client.outcomes[7] <- true
	expect(t, "result", client.finish(7, context.Canceled), nil)
}

func TestCancelledMessageIsNotRepeated(t *testing.T) {
	n := newTestNode(alice, bob)
	n.hear(ownHello)
	id, _ := n.Send(bob.Address, nil)
	n.Poll()
	expect(t, "a copy has left", n.cancel(id), true)
	n.sent = nil
	n.wait(time.Minute)
	expect(t, "copies", len(n.sent), 0)
}

func TestMessageExpiresAtTheDeadlineOfItsContext(t *testing.T) {
	sender, _ := startSilentClient(t, alice)
	deadline := time.Now().Add(7 * time.Hour)
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	startSend(ctx, t, sender)
	expect(t, "difference", sender.queued()[0].expiry.Sub(deadline).Truncate(time.Minute), time.Duration(0))
}

func TestExpiryStaysWithinWhatNodesAccept(t *testing.T) {
	for life, seconds := range map[time.Duration]int64{time.Millisecond: 1, time.Minute: 60, 48 * time.Hour: 86_100} {
		n := newTestNode(alice, bob)
		_, _ = n.sendFor(life, bob.Address, nil)
		e, _ := parseEnvelope(n.outbox[0].envelope)
		expect(t, "seconds", int64(e.expiry)-testStart.Unix(), seconds)
	}
}

func TestCloseEndsWaitingSendsAndClosesTheChannels(t *testing.T) {
	sender, _ := linkedClients(t)
	result := startSend(context.Background(), t, sender)
	expect(t, "close", sender.Close(), nil)
	err := <-result
	expect(t, "closed", errors.Is(err, net.ErrClosed), true)
	expect(t, "may have arrived", errors.Is(err, ErrExpired), true)
	_, isOpen := <-sender.Messages
	expect(t, "Messages is open", isOpen, false)
	_, isOpen = <-sender.Homes
	expect(t, "Homes is open", isOpen, false)
}

func TestClosedClientRefusesWorkAndFreesItsPort(t *testing.T) {
	client, _ := startSilentClient(t, alice)
	_, invite := startSilentClient(t, bob)
	expect(t, "close", client.Close(), nil)
	expect(t, "close again", client.Close(), nil)
	expect(t, "send", client.Send(context.Background(), bob.Address, nil), net.ErrClosed)
	expect(t, "join", client.Join(invite), net.ErrClosed)
	client.Confirm(Message{})
	expect(t, "members", len(client.Members()), 0)
	conn, err := net.ListenUDP("udp", client.conn.LocalAddr().(*net.UDPAddr))
	expect(t, "listen again", err, nil)
	conn.Close()
}

func TestClosingTheSocketClosesTheClient(t *testing.T) {
	client, _ := startSilentClient(t, alice)
	client.conn.Close()
	eventually(t, "closed", func() bool { return client.State() == StateClosed })
}

func TestStateFollowsLinksAndHomes(t *testing.T) {
	n := newTestNode(alice, bob)
	client := &Client{node: n.Node}
	n.hear(relayHello)
	expect(t, "with a relay", client.State(), StateLinked)
	n.hear(frame(frameNeighbour, neighbourYes))
	expect(t, "with a home", client.State(), StateReachable)
	n.Down(bob.Address)
	expect(t, "without a link", client.State(), StateOffline)
}
