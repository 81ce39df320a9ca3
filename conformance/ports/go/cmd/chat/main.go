// Chat sends each input line "ADDRESS TEXT", and prints what arrives.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strings"

	"tom"
)

func main() {
	file := flag.String("seed", "", "the `file` with the secret 32 bytes; made if missing")
	invite := flag.String("join", "", "the `invite` by which to join")
	listen := flag.String("listen", ":0", "the UDP `host:port`")
	flag.Parse()
	seed, err := os.ReadFile(*file)
	if errors.Is(err, os.ErrNotExist) {
		seed = make([]byte, 32)
		if _, err = rand.Read(seed); err == nil {
			err = os.WriteFile(*file, seed, 0o600)
		}
	}
	if err != nil || len(seed) != 32 {
		log.Fatalf("-seed needs a file of 32 bytes: read %d, error %v", len(seed), err)
	}
	conn, err := net.ListenPacket("udp", *listen)
	if err != nil {
		log.Fatal(err)
	}
	me := tom.NewIdentity(*(*[32]byte)(seed))
	client := tom.NewClient(me, conn.(*net.UDPConn))
	fmt.Println("address", me.Address)
	if err := client.Join(*invite); err != nil {
		log.Fatal(err)
	}
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			go send(client, lines.Text())
		}
	}()
	for {
		select {
		case home := <-client.Homes:
			fmt.Println("home", home)
		case m := <-client.Messages:
			if _, err := fmt.Printf("got %s %q\n", m.From, m.Body); err == nil {
				client.Confirm(m)
			}
		}
	}
}

func send(client *tom.Client, line string) {
	address, text, _ := strings.Cut(line, " ")
	to, err := tom.ParseAddress(address)
	if err == nil {
		err = client.Send(context.Background(), to, []byte(text))
	}
	switch err {
	case nil:
		fmt.Println("proven", text)
	case tom.ErrExpired:
		fmt.Println("expired", text)
	default:
		log.Print(err)
	}
}
