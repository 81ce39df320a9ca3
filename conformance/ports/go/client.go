// Package tom is a client of ToM, a messaging protocol with proof of delivery.
// Most programs need only a Client. A Node is the same protocol without I/O.
package tom

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"
)

// A Client is a node on a UDP socket. It is safe for concurrent use.
type Client struct {
	// Messages yields what arrives. Confirm each message, or its sender gets no proof.
	Messages <-chan Message
	// Homes yields each new home. Reading it is optional.
	Homes <-chan Address

	mu      sync.Mutex
	now     time.Time
	conn    *net.UDPConn
	node    *Node
	links   *transport
	waiting map[uint64]chan bool
	closed  chan struct{}
}

// NewClient runs a client on conn. Closing conn ends the client, and closes its channels.
func NewClient(me *Identity, conn *net.UDPConn) *Client {
	messages, homes := make(chan Message, maxUnconfirmed), make(chan Address, 16)
	c := &Client{Messages: messages, Homes: homes, conn: conn, waiting: map[uint64]chan bool{}, closed: make(chan struct{})}
	t := &transport{me: me, secrets: [2][]byte{random(32), random(32)}}
	t.now, t.processed.size = func() time.Time { return c.now }, 80*240
	t.write = func(b []byte, to netip.AddrPort) { conn.WriteToUDPAddrPort(b, to) } // An error is a loss.
	t.node = NewNode(me, Driver{
		Now:      t.now,
		Transmit: func(peer Address, b []byte) { t.send(t.peer(peer), b, true) },
		Dial: func(peer Address, places []netip.AddrPort) {
			t.peer(peer).dialed = true
			t.dial(t.peer(peer), places)
		},
		Close:   func(peer Address) { t.peer(peer).close() },
		Deliver: func(m Message) { offer(messages, m) },
		Settle:  func(id uint64, delivered bool) { offer(c.waiting[id], delivered) },
		Home:    func(peer Address) { offer(homes, peer) },
	})
	c.node, c.links = t.node, t
	go func() {
		for buffer := make([]byte, 1281); ; {
			size, from, err := conn.ReadFromUDPAddrPort(buffer)
			if errors.Is(err, net.ErrClosed) {
				break
			}
			c.step(func() { t.receive(buffer[:size], unmapped(from)) })
		}
		close(c.closed)
		close(messages)
		close(homes)
	}()
	return c
}

func offer[T any](to chan T, v T) {
	select {
	case to <- v:
	default:
	}
}

func unmapped(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }

// step gives the node an input, and lets the socket's deadline wake it for the next timer.
func (c *Client) step(input func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = time.Now()
	input()
	c.links.poll()
	c.links.wake = c.node.Poll()
	c.links.poll()
	c.conn.SetReadDeadline(c.links.wake)
}

// Join resolves an invite, and dials its nodes whenever no relay is linked. It does not wait for a link.
func (c *Client) Join(invite string) error {
	contacts, err := ParseInvite(invite)
	if err != nil {
		return err
	}
	err = errors.New("tom: the invite has no place to dial")
	for _, contact := range contacts {
		var places []netip.AddrPort
		for _, place := range filter(contact.Places, func(p string) bool { return p != "0.0.0.0:1" && p != "tab.invalid:1" }) {
			if at, err := net.ResolveUDPAddr("udp", place); err == nil {
				places = append(places, unmapped(at.AddrPort()))
			}
		}
		if places != nil && contact.Address != c.node.me.Address {
			c.step(func() { c.node.Join(contact.Address, places) })
			err = nil
		}
	}
	return err
}

// Send sends a message and waits. It returns nil only once the recipient has proven delivery.
// If ctx ends first, the message stays under way.
func (c *Client) Send(ctx context.Context, to Address, body []byte) (err error) {
	id, settled := uint64(0), make(chan bool, 1)
	c.step(func() {
		if id, err = c.node.Send(to, body); err == nil {
			c.waiting[id] = settled
		}
	})
	if err != nil {
		return err
	}
	defer c.step(func() { delete(c.waiting, id) })
	select {
	case delivered := <-settled:
		if !delivered {
			return ErrExpired
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.closed:
		return net.ErrClosed
	}
}

// Confirm gives the sender of m its proof. Call it once m is safe.
func (c *Client) Confirm(m Message) { c.step(func() { c.node.Confirm(m) }) }
