// Port is the conformance port of the Go client. It answers one JSON request a line.
package main

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"log"
	"net/netip"
	"os"
	"strings"
	"time"

	"tom"
)

type object = map[string]any

// blob is bytes, in hex.
type blob []byte

func (b blob) MarshalText() ([]byte, error) { return []byte(hex.EncodeToString(b)), nil }

func (b *blob) UnmarshalText(text []byte) (err error) {
	*b, err = hex.DecodeString(string(text))
	return err
}

func (b blob) key() (k [32]byte) {
	copy(k[:], b)
	return k
}

func id(n uint64) blob { return binary.LittleEndian.AppendUint64(nil, n) }

type place struct {
	IP   netip.Addr `json:"ip"`
	Port uint16     `json:"port"`
}

type request struct {
	ID                                json.RawMessage
	Do, What, Text, Profile           string
	Seed, Pk, Bytes, To, Key, AckRoot blob
	Bound                             bool
	Top, Dir                          uint32
	Now, Unix                         int64
	In                                input
}

type input struct {
	Is                                    string
	Link                                  uint32
	Dialed                                bool
	Observed                              place
	Pk, Bytes, To, Payload, From, Message blob
}

// A port holds the node, and translates between the runner's links and the node's peers.
type port struct {
	node        *tom.Node
	zero, now   time.Time
	links       map[tom.Address]uint32
	unconfirmed []tom.Message
	out         []object
}

func main() {
	var p port
	lines, replies := bufio.NewScanner(os.Stdin), json.NewEncoder(os.Stdout)
	for lines.Buffer(nil, 1<<24); lines.Scan(); {
		var r request
		reply := object{"unsupported": "a client does not know this request"}
		switch err := json.Unmarshal(lines.Bytes(), &r); {
		case err != nil:
			reply = object{"unsupported": err.Error()}
		case r.Do == "hello":
			reply = object{"name": "tom-go", "version": "0.1", "language": "Go", "spec": "0.2", "profiles": []string{"client"}}
		case r.Do == "inspect":
			reply = inspect(r)
		case r.Do == "reset" && strings.HasPrefix(r.Profile, "client"):
			reply = p.reset(r)
		case r.Do == "step" && p.node != nil:
			reply = p.step(r.Now, r.In)
		}
		reply["id"] = r.ID
		if err := replies.Encode(reply); err != nil {
			log.Fatal(err)
		}
	}
}

func inspect(r request) object {
	is, ok := object{}, true
	switch r.What {
	case "identity":
		a := tom.NewIdentity(r.Seed.key()).Address
		is = object{"pk": blob(a[:]), "handle": blob(a.Handle()), "address": a.String()}
	case "address":
		a, err := tom.ParseAddress(r.Text)
		is, ok = object{"pk": blob(a[:])}, err == nil
	case "key":
		a := tom.Address(r.Pk.key())
		is, ok = object{"xPk": blob(a.X25519()), "handle": blob(a.Handle())}, len(r.Pk) == 32 && a.Valid()
	case "invite":
		contacts, err := tom.ParseInvite(r.Text)
		if ok = err == nil; ok {
			is = object{"address": contacts[0].Address.String(), "places": contacts[0].Places, "relays": relays(contacts[1:])}
		}
	case "open":
		o, valid := tom.InspectSeal(tom.NewIdentity(r.Seed.key()), r.Bytes)
		payload := object{"content": blob(o.Content)}
		if o.Offer != nil {
			payload["sid"] = blob(o.Offer)
		}
		is, ok = object{"from": blob(o.From[:]), "ackSecret": blob(o.Secret), "payload": payload}, valid
	case "openData":
		if r.Dir != 0 {
			return object{"unsupported": "a client only answers sessions"}
		}
		o, valid := tom.InspectData(r.To.key(), r.Key.key(), r.AckRoot.key(), r.Bound, r.Top, r.Bytes)
		is, ok = object{"n": o.N, "content": blob(o.Content), "ackSecret": blob(o.Secret)}, valid
	default:
		return object{"unsupported": "a client does not know this function"}
	}
	if !ok {
		return object{"refused": true}
	}
	return object{"is": is}
}

func relays(contacts []tom.Contact) []string {
	list := []string{}
	for _, c := range contacts {
		for _, place := range c.Places {
			if place != "0.0.0.0:1" {
				list = append(list, c.Address.String()+"@"+place)
			}
		}
	}
	return list
}

func (p *port) emit(output object) { p.out = append(p.out, output) }

func (p *port) reset(r request) object {
	me, now := tom.NewIdentity(r.Seed.key()), time.Unix(r.Unix, 0)
	*p = port{now: now, zero: now.Add(-time.Duration(r.Now) * time.Millisecond), links: map[tom.Address]uint32{}}
	p.node = tom.NewNode(me, tom.Driver{
		Now: func() time.Time { return p.now },
		Transmit: func(peer tom.Address, datagram []byte) {
			p.emit(object{"is": "transmit", "link": p.links[peer], "bytes": blob(datagram)})
		},
		Dial: func(peer tom.Address, places []netip.AddrPort) {
			var candidates []place
			for _, at := range places {
				candidates = append(candidates, place{at.Addr(), at.Port()})
			}
			p.emit(object{"is": "dial", "pk": blob(peer[:]), "candidates": candidates})
		},
		Close: func(peer tom.Address) {
			p.emit(object{"is": "close", "link": p.links[peer]})
			delete(p.links, peer)
		},
		Deliver: func(m tom.Message) {
			p.unconfirmed = append(p.unconfirmed, m)
			p.emit(object{"is": "deliver", "from": blob(m.From[:]), "message": id(m.ID), "payload": blob(m.Body)})
		},
		Settle: func(message uint64, delivered bool) {
			state := "expired"
			if delivered {
				state = "delivered"
			}
			p.emit(object{"is": "state", "message": id(message), "state": state})
		},
		Home: func(tom.Address) {},
	})
	return object{"pk": blob(me.Address[:])}
}

func (p *port) peer(link uint32) (tom.Address, bool) {
	for peer, number := range p.links {
		if number == link {
			return peer, true
		}
	}
	return tom.Address{}, false
}

func (p *port) step(now int64, in input) object {
	p.now, p.out = p.zero.Add(time.Duration(now)*time.Millisecond), []object{}
	reply := object{"verdict": "accepted"}
	peer, up := p.peer(in.Link)
	switch in.Is {
	case "tick":
	case "up":
		if up && peer != in.Pk.key() {
			delete(p.links, peer)
			p.node.Down(peer)
		}
		if p.node.Up(in.Pk.key(), netip.AddrPortFrom(in.Observed.IP, in.Observed.Port), in.Dialed) {
			p.links[in.Pk.key()] = in.Link
		} else {
			reply["verdict"] = "refused"
		}
	case "down":
		if up {
			delete(p.links, peer)
			p.node.Down(peer)
		}
	case "dialFailed":
		if _, linked := p.links[in.Pk.key()]; !linked {
			p.node.Down(in.Pk.key())
		}
	case "datagram":
		if up {
			p.node.Receive(peer, in.Bytes)
		}
	case "send":
		if message, err := p.node.Send(in.To.key(), in.Payload); err == nil {
			reply["message"] = id(message)
		} else {
			reply["verdict"] = "refused"
		}
	case "taken":
		for i, m := range p.unconfirmed {
			if m.From == in.From.key() && string(id(m.ID)) == string(in.Message) {
				p.unconfirmed = append(p.unconfirmed[:i], p.unconfirmed[i+1:]...)
				p.node.Confirm(m)
				break
			}
		}
	default:
		return object{"unsupported": "a client does not know the input " + in.Is}
	}
	if wake := p.node.Poll(); !wake.IsZero() {
		reply["wake"] = (wake.Sub(p.zero) + time.Millisecond - 1).Milliseconds()
	}
	reply["out"] = p.out
	return reply
}
