package lts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"light-task-scheduler/lts/internal/ltspb"
)

const (
	maxEmittedBytes = 64 << 10
	maxFeedBytes    = 16 << 20
	maxUnsentWeight = 1 << 20
	// maxEmitWeight keeps a call below the 1 MiB that proxies take by default.
	maxEmitWeight = 512 << 10
)

var errFeedClosed = &Error{Reason: "ATTEMPT_OVER", Message: "cannot emit: the attempt has ended; wait for the goroutine that emits"}

// Emit adds a value to the run's feed as JSON, which clients read with Client.Feed. All values are stored before the
// result of their step or run. It waits only while 1 MiB is unsent. A value may have 64 KiB, and an attempt 16 MiB.
// The error for a refused value has DoNotRetry.
// A durable handler emits only inside steps, with the context of the step.
func (a *Attempt) Emit(ctx context.Context, value any) error {
	data, err := encodeWhole(value)
	if err != nil {
		return DoNotRetry(fmt.Errorf("lts: cannot emit the value: %w", err))
	}
	var scope durableScope
	if run := a.durable.Load(); run != nil {
		if scope, _ = ctx.Value(scopeKey{}).(durableScope); scope.run != run || !run.IsRunning(scope.step) {
			return run.refuse("a durable handler emits only inside a step, with its context, because other code runs again after each wait")
		}
	}
	isFull, err := a.feed.add(&ltspb.EmittedValue{Json: strings.ToValidUTF8(string(data), "\uFFFD"), Step: scope.step})
	if isFull {
		return a.feed.flush(ctx)
	}
	return err
}

// feedWriter sends the values of one attempt. One call is in flight, and the next has what came meanwhile.
type feedWriter struct {
	// send stores values, the first of which has this number. It is nil in a job of NewTestJob.
	send func(first int, values []*ltspb.EmittedValue) error

	mutex                                sync.Mutex
	unsent                               []*ltspb.EmittedValue
	storedCount, unsentWeight, usedBytes int
	// shownSteps has the steps whose last try in this attempt has emitted.
	shownSteps map[string]bool
	// answered is closed at the end of the call in flight.
	answered chan struct{}
	// err is the reason why no further value is taken.
	err error
}

func weightOf(value *ltspb.EmittedValue) int { return len(value.Json) + len(value.Step) + 100 }

// add reports whether so much is unsent that the caller must flush.
func (w *feedWriter) add(value *ltspb.EmittedValue) (bool, error) {
	if len(value.Json) > maxEmittedBytes {
		return false, DoNotRetry(fmt.Errorf("lts: cannot emit a value of %d bytes: the limit is 64 KiB of JSON; emit it in pieces", len(value.Json)))
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.err != nil {
		return false, w.err
	}
	usedBytes := w.usedBytes + len(value.Json) + len(value.Step)
	if usedBytes > maxFeedBytes {
		return false, DoNotRetry(errors.New("lts: cannot emit more than 16 MiB in one attempt; store large output elsewhere, and emit its address"))
	}
	if w.usedBytes = usedBytes; w.send == nil {
		return false, nil
	}
	if w.shownSteps == nil {
		w.shownSteps = map[string]bool{}
	}
	value.Begins = !w.shownSteps[value.Step]
	w.shownSteps[value.Step] = true
	w.queue(value)
	return w.unsentWeight > maxUnsentWeight, nil
}

// startOver withdraws the values of an earlier try of a step in this attempt. The JobTracker does so between attempts.
func (w *feedWriter) startOver(step string) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.shownSteps[step] && w.err == nil {
		delete(w.shownSteps, step)
		w.queue(&ltspb.EmittedValue{Step: step, Begins: true})
	}
}

// queue adds a value to the unsent ones. Its caller holds the mutex.
func (w *feedWriter) queue(value *ltspb.EmittedValue) {
	w.unsent = append(w.unsent, value)
	w.unsentWeight += weightOf(value)
	if len(w.unsent) == 1 {
		w.beginCall()
	}
}

// beginCall sends the oldest unsent values. Its caller holds the mutex.
func (w *feedWriter) beginCall() {
	count, weight := 0, 0
	for ; count < len(w.unsent) && weight < maxEmitWeight; count++ {
		weight += weightOf(w.unsent[count])
	}
	first, values := w.storedCount+1, slices.Clone(w.unsent[:count])
	w.answered = make(chan struct{})
	go func() {
		err := w.send(first, values)
		w.mutex.Lock()
		defer w.mutex.Unlock()
		close(w.answered)
		if err != nil {
			w.err = err
			return
		}
		w.unsent, w.storedCount, w.unsentWeight = slices.Delete(w.unsent, 0, count), w.storedCount+count, w.unsentWeight-weight
		if len(w.unsent) > 0 {
			w.beginCall()
		}
	}()
}

// flush waits until all values so far are stored, or returns the error by which some are lost.
func (w *feedWriter) flush(ctx context.Context) error {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for last := w.storedCount + len(w.unsent); w.storedCount < last; {
		if w.err != nil {
			return w.err
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		answered := w.answered
		w.mutex.Unlock()
		select {
		case <-answered:
		case <-ctx.Done():
		}
		w.mutex.Lock()
	}
	return nil
}

// close flushes for as long as the lease holds, and refuses further values.
func (w *feedWriter) close() error {
	err := w.flush(context.Background())
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.err = errFeedClosed
	return err
}

func (s *session) emit(lease context.Context, task *ltspb.Task, first int, values []*ltspb.EmittedValue) error {
	batch := &ltspb.EmitBatch{InstanceId: task.InstanceId, FencingToken: task.FencingToken, FirstNumber: int32(first), Values: values}
	request, reply := &ltspb.EmitRequest{NodeGroup: s.group, Batches: []*ltspb.EmitBatch{batch}}, &ltspb.EmitResponse{}
	if err := throughOutages(lease, func() error { return s.client.call(lease, "/lts.v1.JobService/Emit", request, reply) }); err != nil {
		return err
	}
	for _, answer := range reply.Answers {
		if answer.Reason != "" {
			return &Error{Reason: answer.Reason, Message: answer.Message}
		}
	}
	return nil
}
