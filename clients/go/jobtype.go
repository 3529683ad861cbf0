package lts

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"

	"light-task-scheduler/lts/internal/ltspb"
)

var errUndoesOfJob error = &Error{Reason: "INVALID_ARGUMENT", Message: "lts.Undoes is an option of RunStep; a step of a workflow has the method Undoes"}

// JobType defines a job once, for its submitters and its workers. The payload T travels as JSON, or unchanged if it
// is []byte. It may implement PayloadValidator.
type JobType[T any] struct {
	group, name string
	defaults    []Option
	// isWhole is true if T reads every member that it writes.
	isWhole bool
	// limits is nil without Limit.
	limits *ltspb.TypeLimits
}

// Define returns the job type of this name in a group of workers. The retries, timeout and at-most-once among its defaults
// also apply to jobs that only name the type.
func Define[T any](group, name string, defaults ...Option) JobType[T] {
	typ := pointee(reflect.TypeFor[T]())
	return JobType[T]{group, name, defaults, isTyped(typ) && readsAllItWrites(typ, map[reflect.Type]bool{}), nil}
}

// Submit returns once the job is durable. After a transient Error the job may run: only one with a RequestID is safe
// to submit again.
func (t JobType[T]) Submit(ctx context.Context, c *Client, payload T, options ...Option) (Run, error) {
	job, err := t.job(payload, options)
	if err != nil {
		return Run{}, err
	}
	return c.submit(ctx, job)
}

// Job returns a job for Client.SubmitMany.
func (t JobType[T]) Job(payload T, options ...Option) NewJob {
	job, err := t.job(payload, options)
	return NewJob{job, err}
}

// Name returns the name of the type, as results have it.
func (t JobType[T]) Name() string { return t.name }

// Run returns the run with a stored id. It makes no call.
func (t JobType[T]) Run(id string) Run { return Run{ID: id, group: t.group} }

// Find returns the newest run with a TaskID in the group of this type, or ErrNotFound.
func (t JobType[T]) Find(ctx context.Context, c *Client, taskID string) (Run, error) {
	instance, err := c.getInstance(ctx, &ltspb.GetInstanceRequest{NodeGroup: t.group, TaskId: taskID, WithoutPayload: true})
	return t.Run(instance.GetInstanceId()), err
}

// Schedule returns a schedule for Client.ApplySchedules or Client.PutSchedule. It needs the option Cron or Every.
func (t JobType[T]) Schedule(taskID string, payload T, options ...Option) Schedule {
	job, err := t.job(payload, options)
	job.TaskId, job.SameTypeOnly = taskID, false
	return Schedule{job, err}
}

// Handle registers the handler of this type, before Worker.Run. Returning nil is a success, and an error or a panic
// uses a retry. Handle panics if the type has a handler already, or belongs to another group than the worker.
func (t JobType[T]) Handle(w *Worker, handler func(context.Context, *Job[T]) error) {
	t.addHandler(w, t.name, handler)
	w.typeRules = append(w.typeRules, t.rules())
}

// addHandler registers a handler that gets the payloads of this type, under the name of a type.
func (t JobType[T]) addHandler(w *Worker, name string, handler func(context.Context, *Job[T]) error) {
	if t.group != w.group {
		panic(fmt.Sprintf("lts: type %q belongs to group %q, but the worker to %q", t.name, t.group, w.group))
	}
	if w.handlers[name] != nil {
		panic(fmt.Sprintf("lts: type %q has a handler already", name))
	}
	removed := removedBy(t.defaults)
	w.handlers[name] = func(ctx context.Context, attempt *Attempt) error {
		payload, err := readPayload[T](attempt, removed)
		if err != nil {
			return err
		}
		job := &Job[T]{payload, attempt}
		if err := validate(&job.Payload); err != nil {
			return unreadable(err)
		}
		return handler(ctx, job)
	}
}

func (t JobType[T]) job(payload T, options []Option) (job *ltspb.Job, err error) {
	job = &ltspb.Job{NodeGroup: t.group, Type: t.name, SameTypeOnly: true}
	if raw, ok := any(&payload).(*[]byte); ok {
		job.Payload = *raw
	} else {
		job.ContentType, job.WholePayload = "application/json", t.isWhole
		job.Payload, err = encodeWhole(&payload)
	}
	addOwnOptions(applyOptions(job, t.defaults), options)
	if slices.ContainsFunc(options, isUndoes) || slices.ContainsFunc(t.defaults, isUndoes) {
		err = cmp.Or(err, errUndoesOfJob)
	}
	if err == nil {
		err = validate(&payload)
	}
	return job, err
}
