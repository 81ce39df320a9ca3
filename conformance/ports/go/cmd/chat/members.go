package main

import (
	"errors"
	"log"
	"os"
	"strings"
	"time"

	"tom"
)

const storeInterval = 2 * time.Second

// join uses the stored members and the invite. Either is enough.
func join(client *tom.Client, membersFile, invite string) error {
	stored, err := os.ReadFile(membersFile)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	hasMember := false
	for _, member := range strings.Fields(string(stored)) {
		if client.Join(member) == nil {
			hasMember = true
		}
	}
	if invite == "" && hasMember {
		return nil
	}
	err = client.Join(invite)
	if err != nil && hasMember {
		log.Print(err) // The inviter's host name may be gone too.
		return nil
	}
	return err
}

// keepMembers stores the members whenever they have changed.
func keepMembers(client *tom.Client, path string) {
	stored, hasFailed := "", false
	for range time.Tick(storeInterval) {
		members := strings.Join(client.Members(), "\n")
		// Outdated members are better than none.
		if members == "" || members == stored {
			continue
		}
		err := replaceFile(path, members+"\n")
		if err != nil {
			// The next tick tries again. A lasting fault is reported once.
			if !hasFailed {
				log.Print(err)
			}
			hasFailed = true
			continue
		}
		stored, hasFailed = members, false
	}
}

// replaceFile leaves the old text in place if the program ends halfway.
func replaceFile(path, text string) error {
	draft := path + ".new"
	err := os.WriteFile(draft, []byte(text), 0o600)
	if err != nil {
		return err
	}
	return os.Rename(draft, path)
}
