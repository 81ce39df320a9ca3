// Port is the conformance port of the Go client. It answers one JSON request a line.
package main

import (
	"bufio"
	"encoding/json"
	"log"
	"os"
)

const maxLine = 1 << 24

func main() {
	var p port
	replies := json.NewEncoder(os.Stdout)
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		var r request
		var reply object
		err := json.Unmarshal(lines.Bytes(), &r)
		if err != nil {
			reply = unsupported(err.Error())
		} else {
			reply = p.answer(r)
		}
		reply["id"] = r.ID
		err = replies.Encode(reply)
		if err != nil {
			log.Fatal(err)
		}
	}
}

func (p *port) answer(r request) object {
	switch {
	case r.Do == "hello":
		return object{"name": "tom-go", "version": "0.1", "language": "Go", "spec": "0.3", "profiles": []string{"client"}}
	case r.Do == "inspect":
		return inspect(r)
	case r.Do == "reset" && r.Profile == "client":
		return p.reset(r)
	case r.Do == "step" && p.node != nil:
		return p.step(r.Now, r.In)
	default:
		return unsupported("a client does not know this request")
	}
}

func unsupported(reason string) object { return object{"unsupported": reason} }
