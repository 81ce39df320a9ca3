package main

import (
	"bytes"
	"net/netip"
	"time"

	"tom"
)

// A port holds the node, and translates between the runner's links and the node's peers.
type port struct {
	node        *tom.Node
	origin      time.Time // when the runner's clock was at 0
	now         time.Time
	links       map[tom.Address]uint32
	unconfirmed []tom.Message
	outputs     []object
}

func (p *port) reset(r request) object {
	self := tom.NewIdentity(r.Seed.key())
	now := time.Unix(r.Unix, 0)
	origin := now.Add(-time.Duration(r.Now) * time.Millisecond)
	*p = port{now: now, origin: origin, links: map[tom.Address]uint32{}}
	p.node = tom.NewNode(self, tom.Driver{
		Now:      func() time.Time { return p.now },
		Transmit: p.transmit,
		Dial:     p.dial,
		Close:    p.close,
		Deliver:  p.deliver,
		Settle:   p.settle,
		Home:     func(tom.Address) {},
	})
	return object{"pk": hexBytes(self.Address[:])}
}

func (p *port) step(now int64, in input) object {
	p.now = p.origin.Add(time.Duration(now) * time.Millisecond)
	p.outputs = []object{}
	reply := p.apply(in)
	if reply == nil {
		return unsupported("a client does not know the input " + in.Is)
	}
	wake := p.node.Poll()
	if !wake.IsZero() {
		roundedUp := wake.Add(time.Millisecond - 1)
		reply["wake"] = roundedUp.Sub(p.origin).Milliseconds()
	}
	reply["out"] = p.outputs
	return reply
}

// apply returns nil for an unknown input.
func (p *port) apply(in input) object {
	switch in.Is {
	case "tick":
		return verdict(true)
	case "up":
		return p.up(in)
	case "send":
		return p.send(in)
	case "down":
		if peer, ok := p.peerOn(in.Link); ok {
			p.down(peer)
		}
	case "dialFailed":
		if _, linked := p.links[in.Pk.key()]; !linked {
			p.node.Down(in.Pk.key())
		}
	case "datagram":
		if peer, ok := p.peerOn(in.Link); ok {
			p.node.Receive(peer, in.Bytes)
		}
	case "taken":
		p.confirm(in)
	default:
		return nil
	}
	return verdict(true)
}

func verdict(accepted bool) object {
	if accepted {
		return object{"verdict": "accepted"}
	}
	return object{"verdict": "refused"}
}

func (p *port) peerOn(link uint32) (tom.Address, bool) {
	for peer, number := range p.links {
		if number == link {
			return peer, true
		}
	}
	return tom.Address{}, false
}

func (p *port) up(in input) object {
	peer := tom.Address(in.Pk.key())
	if former, ok := p.peerOn(in.Link); ok && former != peer {
		p.down(former)
	}
	accepted := p.node.Up(peer, netip.AddrPortFrom(in.Observed.IP, in.Observed.Port), in.Dialed)
	if accepted {
		p.links[peer] = in.Link
	}
	return verdict(accepted)
}

func (p *port) down(peer tom.Address) {
	delete(p.links, peer)
	p.node.Down(peer)
}

func (p *port) send(in input) object {
	id, err := p.node.Send(in.To.key(), in.Payload)
	reply := verdict(err == nil)
	if err == nil {
		reply["message"] = messageID(id)
	}
	return reply
}

// confirm takes the oldest match, since two messages can share an id.
func (p *port) confirm(in input) {
	for i, m := range p.unconfirmed {
		if m.From == in.From.key() && bytes.Equal(messageID(m.ID), in.Message) {
			p.unconfirmed = append(p.unconfirmed[:i], p.unconfirmed[i+1:]...)
			p.node.Confirm(m)
			return
		}
	}
}
