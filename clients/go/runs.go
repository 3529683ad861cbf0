package lts

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"

	"light-task-scheduler/lts/internal/ltspb"
)

// Run names a submitted job. Store its ID, and get it back with JobType.Run.
type Run struct {
	ID string
	// Duplicate is true if the job was ignored because of its TaskID. ID then names the run that was there first.
	Duplicate bool

	group, requestID string
	// isOnItsWay is true for a job in a FailStore or in lts_submit, which a tracker may not have yet.
	isOnItsWay bool
}

// AnyRun is a Run or a ResultRun.
type AnyRun interface{ run() Run }

func (r Run) run() Run { return r }

func (Run) replacedBy(other Run) Run { return other }

// ResultRun is a run whose result has the type R, for Client.Result.
type ResultRun[R any] struct{ Run }

func (ResultRun[R]) replacedBy(other Run) ResultRun[R] { return ResultRun[R]{other} }

// Returns states the type of the result, for the run of a workflow, of a schedule or of SubmitMany.
func (r Run) Returns[R any]() ResultRun[R] { return ResultRun[R]{r} }

// prepareSubmit gives a job its id and its trace.
func prepareSubmit(ctx context.Context, job *ltspb.Job, now time.Time) Run {
	countDelayFrom(now, job)
	job.InstanceId = cmp.Or(job.InstanceId, newIDAt(now))
	injectTrace(ctx, job)
	return Run{ID: job.InstanceId, group: job.NodeGroup, requestID: job.GetRequestId()}
}

func (c *Client) submit(ctx context.Context, job *ltspb.Job) (run Run, err error) {
	ctx, span := startSendSpan(ctx, job)
	defer func() { endSendSpan(span, run.ID, err) }()
	run = prepareSubmit(ctx, job, c.now())
	var reply ltspb.SubmitJobResponse
	if err := c.call(ctx, "/lts.v1.JobService/SubmitJob", &ltspb.SubmitJobRequest{Job: job}, &reply); err != nil {
		return run, err
	}
	span.SetAttributes(attribute.String("lts.outcome", strings.TrimPrefix(reply.GetResult().GetOutcome().String(), "SUBMIT_OUTCOME_")))
	return c.acceptedRun(ctx, run, reply.GetResult()), nil
}

func (c *Client) acceptedRun(ctx context.Context, run Run, result *ltspb.SubmitResult) Run {
	if result.GetMessage() != "" {
		c.log.WarnContext(ctx, "lts: "+result.Message, "run", result.InstanceId)
	}
	if result.GetOutcome() == ltspb.SubmitOutcome_SUBMIT_OUTCOME_DUPLICATE_IGNORED {
		return Run{ID: result.ExistingInstanceId, Duplicate: true, group: run.group}
	}
	run.ID = result.GetInstanceId()
	run.isOnItsWay = result.GetOutcome() == ltspb.SubmitOutcome_SUBMIT_OUTCOME_STORED_LOCALLY
	return run
}

func (c *Client) getInstance(ctx context.Context, request *ltspb.GetInstanceRequest) (*ltspb.Instance, error) {
	var reply ltspb.GetInstanceResponse
	request.FollowSubmit = new(true)
	err := c.call(ctx, "/lts.v1.AdminService/GetInstance", request, &reply)
	return reply.Instance, err
}

// followingSubmit makes a call about a run. If the id names none, because its job was a duplicate or is still in
// lts_submit, it repeats the call for the run that Status finds.
func (c *Client) followingSubmit(ctx context.Context, run Run, call func(Run) error) error {
	if err := call(run); !hasReason(err, "INSTANCE_NOT_FOUND") {
		return err
	}
	status, err := c.Status(ctx, run)
	if err != nil {
		return err
	}
	return call(Run{ID: status.RunID, group: run.group})
}

// Wait waits for the end of a run, also through outages, and returns a RunError unless it has succeeded.
// All waits of a client share one stream, so thousands of them may be open at once.
func (c *Client) Wait(ctx context.Context, run AnyRun) error {
	_, err := c.awaitSuccess(ctx, run.run())
	return err
}

// Result is Wait, and returns the result.
func (c *Client) Result[R any](ctx context.Context, run ResultRun[R]) (result R, err error) {
	instance, err := c.awaitSuccess(ctx, run.Run)
	if err != nil {
		return result, err
	}
	if instance.Truncated {
		return result, fmt.Errorf("lts: run %s has succeeded, but its result was truncated", run.ID)
	}
	return decodeText[R](instance.Message)
}

func (c *Client) awaitSuccess(ctx context.Context, run Run) (*ltspb.Instance, error) {
	instance, err := c.ends.await(ctx, run)
	if err == nil && instance.State != ltspb.InstanceState_INSTANCE_STATE_SUCCEEDED {
		err = &RunError{instance}
	}
	return instance, err
}

// Cancel cancels a run. The outcome tells whether it had ended before.
func (c *Client) Cancel(ctx context.Context, run AnyRun) (CancelOutcome, error) {
	return c.cancel(ctx, run.run(), false)
}

// CancelWithoutHandlers is Cancel, after which no handler of OnCancel or OnFailure runs.
func (c *Client) CancelWithoutHandlers(ctx context.Context, run AnyRun) (CancelOutcome, error) {
	return c.cancel(ctx, run.run(), true)
}

func (c *Client) cancel(ctx context.Context, run Run, skipsHandlers bool) (CancelOutcome, error) {
	request := &ltspb.CancelJobRequest{
		InstanceId: run.ID, NodeGroup: run.group, RequestId: run.requestID, SkipHandlers: skipsHandlers,
	}
	var reply ltspb.CancelJobResponse
	// The id of a duplicate cancels nothing, because the run that absorbed it is another submitter's.
	err := c.followingSubmit(ctx, run, func(Run) error {
		return c.call(ctx, "/lts.v1.JobService/CancelJob", request, &reply)
	})
	if err != nil {
		return "", err
	}
	return CancelOutcome(strings.TrimPrefix(reply.Outcome.String(), "CANCEL_OUTCOME_")), nil
}
