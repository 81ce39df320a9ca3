package tom

// These values are those of the chapter "Write a client".

import (
	"bytes"
	"strings"
	"testing"
)

const knownAddress = "tom1qrgy4v3jws4mf2e6zd5t63s4unndqgj2kudqz6a0s5s2xvkfw7rnw4lysdd"

var (
	knownInit = unhex("a1985bab5b38ab664bd86f77d7e66bdd9ae0792913a94fd8b33a1260027e4b46c1f4884c67c51e5e1fb5de2d5cdb4884" +
		"45383e6bae9044905bce2626fcefa72afa9802e043d77467bafb277ffaae841559e3c829e44e827b6ba4820444a5fb48" +
		"1cc20ff927077e6e4f0258c7557da03a8afa5a4137")
	knownResp = unhex("a2219e4d80985bab5b219e4d800da968d2a5fcb009c784f4746c7138edb9ee4844b739e830b05cf424802f1fb56adffe" +
		"95810fba2775ea2c2f6be0b18c5404f3f8")
	knownSeal = unhex("11220800d2496bb2b4aba0d083885c00c919440aa1e7762f7b0d47d93427f8311160781c7c733fd89f88970aef490d8a" +
		"a0ee19a4cb8a1b14ba9dd566a6c4cdf878b18bab40c156a7f67e0cf90ec16eb3a8954bafedb4106477f2f871fabfcf4e" +
		"eaaf132bcf4c7bb8506a0749b6d3b18047996022d1a3b83fcbd411f84b6b6829e0276561d13204")
	knownData = unhex("13220800d2496bb2b4aba0d083885c9f79a78241000c0ad51ce3f02ba367c3e46f614ac18509d4d5ab85665ede4f468c" +
		"c0642b")
)

func TestSeedGivesTheKnownKeysAndAddress(t *testing.T) {
	expect(t, "x_pk", alice.xPublic, unhex("7a46e129fd805047448437e4744f1f1576be8c449fdf57e0c580d36c5cfc6668"))
	expect(t, "handle", alice.handle, unhex("eca41b573ce51520"))
	expect(t, "address", alice.Address, knownAddress)
}

func TestAddressNeedsOneCaseAndItsChecksum(t *testing.T) {
	for text, valid := range map[string]bool{
		knownAddress:                  true,
		strings.ToUpper(knownAddress): true,
		"T" + knownAddress[1:]:        false,
		knownAddress[:62] + "q":       false,
	} {
		_, err := ParseAddress(text)
		expect(t, text, err == nil, valid)
	}
}

func TestHandshakeGivesTheKnownPackets(t *testing.T) {
	init, ok := readInit(bob, knownInit)
	expect(t, "valid", ok, true)
	expect(t, "sender", init.sender, alice.Address)
	expect(t, "t_ms", pack(init.timeMs), unhex("7b505c18a3010000"))
	initiatorKey := repeated(0x55)
	responderKey := repeated(0x66)
	expect(t, "INIT", newDial(alice, bob.Address, init.sid, init.timeMs, initiatorKey[:]).init, knownInit)
	expect(t, "RESP", init.answer(responderKey[:]).resp, knownResp)
}

func TestKnownSealIsDeliveredAndItsOfferAccepted(t *testing.T) {
	n := newTestNode(bob, alice)
	n.hearEnvelope(knownSeal)
	expect(t, "body", string(n.delivered[0].Body), "hello ToM")
	expect(t, "sid", pack(n.sessions[0].sid), unhex("9f79a782"))
	n.Confirm(n.delivered[0])
	proof := unhex("1756843cc03e9953" + "520497c287c0f9b01ba4a5c962273638")
	expect(t, "the ACK ends in ref and secret", bytes.HasSuffix(n.hear(nil), proof), true)
}

func TestKnownDataGivesTheKnownSecret(t *testing.T) {
	seal, _ := parseEnvelope(knownSeal)
	_, noise, _ := openSeal(bob, seal)
	ephemeral := repeated(0x44)
	noise.writeMessage2(ephemeral[:], nil)
	key, _ := noise.split()
	s := session{ackRoot: mac(noise.ck, "tom-ackroot"), epochs: []*epoch{{ratchet: key}}}

	data, _ := parseEnvelope(knownData)
	opened, _ := s.open(bob.Address, data)
	expect(t, "content", opened.Content, pack(contentBytes|contentWantsAck, "again"))
	expect(t, "n", opened.Counter, 65)
	expect(t, "secret", opened.Secret, unhex("d9aebafffa2ab268a61bd5ae686232f9"))
}
