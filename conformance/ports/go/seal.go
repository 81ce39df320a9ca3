package tom

const (
	sealFlags = classNormal | flagCommit
	// identityKid names the recipient's identity key. Other kids name prekeys, which a client lacks.
	identityKid = 0
	// minSealPayload is pflags and the type of a content.
	minSealPayload = 2
)

// Bits of pflags.
const (
	pflagSign      = 0x01
	pflagOffer     = 0x02
	reservedPflags = 0xC0
)

// Opened is what a SEAL or a DATA holds.
type Opened struct {
	From    Address
	Counter uint32 // of a DATA
	Offer   []byte // the sid that a SEAL offers, or nil
	Content []byte
	Secret  []byte
}

func sealPrologue(flags int, expiry uint32, kid int, recipient Address) []byte {
	return pack("ToM1-seal", kindSeal, flags, expiry, kid, recipient[:])
}

func sealSecret(noise handshake) []byte { return mac(noise.ck, "tom-ack")[:secretSize] }

func writeSeal(self *Identity, to Address, expiry uint32, payload []byte) (raw, secret []byte) {
	static := to.X25519()
	prologue := sealPrologue(sealFlags, expiry, identityKid, to)
	// Different messages get different keys even from a generator that a snapshot has rolled back.
	ephemeral := mac(random(keySize), prologue, payload)
	noise := newHandshake(prologue, static)
	message := noise.writeMessage1(self, static, ephemeral, payload)
	secret = sealSecret(noise)
	header := pack(kindSeal, sealFlags, maxHops, expiry, to.Handle())
	return pack(header, identityKid, commitment(expiry, to, secret), message), secret
}

// openSeal also returns the handshake, which a session would continue.
func openSeal(self *Identity, e envelope) (Opened, handshake, bool) {
	noise := newHandshake(sealPrologue(e.flags, e.expiry, e.kid, self.Address), self.xPublic)
	r := newReader(noise.readMessage1(self, e.body))
	pflags := r.u8()
	sender, authentic := noise.initiator(self, pflags&pflagSign)
	opened := Opened{From: sender, Secret: sealSecret(noise)}
	if pflags&pflagOffer != 0 {
		opened.Offer = r.take(sidSize)
	}
	opened.Content = r.rest
	wellFormed := pflags&reservedPflags == 0 && len(opened.Content) > 0
	return opened, noise, authentic && wellFormed && e.commitsTo(self.Address, opened.Secret)
}
