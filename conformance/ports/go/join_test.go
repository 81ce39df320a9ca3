package tom

import (
	"net/netip"
	"testing"
	"time"
)

func TestMembersAreInvitesForTheNextStart(t *testing.T) {
	n := newTestNode(alice, bob)
	place := netip.MustParseAddrPort("[2001:db8::1]:4433")
	withPlace := n.locate(bob.Address, []netip.AddrPort{place})
	withoutPlace := n.locate(stranger(1).Address, nil)
	n.search.members = []*member{withPlace, withoutPlace}

	invites := n.Members()
	expect(t, "invites", len(invites), 1)
	invite, err := ParseInvite(invites[0])
	expect(t, "error", err, nil)
	expect(t, "maker", invite.Maker, Contact{Address: bob.Address, Places: []string{place.String()}})
}

func TestIdleLinkToARingRelayThatWasNeverChosenIsLeftOver(t *testing.T) {
	n := newTestNode(alice, bob)
	n.Up(stranger(1).Address, testPlace, true)
	l := n.linkTo(bob.Address)
	n.time = n.time.Add(idleAfter + time.Second)
	expect(t, "a link to another peer is left over", n.isLeftOver(l), false)
	l.isRingRelay = true
	expect(t, "a link to a ring relay is left over", n.isLeftOver(l), true)
}
