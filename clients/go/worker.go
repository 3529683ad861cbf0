// A worker that polls, on the standard library: go run worker.go http://127.0.0.1:7480 GROUP
// It runs one job at a time, extends its lease, obeys cancels, and ends after its current job on SIGTERM.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

type fields = map[string]any

type task struct {
	InstanceID   string `json:"instance_id"`
	Attempt      int    `json:"attempt"`
	FencingToken string `json:"fencing_token"`
	Job          struct {
		Payload []byte `json:"payload"`
	} `json:"job"`
}

// shout is your code. It must return an error when it stops early.
func shout(ctx context.Context, payload string) (string, error) {
	pause, _ := time.ParseDuration(payload)
	if payload == "" {
		return "", fmt.Errorf("there is nothing to shout")
	}
	select {
	case <-time.After(pause):
		return strings.ToUpper(payload), nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

var client = http.Client{Timeout: 30 * time.Second}

// call posts a request until it is answered or ctx ends. A refusal ends the process.
func call(ctx context.Context, method string, request fields, reply any) {
	host, _ := os.Hostname()
	request["node_group"], request["node_id"] = os.Args[2], fmt.Sprintf("%s-%d", host, os.Getpid())
	body, _ := json.Marshal(request)
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		post, _ := http.NewRequest("POST", os.Args[1]+"/lts.v1.TaskService/"+method, bytes.NewReader(body))
		post.Header.Set("content-type", "application/json")
		if token := os.Getenv("TOKEN"); token != "" {
			post.Header.Set("authorization", "Bearer "+token)
		}
		response, err := client.Do(post)
		if err != nil {
			log.Print(err)
			continue
		}
		text, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if status := response.StatusCode; status == 200 && json.Unmarshal(text, reply) == nil {
			return
		} else if status != 200 && status != 429 && status < 502 {
			log.Fatalf("%s was refused: %s", method, text)
		}
	}
}

func perform(t task) {
	attempt := func() fields {
		return fields{"instance_id": t.InstanceID, "attempt": t.Attempt, "fencing_token": t.FencingToken}
	}
	ctx, stop := context.WithCancel(context.Background())
	reasons := make(chan string, 1)
	go func() {
		var reply struct{ Stop string }
		for time.Sleep(time.Second); ctx.Err() == nil && reply.Stop == ""; time.Sleep(time.Second) {
			call(ctx, "ExtendTask", attempt(), &reply)
		}
		reasons <- reply.Stop
		stop()
	}()
	message, err := shout(ctx, string(t.Job.Payload))
	end := attempt()
	end["outcome"], end["message"] = "SUCCESS", message
	if err != nil {
		end["outcome"], end["message"] = "EXCEPTION", err.Error()
		if ctx.Err() != nil && <-reasons == "STOP_REASON_CANCELLED" {
			end["outcome"] = "CANCELLED"
		}
	}
	call(context.Background(), "EndTask", end, &struct{}{})
	stop()
}

func main() {
	running, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	for running.Err() == nil {
		var reply struct{ Tasks []task }
		call(running, "TakeTasks", fields{"types": []string{"shout"}, "lease": "30s", "wait": "2s"}, &reply)
		for _, t := range reply.Tasks {
			perform(t)
		}
	}
}
