package tom

import (
	"encoding/binary"
	"time"
)

var le, be = binary.LittleEndian, binary.BigEndian

// cat writes a layout. An int is one byte, and wider integers are little endian.
func cat(fields ...any) (b []byte) {
	for _, field := range fields {
		switch v := field.(type) {
		case int:
			b = append(b, byte(v))
		case uint16:
			b = le.AppendUint16(b, v)
		case uint32:
			b = le.AppendUint32(b, v)
		case uint64:
			b = le.AppendUint64(b, v)
		case string:
			b = append(b, v...)
		default:
			b = append(b, v.([]byte)...)
		}
	}
	return b
}

// A reader reads a layout. Past the end it yields zeros, and done reports the fault.
type reader struct {
	rest []byte
	bad  bool
}

func (r *reader) need(ok bool) { r.bad = r.bad || !ok }
func (r *reader) done() bool   { return !r.bad && len(r.rest) == 0 }
func (r *reader) u8() int      { return int(r.take(1)[0]) }
func (r *reader) u16() int     { return int(le.Uint16(r.take(2))) }
func (r *reader) u32() uint32  { return le.Uint32(r.take(4)) }
func (r *reader) u64() uint64  { return le.Uint64(r.take(8)) }

func (r *reader) take(n int) (b []byte) {
	if n > len(r.rest) {
		r.rest, r.bad = nil, true
		return make([]byte, n)
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}

func (r *reader) varint() []byte {
	v, n := binary.Uvarint(r.rest)
	shortest := binary.AppendUvarint(nil, v)
	r.need(n == len(shortest) && v < 1<<32)
	return r.take(len(shortest))
}

func (r *reader) frame() (kind int, body *reader) {
	return r.u8(), &reader{rest: r.take(r.u16())}
}

func frame(kind int, fields ...any) []byte {
	body := cat(fields...)
	return cat(kind, uint16(len(body)), body)
}

// A recent is a map that holds the last size entries, and at most twice as many.
type recent[K comparable, V any] struct {
	size       int
	young, old map[K]*V
}

func (t *recent[K, V]) get(k K) *V {
	if v := t.young[k]; v != nil {
		return v
	}
	return t.old[k]
}

func (t *recent[K, V]) put(k K, v *V) {
	if t.young == nil || len(t.young) >= t.size {
		t.young, t.old = map[K]*V{}, t.young
	}
	t.young[k] = v
}

// filter returns a new slice with the elements that pass.
func filter[T any](all []T, pass func(T) bool) (some []T) {
	for _, v := range all {
		if pass(v) {
			some = append(some, v)
		}
	}
	return some
}

// A clock tells the time, and notes the earliest timer that was not yet due.
type clock struct {
	now  func() time.Time
	wake time.Time
}

// in starts a timer.
func (c *clock) in(d time.Duration) time.Time {
	t := c.now().Add(d)
	c.due(t)
	return t
}

func (c *clock) due(t time.Time) bool {
	ahead := t.After(c.now())
	if ahead && (c.wake.IsZero() || t.Before(c.wake)) {
		c.wake = t
	}
	return !ahead
}

// elapsed reports whether d has passed since start. The zero time is a stopped timer.
func (c *clock) elapsed(start time.Time, d time.Duration) bool {
	return !start.IsZero() && c.due(start.Add(d))
}

// allow takes a token from a bucket, which is stored as the time when it is full again.
func (c *clock) allow(full *time.Time, tokens, per time.Duration) bool {
	if full.Before(c.now()) {
		*full = c.now()
	}
	if full.Add(per / tokens).After(c.now().Add(per)) {
		return false
	}
	*full = full.Add(per / tokens)
	return true
}

func doubled(pause, limit time.Duration) time.Duration {
	if 2*pause > limit {
		return limit
	}
	return 2 * pause
}
