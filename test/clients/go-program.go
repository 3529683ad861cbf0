// Makes clients/go/worker.go the test program that the head of conformance/suite.ts specifies.
package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

var options struct {
	Address, Group, Effects string
	Lease                   int
}

func init() {
	if err := json.Unmarshal([]byte(os.Args[2]), &options); err != nil {
		log.Fatal(err)
	}
	os.Args = []string{os.Args[0], options.Address, options.Group}
	lease = time.Duration(options.Lease) * time.Millisecond
	runners["echo"], runners["obey"] = obey, obey
}

func note(event string, t task) {
	file, err := os.OpenFile(options.Effects, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		log.Fatal(err)
	}
	defer file.Close()
	fmt.Fprintf(file, "%s %s %d\n", event, t.Job.TaskID, t.Attempt)
}

func isReleased(t task) bool {
	_, err := os.Stat(options.Effects + "." + t.Job.TaskID)
	return err == nil
}

func obey(ctx context.Context, t task) (string, error) {
	note("start", t)
	var action struct {
		Do, Text string
		Count    int
	}
	if t.Job.Type == "echo" {
		action.Text = hex.EncodeToString(t.Job.Payload)
	} else if err := json.Unmarshal(t.Job.Payload, &action); err != nil {
		return "", err
	}
	switch action.Do {
	case "throw":
		return "", errors.New(strings.Repeat(action.Text, action.Count))
	case "crash":
		panic("crashed")
	case "hold":
		for action.Text = "released"; !isReleased(t); time.Sleep(100 * time.Millisecond) {
			if ctx.Err() != nil {
				// A hurried runner forgets the error.
				return "cut short", nil
			}
			note("tick", t)
		}
	}
	note("done", t)
	return action.Text, nil
}
