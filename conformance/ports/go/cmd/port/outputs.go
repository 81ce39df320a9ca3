package main

import (
	"net/netip"

	"tom"
)

func (p *port) emit(output object) { p.outputs = append(p.outputs, output) }

func (p *port) transmit(peer tom.Address, datagram []byte) {
	p.emit(object{"is": "transmit", "link": p.links[peer], "bytes": hexBytes(datagram)})
}

func (p *port) dial(peer tom.Address, places []netip.AddrPort) {
	var candidates []place
	for _, candidate := range places {
		candidates = append(candidates, place{IP: candidate.Addr(), Port: candidate.Port()})
	}
	p.emit(object{"is": "dial", "pk": hexBytes(peer[:]), "candidates": candidates})
}

func (p *port) close(peer tom.Address) {
	p.emit(object{"is": "close", "link": p.links[peer]})
	delete(p.links, peer)
}

func (p *port) deliver(m tom.Message) {
	p.unconfirmed = append(p.unconfirmed, m)
	p.emit(object{"is": "deliver", "from": hexBytes(m.From[:]), "message": messageID(m.ID), "payload": hexBytes(m.Body)})
}

func (p *port) settle(id uint64, delivered bool) {
	state := "expired"
	if delivered {
		state = "delivered"
	}
	p.emit(object{"is": "state", "message": messageID(id), "state": state})
}
