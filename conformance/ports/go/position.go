package tom

import (
	"encoding/binary"
	"net/netip"
)

// The addresses that share a sector.
const (
	blockBitsIPv4 = 24
	blockBitsIPv6 = 36
	blockSize     = 5
)

// A member is a node that can be dialled. One from an invite has no position.
type member struct {
	address  Address
	places   []netip.AddrPort
	sector   uint32
	distance uint64 // from our handle
}

// locate gives a member its position. It keeps only the place that the position follows from,
// so that a member cannot choose its position by naming an address that it does not have.
func (n *Node) locate(address Address, places []netip.AddrPort) *member {
	head := binary.BigEndian.Uint32(address.Handle())
	m := &member{address: address, places: places, sector: head}
	if place, ok := positionPlace(places); ok {
		m.places = []netip.AddrPort{place}
		m.sector = sectorOf(place.Addr())
	}
	if m.sector == 0 {
		m.sector = 1
	}
	position := uint64(m.sector)<<32 | uint64(head)
	m.distance = ringDistance(position, binary.BigEndian.Uint64(n.self.handle))
	return m
}

// positionPlace returns the first public IPv4 place, or else the first public IPv6 one.
func positionPlace(places []netip.AddrPort) (netip.AddrPort, bool) {
	public := filter(places, isPublic)
	if len(public) == 0 {
		return netip.AddrPort{}, false
	}
	for _, place := range public {
		if place.Addr().Is4() {
			return place, true
		}
	}
	return public[0], true
}

func sectorOf(ip netip.Addr) uint32 {
	family := candidateIPv4
	bits := blockBitsIPv4
	if ip.Is6() {
		family = candidateIPv6
		bits = blockBitsIPv6
	}
	block := make([]byte, blockSize)
	copy(block, netip.PrefixFrom(ip, bits).Masked().Addr().AsSlice())
	return binary.BigEndian.Uint32(hash("tom-posn", family, block))
}

// ringDistance is the shorter way round.
func ringDistance(a, b uint64) uint64 {
	if a-b < b-a {
		return a - b
	}
	return b - a
}
