package tom

import (
	"encoding/json"
	"testing"
)

func TestAddressesAreTextInJSON(t *testing.T) {
	type settings struct {
		Owner, Unset Address
		Names        map[Address]string
	}
	stored := settings{Owner: alice.Address, Names: map[Address]string{alice.Address: "Ann"}}
	data, err := json.Marshal(stored)
	expect(t, "marshal", err, nil)
	expect(t, "JSON", string(data), `{"Owner":"`+knownAddress+`","Unset":"","Names":{"`+knownAddress+`":"Ann"}}`)
	loaded := settings{Unset: bob.Address}
	expect(t, "unmarshal", json.Unmarshal(data, &loaded), nil)
	expect(t, "settings", loaded, stored)
}

func TestAddressStoredAsNumbersIsStillRead(t *testing.T) {
	data, _ := json.Marshal([keySize]byte(alice.Address))
	var loaded Address
	expect(t, "unmarshal", json.Unmarshal(data, &loaded), nil)
	expect(t, "address", loaded, alice.Address)
}

func TestInvalidAddressesAreNeitherWrittenNorRead(t *testing.T) {
	_, err := Address{1}.MarshalText()
	expect(t, "a weak key is refused", err != nil, true)
	for _, text := range damaged([]byte(knownAddress)) {
		loaded := bob.Address
		err = loaded.UnmarshalText(text)
		isValid := len(text) == 0 || string(text) == knownAddress
		expect(t, "accepted", err == nil, isValid)
		expect(t, "changed", loaded != bob.Address, isValid)
	}
}
