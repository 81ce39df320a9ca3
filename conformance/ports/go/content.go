package tom

// The first byte of a content is a type and two flags.
const (
	contentPad        = 0
	contentBytes      = 1
	contentRead       = 2
	contentCandidates = 3

	contentTypeMask = 0x3F
	contentHasOrig  = 0x40
	contentWantsAck = 0x80
)

// A Message is what somebody has sent. Its sender gets the proof once it is confirmed.
type Message struct {
	From Address
	ID   uint64
	Body []byte
	Hash [32]byte // Store it to recognise the message if it comes again after a restart.
}

// A content is what a SEAL or a DATA says.
type content struct {
	usable   bool
	wantsAck bool
	message  *Message // nil unless it is for the application
}

func parseContent(opened Opened, ref uint64) content {
	r := newReader(opened.Content)
	first := r.u8()
	id := ref
	if first&contentHasOrig != 0 {
		id = r.u64()
	}
	if r.malformed {
		return content{}
	}
	c := content{wantsAck: first&contentWantsAck != 0}
	switch first & contentTypeMask {
	case contentPad:
		c.usable = true
	case contentBytes:
		c.usable = true
		c.message = &Message{From: opened.From, ID: id, Body: r.rest}
		// The id alone is not enough: a sender that is restored from a snapshot can use one twice.
		copy(c.message.Hash[:], hash(opened.From[:], id, r.rest))
	case contentRead:
		c.usable = len(r.rest) > 0 && len(r.rest)%refSize == 0
	case contentCandidates:
		r.candidates(maxCandidates)
		c.usable = r.done()
	}
	return c
}

// isSessionRequest reports whether a content is an empty PAD.
func isSessionRequest(raw []byte) bool {
	return len(raw) == 1 && raw[0]&^contentWantsAck == contentPad
}
