// usage: go run hello.go DATA_DIR ADDRESS TEXT
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
)

func main() {
	node, err := net.Dial("unix", os.Args[1]+"/control")
	if err != nil {
		log.Fatal(err)
	}
	answers := json.NewDecoder(node)
	next := func() (answer map[string]any) {
		if err := answers.Decode(&answer); err != nil || answer["error"] != nil {
			log.Fatalln(answer["error"], err)
		}
		return answer
	}
	fmt.Fprintf(node, `{"do":"send","to":%q,"hex":"%x","wait_ms":60000}`+"\n", os.Args[2], os.Args[3])
	next() // accepted
	fmt.Println(next()["state"])
	fmt.Fprintln(node, `{"do":"listen","confirm":true}`)
	next() // listening
	fmt.Println(next()["message"].(map[string]any)["text"])
	fmt.Fprintln(node, `{"do":"taken"}`)
}
