package tom

import (
	"crypto/ed25519"
	"crypto/sha512"
	"encoding/base32"
	"fmt"
	"math/big"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/curve25519"
)

// An Identity holds a node's secret keys.
type Identity struct {
	Address                  Address
	signer                   ed25519.PrivateKey
	xSecret, xPublic, handle []byte
}

// NewIdentity derives an identity from a secret, random seed.
func NewIdentity(seed [32]byte) *Identity {
	signer, x := ed25519.NewKeyFromSeed(seed[:]), sha512.Sum512(seed[:])
	a := *(*Address)(signer[32:])
	return &Identity{a, signer, x[:32], a.X25519(), a.Handle()}
}

// An Address names a node. It is the node's Ed25519 public key.
type Address [32]byte

var (
	one   = big.NewInt(1)
	prime = new(big.Int).Sub(new(big.Int).Lsh(one, 255), big.NewInt(19))
)

func reversed(b []byte) []byte {
	r := make([]byte, len(b))
	for i, v := range b {
		r[len(b)-1-i] = v
	}
	return r
}

func number(b []byte) *big.Int { return new(big.Int).SetBytes(reversed(b)) }

// divide returns a/b modulo the prime, and 0 if b is 0.
func divide(a, b *big.Int) []byte {
	if b.ModInverse(b, prime) == nil {
		return make([]byte, 32)
	}
	return reversed(a.Mul(a, b).Mod(a, prime).FillBytes(make([]byte, 32)))
}

// Handle returns the 8 bytes by which envelopes are routed to a.
func (a Address) Handle() []byte { return hash("tom-hdl", a[:])[:8] }

// X25519 returns a's key for handshakes.
func (a Address) X25519() []byte {
	a[31] &= 0x7f
	y := number(a[:])
	return divide(new(big.Int).Add(one, y), new(big.Int).Sub(one, y))
}

// Valid reports whether a is the canonical form of a usable key.
func (a Address) Valid() bool {
	a[31] &= 0x7f
	x := a.X25519()
	u, v := number(x), big.NewInt(486662)
	v.Add(v, u).Mul(v, u).Add(v, one).Mul(v, u)
	_, err := curve25519.X25519(a[:], x) // Any scalar finds the points of small order.
	return number(a[:]).Cmp(prime) < 0 && big.Jacobi(v, prime) == 1 && err == nil
}

// initiator returns who wrote message 1, and whether that is a valid peer.
func (s *handshake) initiator(me *Identity, sign int) (Address, bool) {
	u := number(s.peer)
	a := *(*Address)(divide(new(big.Int).Sub(u, one), new(big.Int).Add(u, one)))
	a[31] |= byte(sign << 7)
	return a, !s.failed && u.Cmp(prime) < 0 && a.Valid() && a != me.Address
}

const alphabet = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"

var digits = base32.NewEncoding(alphabet).WithPadding(base32.NoPadding)

// String returns a in bech32m.
func (a Address) String() string {
	text, c := digits.EncodeToString(cat(0, a[:])), 1
	for _, digit := range "rrrq50d" + text + "qqqqqq" { // 3, 3, 3, 0, 20, 15, 13
		top := c >> 25
		c = c&0x1ffffff<<5 ^ strings.IndexRune(alphabet, digit)
		for i, g := range []int{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3} {
			c ^= top >> i & 1 * g
		}
	}
	return "tom1" + text + digits.EncodeToString(be.AppendUint32(nil, uint32(c^0x2bc830a3)<<2))[:6]
}

// ParseAddress reads an address of the form "tom1…".
func ParseAddress(text string) (Address, error) {
	if len(text) == 63 {
		b, _ := digits.DecodeString(strings.ToLower(text[4:57]))
		if len(b) == 33 {
			a := *(*Address)(b[1:])
			if s := a.String(); (text == s || text == strings.ToUpper(s)) && a.Valid() {
				return a, nil
			}
		}
	}
	return Address{}, fmt.Errorf("tom: invalid address %q", text)
}

// A Contact is a node and its places, each "host:port".
type Contact struct {
	Address Address
	Places  []string
}

var (
	placeSyntax = regexp.MustCompile(`^([\w.-]{1,253}|\[[[:xdigit:]:.]+(%[\w.-]{1,253})?\]):\d+$`)
	nameSyntax  = regexp.MustCompile(`^\P{Cc}+$`)
)

func validPlace(place string) bool {
	host, port, _ := net.SplitHostPort(place)
	n, err := strconv.ParseUint(port, 10, 16)
	ip, _ := netip.ParseAddr(host)
	return placeSyntax.MatchString(place) && err == nil && n != 0 && (place[0] != '[' || ip.Is6())
}

func parseContact(text string) (Contact, bool) {
	address, list, _ := strings.Cut(text, "@")
	a, err := ParseAddress(address)
	places := strings.Split(list, ",")
	return Contact{a, places}, err == nil && len(filter(places, validPlace)) == len(places)
}

// ParseInvite returns an invite's maker, followed by its relays.
func ParseInvite(text string) ([]Contact, error) {
	head, query, _ := strings.Cut(strings.TrimPrefix(text, "tom://"), "?")
	head, _ = url.PathUnescape(head)
	maker, ok := parseContact(head)
	contacts, named := []Contact{maker}, false
	for _, parameter := range strings.Split(query, "&") {
		key, encoded, _ := strings.Cut(parameter, "=")
		value, _ := url.PathUnescape(encoded) // A fault leaves it empty, which no case accepts.
		switch key {
		case "name":
			ok = ok && !named && len(value) <= 64 && utf8.ValidString(value) && nameSyntax.MatchString(value)
			named = true
		case "at":
			contacts[0].Places, ok = append(contacts[0].Places, value), ok && validPlace(value)
		case "via":
			relay, valid := parseContact(value)
			contacts, ok = append(contacts, relay), ok && valid && len(relay.Places) == 1
		default:
			ok = ok && (parameter == "" || strings.HasPrefix(key, "opt-"))
		}
	}
	if !ok || !strings.HasPrefix(text, "tom://") {
		return nil, fmt.Errorf("tom: invalid invite %q", text)
	}
	return contacts, nil
}
