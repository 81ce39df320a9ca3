// Package tom is a client of ToM, a messaging protocol with proof of delivery.
// Most programs need only a Client. A Node is the protocol above the links, without I/O.
package tom

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"
)

const maxUnreadHomes = 16

// A Client is a node on a UDP socket. It is safe for concurrent use.
type Client struct {
	// Messages yields what arrives. Confirm each message, or its sender gets no proof.
	Messages <-chan Message
	// Homes yields each new home. Reading it is optional.
	Homes <-chan Address

	conn   *net.UDPConn
	closed chan struct{}

	mu        sync.Mutex // guards the fields below
	stepTime  time.Time
	node      *Node
	transport *transport
	outcomes  map[uint64]chan bool // for each waiting Send: whether its message was delivered
}

// NewClient runs a client on conn, which it then owns. Closing conn ends the client, as Close does.
func NewClient(self *Identity, conn *net.UDPConn) *Client {
	messages := make(chan Message, maxUnconfirmed)
	homes := make(chan Address, maxUnreadHomes)
	c := &Client{
		Messages: messages,
		Homes:    homes,
		conn:     conn,
		closed:   make(chan struct{}),
		outcomes: map[uint64]chan bool{},
	}
	links := newTransport(self, c.now, c.write)
	c.transport = links
	c.node = NewNode(self, Driver{
		Now:      c.now,
		Transmit: func(peer Address, datagram []byte) { links.sendExpectingAnswer(links.peer(peer), datagram) },
		Dial:     links.connect,
		Close:    func(peer Address) { links.peer(peer).close() },
		Deliver:  func(m Message) { c.deliver(messages, m) },
		Settle:   func(id uint64, delivered bool) { trySend(c.outcomes[id], delivered) },
		Home:     func(peer Address) { trySend(homes, peer) },
	})
	links.node = c.node
	go func() {
		c.readUntilClosed()
		close(messages)
		close(homes)
		close(c.closed)
	}()
	return c
}

// Close closes the socket and the channels, and ends every waiting Send. It may be called again.
// Confirm what is safe first: afterwards no proof leaves, even for messages that Messages still holds.
func (c *Client) Close() error {
	err := c.conn.Close()
	<-c.closed
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (c *Client) isClosed() bool {
	select {
	case <-c.closed:
		return true
	default:
		return false
	}
}

// Join resolves an invite, and dials its nodes whenever no relay is linked. It does not wait for a link.
func (c *Client) Join(text string) error {
	if c.isClosed() {
		return net.ErrClosed
	}
	invite, err := ParseInvite(text)
	if err != nil {
		return err
	}
	joined := false
	for _, contact := range concat([]Contact{invite.Maker}, invite.Relays) {
		places := resolve(contact.Places)
		if len(places) > 0 && contact.Address != c.node.self.Address {
			c.step(func() { c.node.Join(contact.Address, places) })
			joined = true
		}
	}
	if !joined {
		return errors.New("tom: the invite has no place to dial")
	}
	return nil
}

// Members returns invites to store, and to give to Join at the next start: the inviter may be gone by then.
func (c *Client) Members() (invites []string) {
	c.step(func() { invites = c.node.Members() })
	return invites
}

// Confirm gives the sender of m its proof. Call it once m is safe.
// Five minutes after m has expired it is too late, and Confirm sends nothing.
func (c *Client) Confirm(m Message) { c.step(func() { c.node.Confirm(m) }) }

// deliver never loses m: the channel holds as many messages as can be unconfirmed, so a full one has stale ones.
func (c *Client) deliver(messages chan Message, m Message) {
	if len(messages) == cap(messages) {
		seen := map[[32]byte]bool{m.Hash: true} // A message can come again after it was forgotten.
		for _, unread := range drain(messages) {
			if c.node.inbox.unconfirmed[unread.Hash] != nil && !seen[unread.Hash] {
				seen[unread.Hash] = true
				trySend(messages, unread)
			}
		}
	}
	trySend(messages, m)
}

// now stands still during a step, so that no timer falls due between two checks.
func (c *Client) now() time.Time { return c.stepTime }

// write treats an error as a lost packet, which the protocol repairs.
func (c *Client) write(packet []byte, to netip.AddrPort) {
	_, _ = c.conn.WriteToUDPAddrPort(packet, to)
}

func (c *Client) readUntilClosed() {
	buffer := make([]byte, maxPacket+1) // One more byte shows that a packet is too long.
	for {
		size, from, err := c.conn.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		// After a timeout the packet is empty, and the step only runs the timers.
		c.step(func() { c.transport.receive(buffer[:size], unmapped(from)) })
	}
}

// step applies an input, and sets the socket's deadline to the next timer.
func (c *Client) step(input func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stepTime = time.Now()
	input()
	// The node has to see which links went down, and the transport what the node then dialled.
	c.transport.poll()
	c.transport.wake = c.node.Poll()
	c.transport.poll()
	_ = c.conn.SetReadDeadline(c.transport.wake) // The next read notices a closed socket.
}

// resolve leaves out the placeholders, and the names that it cannot find.
func resolve(places []string) []netip.AddrPort {
	var resolved []netip.AddrPort
	for _, place := range places {
		if place == ticketPlace || place == tabPlace {
			continue
		}
		found, err := net.ResolveUDPAddr("udp", place)
		if err == nil {
			resolved = append(resolved, unmapped(found.AddrPort()))
		}
	}
	return resolved
}

// unmapped undoes the IPv6 form in which a socket for both families reports an IPv4 address.
func unmapped(place netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(place.Addr().Unmap(), place.Port())
}

func trySend[T any](channel chan T, value T) {
	select {
	case channel <- value:
	default:
	}
}

func drain[T any](channel chan T) []T {
	var values []T
	for {
		select {
		case value := <-channel:
			values = append(values, value)
		default:
			return values
		}
	}
}
