package main

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"net/netip"
)

type object = map[string]any

// A request has the fields of all requests that a client knows.
type request struct {
	ID json.RawMessage
	Do string

	// inspect
	What    string
	Text    string
	Pk      hexBytes
	Bytes   hexBytes
	To      hexBytes
	Key     hexBytes
	AckRoot hexBytes
	Top     uint32
	Dir     uint32

	// reset and step
	Profile string
	Seed    hexBytes
	Unix    int64
	Now     int64
	In      input
}

type input struct {
	Is       string
	Link     uint32
	Pk       hexBytes
	Dialed   bool
	Observed place
	Bytes    hexBytes
	To       hexBytes
	Payload  hexBytes
	From     hexBytes
	Message  hexBytes
}

type place struct {
	IP   netip.Addr `json:"ip"`
	Port uint16     `json:"port"`
}

type hexBytes []byte

func (b hexBytes) MarshalText() ([]byte, error) { return []byte(hex.EncodeToString(b)), nil }

func (b *hexBytes) UnmarshalText(text []byte) (err error) {
	*b, err = hex.DecodeString(string(text))
	return err
}

func (b hexBytes) key() [32]byte {
	var key [32]byte
	copy(key[:], b)
	return key
}

func messageID(id uint64) hexBytes { return binary.LittleEndian.AppendUint64(nil, id) }
