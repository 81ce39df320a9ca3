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
	seedFile := flag.String("seed", "", "the `file` with the secret 32 bytes; made if missing")
	invite := flag.String("join", "", "the `invite` by which to join; needed only at the first start")
	listen := flag.String("listen", ":0", "the UDP `host:port`")
	flag.Parse()

	seed, err := loadSeed(*seedFile)
	if err != nil {
		log.Fatalf("-seed needs a file of 32 bytes: %v", err)
	}
	conn, err := net.ListenPacket("udp", *listen)
	if err != nil {
		log.Fatal(err)
	}
	self := tom.NewIdentity(seed)
	client := tom.NewClient(self, conn.(*net.UDPConn))
	fmt.Println("address", self.Address)
	membersFile := *seedFile + ".members"
	err = join(client, membersFile, *invite)
	if err != nil {
		log.Fatal(err)
	}
	go keepMembers(client, membersFile)
	go sendLines(client)
	printEvents(client)
}

// loadSeed makes the file if it is missing.
func loadSeed(path string) ([32]byte, error) {
	var seed [32]byte
	stored, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return makeSeed(path)
	}
	if err != nil {
		return seed, err
	}
	if len(stored) != len(seed) {
		return seed, fmt.Errorf("%s has %d", path, len(stored))
	}
	copy(seed[:], stored)
	return seed, nil
}

func makeSeed(path string) ([32]byte, error) {
	var seed [32]byte
	_, err := rand.Read(seed[:])
	if err != nil {
		return seed, err
	}
	return seed, os.WriteFile(path, seed[:], 0o600)
}

func printEvents(client *tom.Client) {
	for {
		select {
		case home := <-client.Homes:
			fmt.Println("home", home)
		case m := <-client.Messages:
			_, err := fmt.Printf("got %s %q\n", m.From, m.Body)
			// A message that was not shown must not be proven.
			if err == nil {
				client.Confirm(m)
			}
		}
	}
}

func sendLines(client *tom.Client) {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		go send(client, lines.Text()) // Send waits for the proof.
	}
}

func send(client *tom.Client, line string) {
	address, text, _ := strings.Cut(line, " ")
	to, err := tom.ParseAddress(address)
	if err != nil {
		log.Print(err)
		return
	}
	err = client.Send(context.Background(), to, []byte(text))
	switch {
	case err == nil:
		fmt.Println("proven", text)
	case errors.Is(err, tom.ErrExpired):
		fmt.Println("expired", text)
	default:
		log.Print(err)
	}
}
