package tom

import (
	"crypto/hmac"
	"encoding/binary"
	"math/bits"
	"net/netip"
	"time"
)

const (
	cookieSize     = 16
	stampSize      = 8
	maxDifficulty  = 20
	ourDifficulty  = 0
	cookiesPerDial = 2
	initsPerSecond = 80
	secretLife     = 2 * time.Minute
	// maxAdmitted covers the life of a cookie, which is that of two secrets.
	maxAdmitted = initsPerSecond * int(2*secretLife/time.Second)
)

var initRate = rate{tokens: initsPerSecond, per: time.Second}

// An admission keeps a flood of INITs from taking all our time, or from locking real peers out.
type admission struct {
	secret, previousSecret []byte
	nextSecret             time.Time
	plain, withCookie      bucket
	admitted               recent[string, bool] // the INITs that came with a cookie
}

func newAdmission() admission {
	return admission{
		secret:         random(keySize),
		previousSecret: random(keySize),
		admitted:       newRecent[string, bool](maxAdmitted),
	}
}

func (t *transport) rotateCookieSecret() {
	a := &t.admission
	if t.due(a.nextSecret) {
		a.previousSecret = a.secret
		a.secret = random(keySize)
		a.nextSecret = t.after(secretLife)
	}
}

func cookieFor(secret []byte, source netip.AddrPort) []byte {
	return mac(secret, source.String())[:cookieSize]
}

// admit reports whether an INIT may be processed. If not, a sender without a valid cookie gets one.
func (t *transport) admit(init, cookie []byte, from netip.AddrPort) bool {
	a := &t.admission
	fresh := cookieFor(a.secret, from)
	if hmac.Equal(cookie, fresh) || hmac.Equal(cookie, cookieFor(a.previousSecret, from)) {
		return a.admitOnce(init, t.now())
	}
	allowed := a.plain.allow(t.now(), initRate)
	if !allowed {
		sid := init[1 : 1+sidSize]
		t.write(pack(packetCookie, sid, fresh, ourDifficulty), from)
	}
	return allowed
}

func (a *admission) admitOnce(init []byte, now time.Time) bool {
	if a.admitted.get(string(init)) {
		return false
	}
	allowed := a.withCookie.allow(now, initRate)
	if allowed {
		a.admitted.put(string(init), true)
	}
	return allowed
}

func (t *transport) onInit2(packet []byte, from netip.AddrPort) {
	r := newReader(packet[1:])
	init := pack(packetInit, r.take(initSize-1))
	cookie := r.take(cookieSize)
	r.take(stampSize) // Any stamp meets our difficulty.
	if r.done() {
		t.onInit(init, cookie, from)
	}
}

func (t *transport) onCookie(packet []byte, from netip.AddrPort) {
	r := newReader(packet[1:])
	p := t.peerDialedWith(r.u32())
	cookie := r.take(cookieSize)
	difficulty := r.upTo(maxDifficulty)
	if !r.done() || p == nil || p.dial.cookies >= cookiesPerDial {
		return
	}
	d := p.dial
	stamp := findStamp(cookie, d.init[initSize-mac1Size:], difficulty)
	d.packet = pack(packetInit2, d.init[1:], cookie, stamp)
	d.cookies++
	t.write(d.packet, from)
}

func findStamp(cookie, mac1 []byte, difficulty int) uint64 {
	for stamp := uint64(0); ; stamp++ {
		work := binary.BigEndian.Uint32(hash("tom-pow", cookie, mac1, stamp))
		if bits.LeadingZeros32(work) >= difficulty {
			return stamp
		}
	}
}
