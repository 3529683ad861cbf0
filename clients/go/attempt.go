package lts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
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
	// Type is the name of the job's type. TaskID and LimitKey are those of its options.
	Type, TaskID, LimitKey string
	// Number counts the attempts from 1, also those after a sleep, a deployment or a lost worker.
	Number int
	// RetriesUsed counts the retries before this attempt. If RetriesLeft is 0, an error of this attempt fails the run.
	RetriesUsed, RetriesLeft int
	// FencingToken grows with every attempt of the same task.
	FencingToken int64
	// ScheduledTime is the time at which the run was first due.
	ScheduledTime time.Time
	// Shard is index 0 of 1 for a job without shards.
	Shard Shard
	// Period is zero for a job without a DataPeriod.
	Period Period
	// Signals has the values of the signals that the run had when this attempt began.
	Signals map[string]string
	// Params has the texts of the option Params.
	Params map[string]string
	// Logger writes to the client's logger, and from the level INFO also to the log of the run.
	Logger *slog.Logger

	job   *ltspb.Job
	store func(sequence int64, checkpoint string) error
	// restKey is nil in a job of NewTestJob.
	restKey func(time.Duration) error
	// parts is nil in a job of NewTestJob.
	parts *attemptParts
	// journalCalls is nil in a job of NewTestJob, and durable unless the handler is one of HandleDurable.
	journalCalls *journalCalls
	durable      atomic.Pointer[durableRun]
	isMarkedDone atomic.Bool
	// handlerCtx is the context that the middleware has passed on.
	handlerCtx atomic.Pointer[context.Context]
	feed       feedWriter

	mutex                            sync.Mutex
	saves                            int64
	progress                         float64
	checkpoint, result, progressText string
	resultErr                        error
}

// Shard is the share of a job that an attempt does.
type Shard struct {
	Index, Count int
	// Parameter is the id of the worker in a Broadcast.
	Parameter string
}

// Period is the time whose data a run processes, without its end.
type Period struct {
	From, Until time.Time
	// Date is the day on which it begins in the zone of its schedule, such as "2026-10-01".
	Date string
}

// NewTestJob returns a first attempt for the unit test of a handler. It keeps its checkpoint in memory.
func NewTestJob[T any](payload T) *Job[T] {
	task := &ltspb.Task{InstanceId: newID(), Attempt: 1, ScheduledTime: time.Now().UnixMilli(), Job: &ltspb.Job{}}
	return &Job[T]{payload, newAttempt(task, slog.Default(), func(int64, string) error { return nil })}
}

func newAttempt(task *ltspb.Task, log *slog.Logger, store func(int64, string) error) *Attempt {
	job, shard, period := task.Job, task.Job.Shard, task.Job.DataPeriod
	return &Attempt{
		Type: cmp.Or(job.Type, "default"), TaskID: job.TaskId, LimitKey: job.LimitKey, Params: job.ExtParams, job: job,
		Shard:  Shard{int(shard.GetIndex()), max(int(shard.GetCount()), 1), shard.GetParameter()},
		Period: Period{timeOf(period.GetFrom()), timeOf(period.GetUntil()), period.GetDate()},
		RunID:  task.InstanceId, Number: int(task.Attempt), FencingToken: task.FencingToken,
		RetriesUsed: int(task.RetryTimes), RetriesLeft: int(max(task.Job.GetMaxRetryTimes()-task.RetryTimes, 0)),
		ScheduledTime: time.UnixMilli(task.ScheduledTime), Signals: task.RunState.GetSignals(), Logger: log,
		store: store, checkpoint: task.RunState.GetCheckpoint(),
	}
}

func (a *Attempt) setResult(value any) {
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

// Checkpoint returns the last saved value of the run, or the zero value without one.
func (a *Attempt) Checkpoint[T any]() (value T, err error) {
	a.mutex.Lock()
	text := a.checkpoint
	a.mutex.Unlock()
	err = decode([]byte(text), &value)
	return value, err
}

// RestKey starts no job with the LimitKey of this one for a time, as after a status 429. This attempt goes on.
func (a *Attempt) RestKey(length time.Duration) error {
	if a.restKey == nil {
		return errors.New("lts: RestKey needs a scheduler; in a test, use ltstest.Start")
	}
	return a.restKey(length)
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

// DecodeInput returns the result of an earlier step: as text for a string, and otherwise from its JSON.
func (a *Attempt) DecodeInput[T any](step string) (value T, err error) {
	text, ok := a.job.Inputs[step]
	if !ok {
		return value, DoNotRetry(fmt.Errorf("lts: the job has no result of step %s; name that step in After", step))
	}
	return decodeResult[T]("step "+step, true, text)
}
