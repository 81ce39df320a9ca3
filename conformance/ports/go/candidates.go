package tom

import (
	"net"
	"net/netip"
)

const (
	candidateIPv4 = 4
	candidateIPv6 = 6

	maxCandidates        = 8
	maxLocatorCandidates = 4
	maxClass             = 4
	coordinatesSize      = 6
	emptyLocatorSize     = 8
)

var (
	publicIPv6  = netip.MustParsePrefix("2000::/3")
	privateIPv4 = []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"),
		netip.MustParsePrefix("10.0.0.0/8"),
		netip.MustParsePrefix("100.64.0.0/10"),
		netip.MustParsePrefix("127.0.0.0/8"),
		netip.MustParsePrefix("169.254.0.0/16"),
		netip.MustParsePrefix("172.16.0.0/12"),
		netip.MustParsePrefix("192.0.0.0/24"),
		netip.MustParsePrefix("192.168.0.0/16"),
		netip.MustParsePrefix("224.0.0.0/3"),
	}
)

func isPublic(place netip.AddrPort) bool {
	ip := place.Addr()
	for _, private := range privateIPv4 {
		if private.Contains(ip) {
			return false
		}
	}
	return ip.Is4() || publicIPv6.Contains(ip)
}

func candidate(place netip.AddrPort) []byte {
	kind := candidateIPv6
	if place.Addr().Is4() {
		kind = candidateIPv4
	}
	value := pack(place.Addr().AsSlice(), place.Port())
	return pack(kind, len(value), value)
}

func (r *reader) candidates(limit int) []netip.AddrPort {
	var places []netip.AddrPort
	count := r.upTo(limit)
	for i := 0; i < count && !r.malformed; i++ {
		kind := r.u8()
		size := r.u8()
		value := newReader(r.take(size))
		if kind == candidateIPv4 || kind == candidateIPv6 {
			places = append(places, value.place(kind))
			r.require(value.done())
		}
	}
	return places
}

func (r *reader) place(kind int) netip.AddrPort {
	size := net.IPv4len
	if kind == candidateIPv6 {
		size = net.IPv6len
	}
	ip, _ := netip.AddrFromSlice(r.take(size))
	return netip.AddrPortFrom(ip, uint16(r.u16()))
}

// locator returns the candidates, which are all that a client uses of one.
func (r *reader) locator() []netip.AddrPort {
	r.upTo(maxClass)
	r.take(coordinatesSize)
	return r.candidates(maxLocatorCandidates)
}
