package tom

import (
	"bytes"
	"time"
)

// Types of frames.
const (
	frameHello       = 1
	frameEnvelope    = 2
	frameTaken       = 3
	frameReachAsk    = 5
	frameReachAnswer = 6
	framePing        = 8
	frameNeighbour   = 11
	frameFind        = 14
	frameFound       = 15
	frameKeep        = 16
	frameLinks       = 24
	frameRoute       = 25
	frameReply       = 26
	frameNear        = 27
	frameMembers     = 28
)

const (
	frameHeaderSize = 3
	maxFrame        = 1255
	// longFrameMark begins a datagram that holds part of a long frame, which a client does not read.
	longFrameMark = 0

	pingRequest = 0
	pingReply   = 1

	maxReachTTL     = 2
	distanceSelf    = 0
	distanceUnknown = 255

	trailerTrace    = 1
	trailerStamp    = 2
	traceEntrySize  = 6
	maxTraceEntries = 8
)

var (
	pingRate     = rate{tokens: 8, per: time.Minute}
	ringPingRate = rate{tokens: 60, per: time.Minute}
	reachRate    = rate{tokens: 8, per: time.Minute}
)

func frame(frameType int, fields ...any) []byte {
	body := pack(fields...)
	return pack(frameType, uint16(len(body)), body)
}

func (r *reader) frame() (frameType int, body *reader) {
	frameType = r.u8()
	size := r.u16()
	return frameType, newReader(r.take(size))
}

// Receive handles a datagram from a linked peer.
func (n *Node) Receive(peer Address, datagram []byte) {
	if len(datagram) > 0 && datagram[0] == longFrameMark {
		return
	}
	r := newReader(datagram)
	for len(r.rest) > 0 {
		frameType, body := r.frame()
		l := n.linkTo(peer) // An earlier frame may have closed the link.
		if l == nil || r.malformed {
			return
		}
		if frameHeaderSize+len(body.rest) <= maxFrame {
			n.onFrame(l, frameType, body)
		}
	}
}

func (n *Node) onFrame(l *link, frameType int, body *reader) {
	switch frameType {
	case frameHello:
		n.onHello(l, body)
	case frameEnvelope:
		n.onEnvelopeFrame(l, body)
	case frameReachAsk:
		n.onReachAsk(l, body)
	case framePing:
		n.onPing(l, body)
	case frameNeighbour:
		n.onNeighbour(l, body)
	case frameLinks:
		n.onLinks(l, body)
	case frameRoute:
		n.onRoute(l, body)
	case frameReply:
		n.onReply(l, body)
	}
}

func (n *Node) onPing(l *link, r *reader) {
	nonce := r.varint()
	reply := r.u8()
	if !r.done() || reply != pingRequest {
		return
	}
	limit := pingRate
	if l.features&featureRing != 0 {
		limit = ringPingRate
	}
	n.queueLimited(l, frame(framePing, varint(nonce), pingReply), &l.pings, limit)
}

func (n *Node) onReachAsk(l *link, r *reader) {
	handle := r.take(handleSize)
	nonce := r.varint()
	r.upTo(maxReachTTL)
	if !r.done() {
		return
	}
	distance := distanceUnknown
	if bytes.Equal(handle, n.self.handle) {
		distance = distanceSelf
	}
	n.queueLimited(l, frame(frameReachAnswer, handle, varint(nonce), distance), &l.reaches, reachRate)
}

func envelopeFrame(raw []byte) []byte { return frame(frameEnvelope, uint16(len(raw)), raw) }

func (n *Node) queueEnvelope(l *link, raw []byte) {
	l.lastEnvelope = n.now()
	n.queue(l, envelopeFrame(raw))
}

func (n *Node) onEnvelopeFrame(l *link, r *reader) {
	size := r.u16()
	raw := r.take(size)
	r.skipTrailers()
	e, ok := parseEnvelope(raw)
	if ok && r.done() {
		l.lastEnvelope = n.now()
		n.onEnvelope(l, e)
	}
}

func (r *reader) skipTrailers() {
	previousTag := -1
	for len(r.rest) > 0 {
		tag := r.u8()
		size := r.u8()
		r.take(size)
		r.require(tag > previousTag)
		switch tag {
		case trailerTrace:
			r.require(size > 0 && size%traceEntrySize == 0 && size/traceEntrySize <= maxTraceEntries)
		case trailerStamp:
			r.require(size == stampSize)
		}
		previousTag = tag
	}
}
