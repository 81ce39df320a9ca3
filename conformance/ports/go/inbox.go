package tom

import "time"

const (
	maxSeals                = 20000
	maxSealsPerSender       = maxSeals / 4
	maxRemembered           = 10000
	maxUnconfirmed          = 1024
	maxUnconfirmedPerSender = maxUnconfirmed / 4
	maxEnvelopesPerMessage  = 64
	sweepPause              = 30 * time.Second
)

// A receipt is what is remembered of an envelope, to answer its copies.
type receipt struct {
	ref            uint64
	expiry         uint32
	secret         []byte
	sender         Address
	neighbour      Address // who brought the latest copy
	offeredSession uint32  // our sid, or 0
	wantsAck       bool
	acknowledged   bool
}

func newReceipt(l *link, e envelope, opened Opened, c content) *receipt {
	return &receipt{
		ref:       e.ref,
		expiry:    e.expiry,
		secret:    opened.Secret,
		sender:    opened.From,
		neighbour: l.peer,
		wantsAck:  c.wantsAck,
	}
}

// isExpired reports whether copies of the envelope are dropped by now.
func (r *receipt) isExpired(now time.Time) bool { return secondsUntil(r.expiry, now) < -clockSkew }

// An inbox remembers envelopes by their ref, and messages by their hash.
type inbox struct {
	seals             map[uint64]*receipt // Anybody can replay a SEAL, so none is evicted before it expires.
	sealCounts        tally
	data              recent[uint64, *receipt]
	unconfirmed       map[[32]byte][]*receipt
	unconfirmedCounts tally
	confirmed         recent[[32]byte, bool]
	decryptions       bucket
	nextSweep         time.Time
}

func newInbox() inbox {
	return inbox{
		seals:             map[uint64]*receipt{},
		sealCounts:        tally{},
		data:              newRecent[uint64, *receipt](maxRemembered),
		unconfirmed:       map[[32]byte][]*receipt{},
		unconfirmedCounts: tally{},
		confirmed:         newRecent[[32]byte, bool](maxRemembered),
	}
}

func (b *inbox) receiptFor(e envelope) *receipt {
	if e.kind == kindSeal {
		return b.seals[e.ref]
	}
	return b.data.get(e.ref)
}

func (b *inbox) hasRoomForSeal(sender Address) bool {
	return len(b.seals) < maxSeals && b.sealCounts[sender] < maxSealsPerSender
}

func (b *inbox) rememberSeal(r *receipt) {
	b.seals[r.ref] = r
	b.sealCounts[r.sender]++
}

func (b *inbox) forgetSeal(r *receipt) {
	delete(b.seals, r.ref)
	b.sealCounts.release(r.sender)
}

func (b *inbox) needsConfirmation(m *Message) bool { return m != nil && !b.confirmed.get(m.Hash) }

func (b *inbox) hasRoomFor(m *Message) bool {
	if !b.needsConfirmation(m) {
		return true
	}
	if receipts, ok := b.unconfirmed[m.Hash]; ok {
		return len(receipts) < maxEnvelopesPerMessage
	}
	return len(b.unconfirmed) < maxUnconfirmed && b.unconfirmedCounts[m.From] < maxUnconfirmedPerSender
}

func (b *inbox) forgetUnconfirmed(hash [32]byte) {
	if receipts, ok := b.unconfirmed[hash]; ok {
		delete(b.unconfirmed, hash)
		b.unconfirmedCounts.release(receipts[0].sender)
	}
}

// expireUnconfirmed frees the room of messages that the application refuses by never confirming them.
func (b *inbox) expireUnconfirmed(now time.Time) {
	for hash, receipts := range b.unconfirmed {
		live := find(receipts, func(r *receipt) bool { return !r.isExpired(now) })
		if live == nil {
			b.forgetUnconfirmed(hash)
		}
	}
}

// sweep forgets what has had its time. It pauses between runs, since it walks whole tables.
func (n *Node) sweep() {
	if n.now().Before(n.inbox.nextSweep) {
		return
	}
	n.inbox.nextSweep = n.now().Add(sweepPause)
	for _, r := range n.inbox.seals {
		if r.isExpired(n.now()) {
			n.inbox.forgetSeal(r)
		}
	}
	n.inbox.expireUnconfirmed(n.now())
	n.forgetOldSessions()
}
