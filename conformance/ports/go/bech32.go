package tom

import (
	"encoding/base32"
	"fmt"
	"strings"
)

const (
	addressPrefix   = "tom1"
	addressVersion  = 0
	keyDigits       = 53
	checksumDigits  = 6
	bech32Alphabet  = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
	bech32mConstant = 0x2bc830a3
)

var (
	bech32Encoding  = base32.NewEncoding(bech32Alphabet).WithPadding(base32.NoPadding)
	bech32Generator = []int{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3}
	expandedPrefix  = []int{3, 3, 3, 0, 20, 15, 13}
)

// String returns a in bech32m.
func (a Address) String() string {
	digits := bech32Encoding.EncodeToString(pack(addressVersion, a[:]))
	return addressPrefix + digits + checksum(digits)
}

// ParseAddress reads an address of the form "tom1…".
func ParseAddress(text string) (Address, error) {
	invalid := fmt.Errorf("tom: invalid address %q", text)
	if len(text) != len(addressPrefix)+keyDigits+checksumDigits {
		return Address{}, invalid
	}
	digits := text[len(addressPrefix) : len(text)-checksumDigits]
	decoded, err := bech32Encoding.DecodeString(strings.ToLower(digits))
	if err != nil || len(decoded) != 1+keySize {
		return Address{}, invalid
	}
	// Encoding the key again checks prefix, version, padding, checksum and case at once.
	address := toAddress(decoded[1:])
	canonical := address.String()
	if (text != canonical && text != strings.ToUpper(canonical)) || !address.Valid() {
		return Address{}, invalid
	}
	return address, nil
}

func checksum(digits string) string {
	sum := 1
	for _, value := range expandedPrefix {
		sum = feedChecksum(sum, value)
	}
	for _, digit := range digits {
		sum = feedChecksum(sum, strings.IndexRune(bech32Alphabet, digit))
	}
	for i := 0; i < checksumDigits; i++ {
		sum = feedChecksum(sum, 0)
	}
	sum ^= bech32mConstant
	text := make([]byte, checksumDigits)
	for i := checksumDigits - 1; i >= 0; i-- {
		text[i] = bech32Alphabet[sum%32]
		sum /= 32
	}
	return string(text)
}

func feedChecksum(sum, value int) int {
	top := sum >> 25
	sum = ((sum & 0x1ffffff) << 5) ^ value
	for bit, term := range bech32Generator {
		if top&(1<<bit) != 0 {
			sum ^= term
		}
	}
	return sum
}
