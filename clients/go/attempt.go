package lts

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"light-task-scheduler/lts/ltspb"
)

// Job is an attempt with its decoded payload.
type Job[T any] struct {
	Payload T
	*Attempt
}

// Attempt is one attempt of a run. Its methods are safe for concurrent use.
type Attempt struct {
	// RunID is the same in all attempts, and so serves as an idempotency key.
	RunID string
	// Number counts the attempts from 1, also those after a sleep, a deployment or a lost worker.
	Number int
	// RetriesUsed counts the retries before this attempt. If RetriesLeft is 0, an error of this attempt fails the run.
	RetriesUsed, RetriesLeft int
	// FencingToken grows with every attempt of the same task.
	FencingToken int64
	// ScheduledTime is the time at which the run was first due.
	ScheduledTime time.Time
	// Shard is index 0 of 1 for a job without shards.
	Shard *ltspb.Shard
	// Signals has the values of the signals that the run had when this attempt began.
	Signals map[string]string
	// Fields is the job as it was submitted, with the bounds of its DataPeriod.
	Fields *ltspb.Job
	// Logger writes to the client's logger, and from the level INFO also to the log of the run.
	Logger *slog.Logger

	store func(sequence int64, checkpoint string) error
	// parts is nil in a job of NewTestJob.
	parts *attemptParts
	// journalCalls is nil in a job of NewTestJob, and durable unless the handler is one of HandleDurable.
	journalCalls *journalCalls
	durable      atomic.Pointer[durableRun]
	isMarkedDone atomic.Bool
	feed         feedWriter

	mutex                            sync.Mutex
	saves                            int64
	progress                         float64
	checkpoint, result, progressText string
	resultErr                        error
}

// NewTestJob returns a first attempt for the unit test of a handler. It keeps its checkpoint in memory.
func NewTestJob[T any](payload T) *Job[T] {
	task := &ltspb.Task{InstanceId: newID(), Attempt: 1, ScheduledTime: time.Now().UnixMilli(), Job: &ltspb.Job{}}
	return &Job[T]{payload, newAttempt(task, slog.Default(), func(int64, string) error { return nil })}
}

func newAttempt(task *ltspb.Task, log *slog.Logger, store func(int64, string) error) *Attempt {
	return &Attempt{
		RunID: task.InstanceId, Number: int(task.Attempt), FencingToken: task.FencingToken,
		RetriesUsed: int(task.RetryTimes), RetriesLeft: int(max(task.Job.GetMaxRetryTimes()-task.RetryTimes, 0)),
		ScheduledTime: time.UnixMilli(task.ScheduledTime), Shard: cmp.Or(task.Job.Shard, &ltspb.Shard{Count: 1}),
		Signals: task.RunState.GetSignals(), Fields: task.Job, Logger: log,
		store: store, checkpoint: task.RunState.GetCheckpoint(),
	}
}

// SetResult sets the result of a success: a string as it is, and any other value as JSON. The run fails without a retry
// if the last result has more than 1 MiB, no JSON form, or a value in an unexported field.
func (a *Attempt) SetResult(value any) {
	text, err := encodeText(value)
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.result, a.resultErr = text, err
}

// end returns the end of an attempt whose work is done.
func (a *Attempt) end() *ltspb.EndTaskRequest {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.resultErr != nil {
		return failure(DoNotRetry(fmt.Errorf("the handler has done its work, but its result cannot be stored: %w", a.resultErr)), nil)
	}
	return success(a.result)
}

// MarkDone says that the work is complete: nil is then a success, also after the end of the handler's context.
// A durable step calls MarkStepDone instead.
func (a *Attempt) MarkDone() { a.isMarkedDone.Store(true) }

// Result returns the text of the last SetResult.
func (a *Attempt) Result() string {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.result
}

// Save stores a checkpoint of at most 64 KiB as JSON. It waits out an outage while the lease holds. It takes no
// context, so that a handler can still save after it was asked to stop.
func (a *Attempt) Save(value any) error {
	if run := a.durable.Load(); run != nil {
		return run.refuse("a durable job cannot save a checkpoint; return the value from a step")
	}
	data, err := encodeWhole(value)
	if err != nil {
		return DoNotRetry(err)
	}
	a.mutex.Lock()
	a.saves++
	a.checkpoint = string(data)
	sequence := a.saves
	a.mutex.Unlock()
	return a.store(sequence, string(data))
}

// Checkpoint reads the last saved value of the run into a pointer. Without one, it changes nothing.
func (a *Attempt) Checkpoint(into any) error {
	if target := reflect.ValueOf(into); target.Kind() != reflect.Pointer || target.IsNil() {
		return &json.InvalidUnmarshalError{Type: reflect.TypeOf(into)}
	}
	a.mutex.Lock()
	text := a.checkpoint
	a.mutex.Unlock()
	return decode([]byte(text), into)
}

// Progress reports a fraction from 0 to 1.
func (a *Attempt) Progress(fraction float64, text string) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.progress, a.progressText = 0, sendable(text, 1_024)
	if fraction > 0 {
		a.progress = min(fraction, 1)
	}
}

// DecodeInput reads the result of an earlier step into a *string as text, or into any other pointer as JSON.
func (a *Attempt) DecodeInput(step string, into any) error {
	text, ok := a.Fields.Inputs[step]
	if !ok {
		return DoNotRetry(fmt.Errorf("lts: the job has no result of step %s; name that step in After", step))
	}
	return decodeResult("step "+step, true, text, into)
}
