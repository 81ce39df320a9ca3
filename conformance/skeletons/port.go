// A ToM port: answers the conformance suite, one JSON object per line.
//
//	cargo suite run --profile client --port "go run port.go"
//
// Fill in the functions; what returns errTodo fails nothing until `hello` claims its profile.
// spec/src/client.md has all that a client does, and spec/src/conformance.md the requests.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
)

type object = map[string]any

var (
	errTodo    = errors.New("not written yet")
	errRefused = errors.New("refused") // input that a node would drop
)

func todo(object) (object, error) { return nil, errTodo }

func address(ask object) (object, error) {
	text, _ := ask["text"].(string)
	if !strings.HasPrefix(strings.ToLower(text), "tom1") {
		return nil, errRefused
	}
	return todo(ask)
}

var functions = map[string]func(object) (object, error){
	"address":  address, // text -> pk
	"identity": todo,    // seed -> pk handle address
	"key":      todo,    // pk -> xPk handle
	"invite":   todo,    // text -> address places relays; not asked of a sensor
	"open":     todo,    // seed bytes -> from ackSecret payload: {sid content}
	"openData": todo,    // bytes to key ackRoot bound dir top -> n content ackSecret
}

func hello(object) (object, error) {
	// Claim "client", "sensor" or "member" once reset and step work. Only then do the dialogues and networks run.
	return object{"name": "my port", "version": "0.1", "language": "Go", "spec": "0.3", "profiles": []string{}}, nil
}

func inspect(ask object) (object, error) {
	function, ok := functions[fmt.Sprint(ask["what"])]
	if !ok {
		return nil, errTodo
	}
	is, err := function(ask)
	return object{"is": is}, err
}

var requests = map[string]func(object) (object, error){
	"hello":   hello,
	"inspect": inspect,
	"reset":   todo, // profile seed now unix config -> pk
	"step":    todo, // now in -> verdict out wake
}

func answer(ask object) object {
	request, ok := requests[fmt.Sprint(ask["do"])]
	if !ok {
		request = todo
	}
	reply, err := request(ask)
	switch {
	case err == nil:
		return reply
	case errors.Is(err, errTodo):
		return object{"unsupported": err.Error()}
	case errors.Is(err, errRefused):
		return object{"refused": true}
	default:
		return object{"error": err.Error()}
	}
}

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 4<<20)
	out := json.NewEncoder(os.Stdout)
	for lines.Scan() {
		var ask object
		if err := json.Unmarshal(lines.Bytes(), &ask); err != nil {
			ask = object{}
		}
		reply := answer(ask)
		reply["id"] = ask["id"]
		if err := out.Encode(reply); err != nil {
			return
		}
	}
}
