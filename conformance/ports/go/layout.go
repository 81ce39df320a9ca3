package tom

import "encoding/binary"

// Sizes of fields, in bytes.
const (
	keySize    = 32
	tagSize    = 16
	secretSize = 16
	handleSize = 8
	refSize    = 8
	commitSize = 8
	sidSize    = 4
)

// pack writes a layout into a new slice. An int takes one byte, so that constants need no conversion.
func pack(fields ...any) []byte {
	var packed []byte
	for _, field := range fields {
		switch value := field.(type) {
		case int:
			packed = append(packed, byte(value))
		case uint16:
			packed = binary.LittleEndian.AppendUint16(packed, value)
		case uint32:
			packed = binary.LittleEndian.AppendUint32(packed, value)
		case uint64:
			packed = binary.LittleEndian.AppendUint64(packed, value)
		case string:
			packed = append(packed, value...)
		case []byte:
			packed = append(packed, value...)
		default:
			panic("tom: a layout has a field of an unknown type")
		}
	}
	return packed
}

// A reader reads a layout. Past the end it yields zeros, so that a parser checks for faults only once.
type reader struct {
	rest      []byte
	malformed bool
}

func newReader(input []byte) *reader { return &reader{rest: input} }

// require marks the input as malformed unless the condition holds.
func (r *reader) require(condition bool) {
	if !condition {
		r.malformed = true
	}
}

// done reports whether the input was well formed, and is used up.
func (r *reader) done() bool { return !r.malformed && len(r.rest) == 0 }

func (r *reader) take(size int) []byte {
	if size > len(r.rest) {
		r.rest = nil
		r.malformed = true
		return make([]byte, size)
	}
	taken := r.rest[:size]
	r.rest = r.rest[size:]
	return taken
}

func (r *reader) u8() int     { return int(r.take(1)[0]) }
func (r *reader) u16() int    { return int(binary.LittleEndian.Uint16(r.take(2))) }
func (r *reader) u32() uint32 { return binary.LittleEndian.Uint32(r.take(4)) }
func (r *reader) u64() uint64 { return binary.LittleEndian.Uint64(r.take(8)) }

// upTo reads a byte that may not exceed limit.
func (r *reader) upTo(limit int) int {
	value := r.u8()
	r.require(value <= limit)
	return value
}

func (r *reader) varint() uint64 {
	value, size := binary.Uvarint(r.rest)
	shortest := len(varint(value))
	r.require(size == shortest && value < 1<<32)
	r.take(shortest)
	return value
}

func varint(value uint64) []byte { return binary.AppendUvarint(nil, value) }
