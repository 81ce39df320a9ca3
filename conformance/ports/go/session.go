package tom

import (
	"math"
	"time"
)

const (
	epochSize      = 64
	maxEpochsAhead = 16
	maxOpenEpochs  = 20
	// initiatorDirection is the direction of all DATA to a client, which offers no session.
	initiatorDirection = 0
	responderDirection = 1
)

// A session is the receiving half of a session that a sender has offered.
type session struct {
	sender  Address
	sid     uint32
	offer   []byte
	ackRoot []byte
	resp    []byte // nil once a DATA shows that it has arrived
	began   time.Time
	top     uint32
	epochs  []*epoch // the open ones, oldest first; never empty
}

// An epoch is 64 counters with one key. The steps of its ratchet are its number.
type epoch struct {
	ratchet
	spent      uint64 // one bit for each counter
	superseded time.Time
}

func counterBit(counter uint32) uint64 { return 1 << (counter % epochSize) }

func (s *session) newestEpoch() *epoch { return s.epochs[len(s.epochs)-1] }

func (s *session) epochOf(counter uint32) *epoch {
	return find(s.epochs, func(e *epoch) bool { return e.steps == counter/epochSize })
}

// open decrypts a DATA, and changes nothing. The caller checks the commitment.
func (s *session) open(recipient Address, e envelope) (Opened, bool) {
	counter, ok := s.rebuildCounter(e.n16)
	key := s.keyFor(counter)
	if !ok || key == nil {
		return Opened{}, false
	}
	ad := pack("ToM1-data", kindData, e.flags, e.expiry, recipient[:], e.sid, counter)
	content, ok := decrypt(key, uint64(counter), ad, e.body)
	return Opened{From: s.sender, Counter: counter, Content: content, Secret: s.secret(counter, e.body)}, ok
}

// rebuildCounter returns the counter nearest to top that ends in n16.
func (s *session) rebuildCounter(n16 uint16) (uint32, bool) {
	offset := int16(n16 - uint16(s.top))
	counter := int64(s.top) + int64(offset)
	if counter < 0 {
		counter += 1 << 16
	}
	return uint32(counter), counter <= math.MaxUint32
}

// keyFor returns nil for a counter that is spent, too old or too far ahead.
func (s *session) keyFor(counter uint32) []byte {
	if open := s.epochOf(counter); open != nil && open.spent&counterBit(counter) == 0 {
		return open.key
	}
	number := counter / epochSize
	newest := s.newestEpoch()
	if number > newest.steps && number <= newest.steps+maxEpochsAhead {
		return newest.advancedTo(number).key
	}
	return nil
}

func (s *session) secret(counter uint32, sealed []byte) []byte {
	return hash("tom-ackb", encrypt(s.ackRoot, uint64(counter), sealed, nil))[:secretSize]
}

// spend records that a DATA with this counter has authenticated.
func (s *session) spend(counter uint32, now time.Time) {
	s.resp = nil
	if counter > s.top {
		s.top = counter
	}
	s.openEpochsUpTo(counter/epochSize, now)
	current := s.epochOf(counter)
	current.spent |= counterBit(counter)
	if current.spent == math.MaxUint64 {
		s.openEpochsUpTo(current.steps+1, now) // Its key is the only way to the next.
		s.epochs = without(s.epochs, current)
	}
}

func (s *session) openEpochsUpTo(number uint32, now time.Time) {
	for s.newestEpoch().steps < number {
		newest := s.newestEpoch()
		newest.superseded = now
		s.epochs = append(s.epochs, &epoch{ratchet: newest.advancedTo(newest.steps + 1)})
		if len(s.epochs) > maxOpenEpochs {
			s.epochs = without(s.epochs, s.epochs[0])
		}
	}
}
