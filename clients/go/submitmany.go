package lts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

// NewJob is a job that JobType.Job has made, for Client.SubmitMany.
type NewJob struct {
	job *ltspb.Job
	err error
}

// BatchError is the error of Client.SubmitMany if not all jobs are durable.
type BatchError struct {
	// Errors has an entry for each job, which is nil if that job is durable. After a transient Error it may run.
	Errors []error
}

func (e *BatchError) Error() string {
	failures := e.Unwrap()
	return fmt.Sprintf("lts: %d of %d jobs were not stored; the first: %v", len(failures), len(e.Errors), failures[0])
}

// Unwrap returns the errors of the jobs that were not stored.
func (e *BatchError) Unwrap() []error {
	return slices.DeleteFunc(slices.Clone(e.Errors), func(err error) bool { return err == nil })
}

// SubmitMany submits jobs in few calls, and returns a run for each, in order. It is not atomic: an invalid job does not
// affect the others, and a BatchError tells which jobs are durable.
func (c *Client) SubmitMany(ctx context.Context, jobs []NewJob) (_ []Run, err error) {
	s := submission{client: c, jobs: make([]*ltspb.Job, len(jobs)), runs: make([]Run, len(jobs)), errors: make([]error, len(jobs))}
	for at, each := range jobs {
		s.jobs[at] = each.job
	}
	ctx, span := startSendSpan(ctx, s.jobs...)
	defer func() { endSendSpan(span, "", err) }()
	var valid []int
	for at, each := range jobs {
		if s.errors[at] = s.prepare(ctx, at, each); s.errors[at] == nil {
			valid = append(valid, at)
		}
	}
	var outage error
	for _, call := range inCalls(valid, maxItems, func(at int) int { return proto.Size(s.jobs[at]) }) {
		if outage == nil {
			outage = s.send(ctx, call)
			continue
		}
		for _, at := range call {
			s.errors[at] = fmt.Errorf("lts: the job was not sent, because a call has failed: %w", outage)
		}
	}
	if failure := (&BatchError{s.errors}); len(failure.Unwrap()) > 0 {
		return s.runs, failure
	}
	return s.runs, nil
}

// submission is one call of SubmitMany. Its slices have an entry for each job.
type submission struct {
	client *Client
	jobs   []*ltspb.Job
	runs   []Run
	errors []error
}

func (s *submission) prepare(ctx context.Context, at int, given NewJob) error {
	if given.err != nil {
		return given.err
	}
	if given.job == nil {
		return &Error{Reason: "INVALID_ARGUMENT", Message: "the job is empty; make it with Job of its type"}
	}
	// The caller may give the same value again, for another run.
	job := proto.CloneOf(given.job)
	s.runs[at] = prepareSubmit(ctx, job, s.client.now())
	valid, err := withValidText(job)
	if err != nil {
		return err
	}
	s.jobs[at] = valid.(*ltspb.Job)
	return require(len(job.Payload) <= maxPayloadBytes, "the size of the payload", len(job.Payload), "at most 1 MiB")
}

// send submits the jobs at these positions, and repeats those that were refused for a temporary reason.
// It returns the error of a whole call.
func (s *submission) send(ctx context.Context, positions []int) error {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(callTimeout)
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for failures := 0; ; failures++ {
		request := &ltspb.SubmitJobsRequest{}
		for _, at := range positions {
			request.Jobs = append(request.Jobs, s.jobs[at])
		}
		results, err := s.client.submitJobs(ctx, request)
		for index, at := range positions {
			if s.errors[at] = err; err == nil {
				s.errors[at] = refusalOf(results[index])
			}
			if s.errors[at] == nil {
				s.runs[at] = s.client.acceptedRun(ctx, s.runs[at], results[index])
			}
		}
		positions = slices.DeleteFunc(positions, func(at int) bool { return !isTransient(s.errors[at]) })
		if err != nil || len(positions) == 0 || !pause(ctx, retryPause(failures)) {
			return err
		}
	}
}

// submitJobs returns a result for each job.
func (c *Client) submitJobs(ctx context.Context, request *ltspb.SubmitJobsRequest) ([]*ltspb.SubmitResult, error) {
	var reply ltspb.SubmitJobsResponse
	err := c.call(ctx, "/lts.v1.JobService/SubmitJobs", request, &reply)
	if err == nil && len(reply.Results) != len(request.Jobs) {
		err = &Error{Reason: "BAD_REPLY", Message: "the reply does not answer each job", Transient: true}
	}
	return reply.Results, err
}

// refusalOf returns nil for a job that is durable.
func refusalOf(result *ltspb.SubmitResult) error {
	switch result.Outcome {
	case ltspb.SubmitOutcome_SUBMIT_OUTCOME_NOT_OWNER:
		return &Error{Reason: "NOT_OWNER", Message: result.Message, Transient: true}
	case ltspb.SubmitOutcome_SUBMIT_OUTCOME_REJECTED:
		return &Error{Reason: result.Reason, Message: result.Message, Transient: result.MayRepeat || result.MayBeStored}
	default:
		return nil
	}
}

// inCalls cuts items into the lists of single calls.
func inCalls[T any](items []T, maxCount int, sizeOf func(T) int) (calls [][]T) {
	var call []T
	total := 0
	for _, item := range items {
		size := sizeOf(item)
		if len(call) == maxCount || len(call) > 0 && total+size > maxCallBytes {
			calls, call, total = append(calls, call), nil, 0
		}
		call, total = append(call, item), total+size
	}
	if len(call) > 0 {
		calls = append(calls, call)
	}
	return calls
}
