package tom

// InspectSeal opens a SEAL without a node, for tools. It checks neither expiry nor dst.
func InspectSeal(recipient *Identity, raw []byte) (Opened, bool) {
	e, ok := parseEnvelope(raw)
	if !ok || e.kind != kindSeal {
		return Opened{}, false
	}
	opened, _, ok := openSeal(recipient, e)
	return opened, ok
}

// InspectData does the same for a DATA, given the first key of its session and the highest counter.
func InspectData(recipient Address, key, ackRoot [32]byte, top uint32, raw []byte) (Opened, bool) {
	e, ok := parseEnvelope(raw)
	if !ok || e.kind != kindData {
		return Opened{}, false
	}
	s := session{top: top, ackRoot: ackRoot[:]}
	epochKey := ratchet{key: key[:]}
	for number := uint32(0); number <= top/epochSize; number++ {
		epochKey = epochKey.advancedTo(number)
		s.epochs = append(s.epochs, &epoch{ratchet: epochKey})
	}
	opened, ok := s.open(recipient, e)
	return opened, ok && e.commitsTo(recipient, opened.Secret)
}
