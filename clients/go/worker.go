package lts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// WorkerOptions are the settings of a Worker. A zero field has its default.
type WorkerOptions struct {
	// Slots is the number of jobs at once. The default is 8.
	Slots int
	// Lease is the time after which the jobs of a dead worker run again. The default is 60 s, the minimum 5 s.
	Lease time.Duration
	// Grace is the time from the end of Run's context to the end of the handlers' contexts. The default is 10 s.
	Grace time.Duration
	// StopWait is the time that a handler gets after the end of its context. Then its attempt ends without it.
	// The default is 60 s, or outside a shutdown the job's timeout if that is longer. A durable step gets the same after
	// its Timeout, and then fails the run.
	StopWait time.Duration
	// Shards declares that all handlers honour Attempt.Shard. Without it, the worker gets no shards.
	Shards bool
	// NodeID must be unique in the group. The default is made of host name, process id and a random number.
	NodeID string
	// Tags are matched against the placement of jobs.
	Tags []string
	// Release is the version of the application, for display.
	Release string
	// OnError gets the error or panic of each attempt that fails or times out. It is not called for a sleep, a RetryAfter
	// with a retry left, a cancel or a shutdown.
	OnError func(ctx context.Context, attempt *Attempt, err error)
}

// Handler runs an attempt of any type.
type Handler func(context.Context, *Attempt) error

// Worker runs the jobs of one group.
type Worker struct {
	client     *Client
	group      string
	options    WorkerOptions
	handlers   map[string]Handler
	typeRules  []*ltspb.TypeRules
	middleware []func(Handler) Handler
	// announced has what OnFailure and OnCancel add to typeRules.
	announced []*ltspb.TypeRules
	// hasDurableTypes is true once HandleDurable has added a handler.
	hasDurableTypes bool
}

// NewWorker returns a worker without handlers. JobType.Handle adds them.
func NewWorker(c *Client, group string, options WorkerOptions) *Worker {
	options.Slots = cmp.Or(options.Slots, 8)
	options.Lease = cmp.Or(options.Lease, time.Minute)
	options.Grace = cmp.Or(options.Grace, 10*time.Second)
	options.NodeID = cmp.Or(options.NodeID, newNodeID())
	return &Worker{client: c, group: group, options: options, handlers: map[string]Handler{}}
}

// Use adds middleware around all handlers, before Run. The first is the outermost. It gets a panic as an error.
func (w *Worker) Use(middleware ...func(next Handler) Handler) {
	w.middleware = append(w.middleware, middleware...)
}

// Run works until the context ends, and then shuts down. Handlers get the values of the context.
// It returns an error if the gateway refuses the worker, or if the shutdown leaves a handler or a result behind.
func (w *Worker) Run(ctx context.Context) error {
	if len(w.handlers) == 0 || w.options.Slots < 1 {
		return errors.New("lts: a worker needs a handler and a slot")
	}
	typeRules, err := w.declaredRules()
	if err != nil {
		return err
	}
	handlers := map[string]Handler{}
	for name, handler := range w.handlers {
		handlers[name] = func(ctx context.Context, attempt *Attempt) error {
			attempt.handlerCtx.Store(&ctx)
			return recovering(func() error { return handler(ctx, attempt) })
		}
		for _, wrap := range slices.Backward(w.middleware) {
			handlers[name] = wrap(handlers[name])
		}
	}
	host, _ := os.Hostname()
	offer := &ltspb.TakeTasksRequest{
		Types: slices.Sorted(maps.Keys(handlers)), Tags: append([]string{"lts.can:period"}, w.options.Tags...),
		Shards: w.options.Shards, Release: w.options.Release, JournalChunks: w.hasDurableTypes, TypeRules: typeRules,
		Lease: milliseconds(w.options.Lease), Wait: new(pollWait.Milliseconds()),
		Host: sendable(host, 128), Pid: int32(os.Getpid()), Version: Version, ProcessId: newID(),
	}
	return newSession(ctx, w, handlers, offer).run(ctx.Done())
}

// WaitUntilConnected returns when the scheduler lists the worker, which must be running. It needs the role read.
func (w *Worker) WaitUntilConnected(ctx context.Context) error {
	isOwn := func(node *ltspb.Node) bool { return node.NodeGroup == w.group && node.NodeId == w.options.NodeID }
	for {
		var reply ltspb.ListNodesResponse
		err := w.client.call(ctx, "/lts.v1.AdminService/ListNodes", &ltspb.ListNodesRequest{}, &reply)
		if err != nil || slices.ContainsFunc(reply.Nodes, isOwn) {
			return err
		}
		if !pause(ctx, 20*time.Millisecond) {
			return fmt.Errorf("lts: the worker of group %s has not connected: %w", w.group, ctx.Err())
		}
	}
}

func newNodeID() string {
	host, _ := os.Hostname()
	return fmt.Sprintf("%.100s-%d-%06x", host, os.Getpid(), rand.N(1<<24))
}
