package main

import "tom"

func inspect(r request) object {
	switch r.What {
	case "identity":
		address := tom.NewIdentity(r.Seed.key()).Address
		is := object{"pk": hexBytes(address[:]), "handle": hexBytes(address.Handle()), "address": address.String()}
		return result(is, true)
	case "address":
		address, err := tom.ParseAddress(r.Text)
		return result(object{"pk": hexBytes(address[:])}, err == nil)
	case "key":
		address := tom.Address(r.Pk.key())
		is := object{"xPk": hexBytes(address.X25519()), "handle": hexBytes(address.Handle())}
		return result(is, len(r.Pk) == len(address) && address.Valid())
	case "invite":
		return inspectInvite(r)
	case "open":
		return inspectSeal(r)
	case "openData":
		return inspectData(r)
	default:
		return unsupported("a client does not know this function")
	}
}

func result(is object, ok bool) object {
	if !ok {
		return object{"refused": true}
	}
	return object{"is": is}
}

func inspectInvite(r request) object {
	invite, err := tom.ParseInvite(r.Text)
	relays := []string{} // JSON would write nil as null.
	for _, relay := range invite.Relays {
		relays = append(relays, relay.Address.String()+"@"+relay.Places[0])
	}
	is := object{"address": invite.Maker.Address.String(), "places": invite.Maker.Places, "relays": relays}
	return result(is, err == nil)
}

func inspectSeal(r request) object {
	opened, ok := tom.InspectSeal(tom.NewIdentity(r.Seed.key()), r.Bytes)
	payload := object{"content": hexBytes(opened.Content)}
	if opened.Offer != nil {
		payload["sid"] = hexBytes(opened.Offer)
	}
	return result(object{"from": hexBytes(opened.From[:]), "ackSecret": hexBytes(opened.Secret), "payload": payload}, ok)
}

func inspectData(r request) object {
	if r.Dir != 0 {
		return unsupported("a client only answers sessions")
	}
	opened, ok := tom.InspectData(r.To.key(), r.Key.key(), r.AckRoot.key(), r.Top, r.Bytes)
	is := object{"n": opened.Counter, "content": hexBytes(opened.Content), "ackSecret": hexBytes(opened.Secret)}
	return result(is, ok)
}
