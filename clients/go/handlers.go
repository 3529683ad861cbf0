package lts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

// EndedRun is the run that a handler of OnFailure or OnCancel cleans up after.
type EndedRun struct {
	RunID, TaskID string
	// State is FAILED, LOST, CANCELLED or REPLACED.
	State State
	// Attempt is the number of its last attempt.
	Attempt int
	// Message is the error of that attempt, or why it was cancelled.
	Message string
	// ScheduledTime is zero unless it is the run of a schedule.
	ScheduledTime time.Time
	// Steps has the sorted names of its durable steps that had succeeded.
	Steps   []string
	results map[string]string
}

// DecodeStep returns the result of a step, and false unless the step had succeeded. It fails for one of the largest
// results, if all together have more than about 1 MiB.
func (r *EndedRun) DecodeStep[T any](name string) (value T, hasSucceeded bool, err error) {
	text, ok := r.results[name]
	if !ok && slices.Contains(r.Steps, name) {
		return value, true, DoNotRetry(fmt.Errorf("the result of step %s is too large for a handler", name))
	}
	err = decode([]byte(text), &value)
	return value, ok, err
}

// FailureOptions are the options of OnFailure.
type FailureOptions struct {
	// Undoes says whether the handler takes work back, so that a retry which keeps work needs --force. If it is nil,
	// such a retry needs --nothing-undone.
	Undoes *bool
}

// OnFailure registers a handler that runs as a job of its own after each run that ends FAILED or LOST, with at
// least 10 retries. The same worker must Handle the type.
func (t JobType[T]) OnFailure(w *Worker, handler func(context.Context, *Job[T], *EndedRun) error, options FailureOptions) {
	t.handleEnds(w, ".failed", &ltspb.TypeRules{Type: t.name, OnFailure: true, OnFailureUndoes: options.Undoes}, handler)
}

// OnCancel is OnFailure for runs that had begun, and were cancelled or replaced. The next run of the task waits for it.
func (t JobType[T]) OnCancel(w *Worker, handler func(context.Context, *Job[T], *EndedRun) error) {
	t.handleEnds(w, ".cancelled", &ltspb.TypeRules{Type: t.name, OnCancel: true}, handler)
}

func (t JobType[T]) handleEnds(
	w *Worker, suffix string, announced *ltspb.TypeRules, handler func(context.Context, *Job[T], *EndedRun) error,
) {
	t.addHandler(w, t.name+suffix, func(ctx context.Context, job *Job[T]) error {
		ended, err := endedRunOf(job.Attempt)
		if err != nil {
			return DoNotRetry(err)
		}
		return handler(ctx, job, ended)
	})
	w.announced = append(w.announced, announced)
}

func endedRunOf(attempt *Attempt) (*EndedRun, error) {
	text, ok := attempt.job.Inputs["lts.failure"]
	if !ok {
		return nil, errors.New("the job has no input lts.failure; only a failure or a cancel starts it")
	}
	var facts struct {
		RunID         string `json:"instance_id"`
		TaskID        string `json:"task_id"`
		State         State
		Attempt       int
		Message       string
		ScheduledTime int64 `json:"scheduled_time"`
		Steps         map[string]string
		OmittedSteps  []string `json:"omitted_steps"`
	}
	if err := json.Unmarshal([]byte(text), &facts); err != nil {
		return nil, err
	}
	run := &EndedRun{
		RunID: facts.RunID, TaskID: facts.TaskID, State: facts.State, Attempt: facts.Attempt, Message: facts.Message,
		Steps: slices.AppendSeq(facts.OmittedSteps, maps.Keys(facts.Steps)), results: facts.Steps,
	}
	slices.Sort(run.Steps)
	if facts.ScheduledTime != 0 {
		run.ScheduledTime = time.UnixMilli(facts.ScheduledTime)
	}
	return run, nil
}

// declaredRules returns the rules of the worker's types with their handlers.
func (w *Worker) declaredRules() ([]*ltspb.TypeRules, error) {
	all := slices.Clone(w.typeRules)
	for _, announced := range w.announced {
		at := slices.IndexFunc(all, func(rules *ltspb.TypeRules) bool { return rules.Type == announced.Type })
		if at < 0 {
			return nil, fmt.Errorf("lts: a worker with OnFailure or OnCancel of type %q must also Handle it", announced.Type)
		}
		all[at] = proto.CloneOf(all[at])
		proto.Merge(all[at], announced)
	}
	return all, nil
}
