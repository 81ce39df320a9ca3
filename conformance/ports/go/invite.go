package tom

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	inviteScheme = "tom://"
	maxName      = 64

	// Placeholders, which nobody dials.
	ticketPlace = "0.0.0.0:1"
	tabPlace    = "tab.invalid:1"
)

var hostName = regexp.MustCompile(`^[\w.-]{1,253}$`)

// A Contact is a node and its places, each "host:port".
type Contact struct {
	Address Address
	Places  []string
}

// An Invite names the first nodes to dial.
type Invite struct {
	Maker  Contact
	Name   string // what the maker claims, or ""
	Relays []Contact
}

// ParseInvite reads an invite of the form "tom://…".
func ParseInvite(text string) (Invite, error) {
	if !strings.HasPrefix(text, inviteScheme) {
		return Invite{}, errors.New("tom: an invite begins with " + inviteScheme)
	}
	head, query, _ := strings.Cut(text[len(inviteScheme):], "?")
	maker, err := parseContact(unescape(head))
	if err != nil {
		return Invite{}, err
	}
	invite := Invite{Maker: maker}
	for _, parameter := range strings.Split(query, "&") {
		ok := invite.addParameter(parameter)
		if !ok {
			return Invite{}, fmt.Errorf("tom: invalid parameter %q", parameter)
		}
	}
	return invite, nil
}

func (invite *Invite) addParameter(parameter string) (ok bool) {
	key, escaped, _ := strings.Cut(parameter, "=")
	value := unescape(escaped)
	switch key {
	case "name":
		isFirst := invite.Name == ""
		invite.Name = value
		return isFirst && isName(value)
	case "at":
		invite.Maker.Places = append(invite.Maker.Places, value)
		return isPlace(value)
	case "via":
		relay, err := parseContact(value)
		if err != nil || len(relay.Places) != 1 {
			return false
		}
		if relay.Places[0] != ticketPlace {
			invite.Relays = append(invite.Relays, relay)
		}
		return true
	default:
		return parameter == "" || strings.HasPrefix(key, "opt-")
	}
}

// unescape returns "" for a bad escape, since no part of an invite may be empty.
func unescape(escaped string) string {
	text, _ := url.PathUnescape(escaped)
	return text
}

func parseContact(text string) (Contact, error) {
	addressText, list, _ := strings.Cut(text, "@")
	address, err := ParseAddress(addressText)
	if err != nil {
		return Contact{}, err
	}
	places := strings.Split(list, ",")
	for _, place := range places {
		if !isPlace(place) {
			return Contact{}, fmt.Errorf("tom: invalid place %q", place)
		}
	}
	return Contact{Address: address, Places: places}, nil
}

func isName(name string) bool {
	hasControl := strings.IndexFunc(name, unicode.IsControl) >= 0
	return name != "" && len(name) <= maxName && utf8.ValidString(name) && !hasControl
}

func isPlace(place string) bool {
	host, port, err := net.SplitHostPort(place)
	if err != nil {
		return false
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil || number == 0 {
		return false
	}
	if !strings.HasPrefix(place, "[") {
		return hostName.MatchString(host)
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Is6() && (ip.Zone() == "" || hostName.MatchString(ip.Zone()))
}
