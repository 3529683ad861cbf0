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
	"runtime/debug"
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
		TaskID  string `json:"task_id"`
		Type    string `json:"type"`
		Payload []byte `json:"payload"`
	} `json:"job"`
}

// runners has your code, by job type. A runner must return when its context ends, and has no success after that.
var runners = map[string]func(context.Context, task) (string, error){"shout": shout}

var lease = 30 * time.Second

func shout(ctx context.Context, t task) (string, error) {
	payload := string(t.Job.Payload)
	if payload == "" {
		return "", fmt.Errorf("there is nothing to shout")
	}
	pause, _ := time.ParseDuration(payload)
	select {
	case <-time.After(pause):
		return strings.ToUpper(payload), nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// post makes one try of a call. Only a reply with lts-reason is a refusal: any other error may come from a proxy.
func post(method string, request fields, reply any, timeout time.Duration) (isRefused bool, err error) {
	host, _ := os.Hostname()
	request["node_group"], request["node_id"] = os.Args[2], fmt.Sprintf("%s-%d", host, os.Getpid())
	body, _ := json.Marshal(request)
	url := strings.TrimSuffix(os.Args[1], "/") + "/lts.v1.TaskService/" + method
	call, err := http.NewRequest("POST", url, bytes.NewReader(body))
	if err != nil {
		return true, err
	}
	call.Header.Set("content-type", "application/json")
	if token := os.Getenv("TOKEN"); token != "" {
		call.Header.Set("authorization", "Bearer "+token)
	}
	response, err := (&http.Client{Timeout: timeout}).Do(call)
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	status := response.StatusCode
	if status == 200 {
		return false, json.Unmarshal(text, reply)
	}
	isRefused = response.Header.Get("lts-reason") != "" && status != 408 && status != 429 && status < 499
	return isRefused, fmt.Errorf("%s has the status %d: %.500s", method, status, text)
}

func (t task) name() fields {
	return fields{"instance_id": t.InstanceID, "attempt": t.Attempt, "fencing_token": t.FencingToken}
}

// keepLease extends the lease until ctx ends. It calls stop if the server says so, or just before the lease runs out.
func keepLease(ctx context.Context, t task, leasedAt time.Time, stop func(outcome string)) {
	usable := lease * 9 / 10
	expiry := time.AfterFunc(usable-time.Since(leasedAt), func() { stop("INTERRUPTED") })
	defer expiry.Stop()
	for time.Sleep(time.Second); ctx.Err() == nil; time.Sleep(time.Second) {
		var reply struct{ Stop string }
		sentAt := time.Now()
		if _, err := post("ExtendTask", t.name(), &reply, lease/3); err != nil {
			log.Print(err)
		} else if reply.Stop == "" {
			expiry.Reset(usable - time.Since(sentAt))
		} else if reply.Stop == "STOP_REASON_CANCELLED" {
			stop("CANCELLED")
		} else {
			stop("EXCEPTION")
		}
	}
}

// run calls the runner, and turns a panic into an outcome.
func run(ctx context.Context, t task) (outcome, message string) {
	defer func() {
		if cause := recover(); outcome == "" {
			outcome, message = "EXCEPTION", fmt.Sprintf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	if t.Job.Type == "" {
		t.Job.Type = "default"
	}
	message, err := runners[t.Job.Type](ctx, t)
	if err != nil {
		return "EXCEPTION", err.Error()
	}
	return "SUCCESS", message
}

func perform(t task, leasedAt time.Time) {
	end := t.name()
	if time.Since(leasedAt) > lease*2/3 {
		end["outcome"], end["message"], end["not_begun"] = "INTERRUPTED", "the task came too late for its lease", true
		deliver(end)
		return
	}
	held, release := context.WithCancel(context.Background())
	defer release()
	ctx, cancel := context.WithCancel(held)
	defer cancel()
	stops := make(chan string, 1)
	go keepLease(held, t, leasedAt, func(outcome string) {
		select {
		case stops <- outcome:
			cancel()
		default:
		}
	})
	outcome, message := run(ctx, t)
	if ctx.Err() != nil {
		outcome, message = <-stops, "the attempt was stopped"
	}
	// The server keeps 64 KiB, and marks the cut.
	end["outcome"], end["message"] = outcome, fmt.Sprintf("%.66000s", message)
	deliver(end)
}

// deliver repeats a result until it is answered, because nothing else keeps it.
func deliver(end fields) {
	for ; ; time.Sleep(time.Second) {
		isRefused, err := post("EndTask", end, &struct{}{}, 10*time.Second)
		if err != nil {
			log.Print(err)
		}
		if err == nil || isRefused {
			return
		}
	}
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("give the URL of the JSON API of a gateway or console, and a group")
	}
	running, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	var types []string
	for name := range runners {
		types = append(types, name)
	}
	for running.Err() == nil {
		var reply struct{ Tasks []task }
		// The lease begins at some time during the poll.
		askedAt := time.Now()
		poll := fields{"types": types, "lease": lease.Milliseconds(), "wait": "2s"}
		if isRefused, err := post("TakeTasks", poll, &reply, 30*time.Second); isRefused {
			log.Fatal(err)
		} else if err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
		for _, t := range reply.Tasks {
			perform(t, askedAt)
		}
	}
}
