package lts

import (
	"cmp"
	"context"
	"errors"

	"light-task-scheduler/lts/internal/ltspb"
)

// Retry runs an ended run again, and returns the new run. It keeps the work that a failed run has done. A second call
// returns the same new run, as a Duplicate. If that has failed too, retry it in turn.
func (c *Client) Retry[R interface {
	AnyRun
	replacedBy(Run) R
}](ctx context.Context, run R) (retried R, err error) {
	err = c.followingSubmit(ctx, run.run(), func(ended Run) error {
		var reply ltspb.RetryJobsResponse
		request := &ltspb.RetryJobsRequest{InstanceId: ended.ID, NodeGroup: ended.group}
		err := c.call(ctx, "/lts.v1.JobService/RetryJobs", request, &reply)
		for _, job := range reply.Jobs {
			retried, err = run.replacedBy(runOfRetry(job, ended.group)), refusalOfRetry(job)
		}
		return err
	})
	return retried, err
}

// RetryAll retries the runs of the type that match, and returns the new runs. Without States these are the FAILED and LOST
// ones. It leaves out, and logs, those whose work has run since. The error joins the refusals of single runs.
func (t JobType[T]) RetryAll(ctx context.Context, c *Client, filter Filter) (runs []Run, err error) {
	states, err := filter.states()
	err = cmp.Or(err, filter.requireAny())
	request := &ltspb.RetryJobsRequest{
		NodeGroup: t.group, Type: t.name, States: states, TaskId: filter.TaskID, LimitKey: filter.LimitKey, Text: filter.Text,
		EndedFrom: millisecondsOf(filter.From), EndedBefore: millisecondsOf(filter.Before), FailureState: filter.failureState(),
	}
	var refusals []error
	for err == nil {
		var page ltspb.RetryJobsResponse
		err = c.call(ctx, "/lts.v1.JobService/RetryJobs", request, &page)
		for _, warning := range page.Warnings {
			c.log.WarnContext(ctx, "lts: "+warning)
		}
		for _, job := range page.Jobs {
			if refusal := refusalOfRetry(job); refusal != nil {
				refusals = append(refusals, refusal)
			} else {
				runs = append(runs, runOfRetry(job, t.group))
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			break
		}
	}
	return runs, errors.Join(append(refusals, err)...)
}

func runOfRetry(job *ltspb.RetriedJob, group string) Run {
	return Run{ID: job.NewInstanceId, Duplicate: job.Outcome == ltspb.RetryOutcome_RETRY_OUTCOME_ALREADY_RETRIED, group: group}
}

func refusalOfRetry(job *ltspb.RetriedJob) error {
	subject := "run " + job.Instance.GetInstanceId() + " was not retried: "
	switch job.Outcome {
	case ltspb.RetryOutcome_RETRY_OUTCOME_REJECTED:
		return &Error{Reason: job.Reason, Message: subject + job.Message}
	case ltspb.RetryOutcome_RETRY_OUTCOME_DUPLICATE_IGNORED:
		return &Error{Reason: "DUPLICATE_IGNORED", Message: subject + job.ExistingInstanceId + " has its task now"}
	default:
		return nil
	}
}

// CancelAll cancels the runs, steps and parts of the type that match and have not ended, and returns their number.
func (t JobType[T]) CancelAll(ctx context.Context, c *Client, filter Filter) (count int, err error) {
	states, err := filter.states()
	err = cmp.Or(err, filter.requireAny(), require(!filter.OpenFailures, "OpenFailures", true, "it only to List and RetryAll"))
	request := &ltspb.CancelJobsRequest{
		NodeGroup: t.group, Type: t.name, States: states, TaskId: filter.TaskID, LimitKey: filter.LimitKey, Text: filter.Text,
		DueFrom: millisecondsOf(filter.From), DueBefore: millisecondsOf(filter.Before), WithParts: true,
	}
	for err == nil {
		var page ltspb.CancelJobsResponse
		err = c.call(ctx, "/lts.v1.JobService/CancelJobs", request, &page)
		count += len(page.Instances)
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			break
		}
	}
	return count, err
}
