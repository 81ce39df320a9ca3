package tom

import (
	"bytes"
	"encoding/json"
	"errors"
)

// MarshalText writes a as "tom1…", and the zero Address as nothing. It refuses what UnmarshalText would.
func (a Address) MarshalText() ([]byte, error) {
	if a == (Address{}) {
		return []byte{}, nil
	}
	if !a.Valid() {
		return nil, errors.New("tom: the address is no valid key")
	}
	return []byte(a.String()), nil
}

// UnmarshalText reads what MarshalText writes. After an error, a is unchanged.
func (a *Address) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		*a = Address{}
		return nil
	}
	parsed, err := ParseAddress(string(text))
	if err == nil {
		*a = parsed
	}
	return err
}

// UnmarshalJSON reads the text, and also the array of 32 numbers that programs may have stored.
func (a *Address) UnmarshalJSON(data []byte) error {
	if bytes.HasPrefix(data, []byte("[")) {
		return json.Unmarshal(data, (*[keySize]byte)(a))
	}
	var text *string
	err := json.Unmarshal(data, &text)
	if err != nil || text == nil {
		return err
	}
	return a.UnmarshalText([]byte(*text))
}
