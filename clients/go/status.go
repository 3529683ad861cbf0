package lts

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// State is the state of a run.
type State string

// The states of a run. The first four are those of a run that has not ended.
const (
	Waiting    State = "WAITING"
	Ready      State = "READY"
	Executing  State = "EXECUTING"
	Cancelling State = "CANCELLING"
	Succeeded  State = "SUCCEEDED"
	Failed     State = "FAILED"
	Cancelled  State = "CANCELLED"
	Lost       State = "LOST"
	Replaced   State = "REPLACED"
	Missed     State = "MISSED"
	Discarded  State = "DISCARDED"
)

// CancelOutcome is what a cancel has done.
type CancelOutcome string

// The outcomes of Client.Cancel.
const (
	OutcomeCancelled    CancelOutcome = "CANCELLED"
	OutcomeCancelling   CancelOutcome = "CANCELLING"
	OutcomeAlreadyEnded CancelOutcome = "ALREADY_ENDED"
	// OutcomeStoredLocally is for a job that a gateway still keeps, and will not send.
	OutcomeStoredLocally CancelOutcome = "STORED_LOCALLY"
)

// RunResult is the end of a run, as Client.ReceiveResults gives it.
type RunResult struct {
	RunID string
	// Type is the name of the job's type.
	Type   string
	TaskID string
	State  State
	// Message is the result or error of the last attempt, as text.
	Message string
	// EndedAt is zero while the run has not ended.
	EndedAt time.Time
}

// Decode returns the result: as text for a string, and otherwise from its JSON. Only a success has a result.
func (r RunResult) Decode[T any]() (T, error) {
	return decodeResult[T]("run "+r.RunID, r.State == Succeeded, r.Message)
}

// RunStatus is a run at one moment.
type RunStatus struct {
	RunResult
	Attempt, RetriesUsed int
	// Progress is from 0 to 1, as the running attempt has reported it. It is 1 after a success.
	Progress     float64
	ProgressText string
	DueAt        time.Time
	Parts        PartCounts
}

// PartCounts counts the parts, shards or steps of a run.
type PartCounts struct{ Total, Succeeded, Failed int }

// Status returns the state and the progress of a run, without waiting.
func (c *Client) Status(ctx context.Context, of AnyRun) (RunStatus, error) {
	run := of.run()
	instance, err := c.getInstance(ctx, &ltspb.GetInstanceRequest{
		InstanceId: run.ID, NodeGroup: run.group, RequestId: run.requestID, WithoutPayload: true, WithParts: new(true),
	})
	if err != nil {
		return RunStatus{}, err
	}
	return statusOf(instance), nil
}

// Status returns the ended run, with its state and its error.
func (e *RunError) Status() RunStatus { return statusOf(e.instance) }

func statusOf(run *ltspb.Instance) RunStatus {
	job, parts := run.GetJob(), run.GetParts()
	status := RunStatus{
		RunResult: RunResult{
			RunID: run.InstanceId, Type: cmp.Or(job.GetType(), "default"), TaskID: job.GetTaskId(),
			State: stateOf(run.State), Message: run.Message, EndedAt: timeOf(run.EndedAt),
		},
		Attempt: int(run.Attempt), RetriesUsed: int(run.RetryTimes), DueAt: timeOf(run.DueAt),
		Progress: run.Progress, ProgressText: run.ProgressText,
		Parts: PartCounts{int(parts.GetTotal()), int(parts.GetSucceeded()), int(parts.GetFailed())},
	}
	if status.State == Succeeded {
		status.Progress = 1
	}
	return status
}

func stateOf(state ltspb.InstanceState) State {
	return State(strings.TrimPrefix(state.String(), "INSTANCE_STATE_"))
}

// timeOf returns the zero time for 0.
func timeOf(milliseconds int64) time.Time {
	if milliseconds == 0 {
		return time.Time{}
	}
	return time.UnixMilli(milliseconds)
}

func decodeResult[T any](subject string, hasSucceeded bool, text string) (value T, err error) {
	if !hasSucceeded {
		return value, fmt.Errorf("lts: %s has no result, because it has not succeeded: %.200s", subject, text)
	}
	if _, isUnread := any(value).(NoResult); !isUnread && isTruncatedResult(text) {
		return value, DoNotRetry(fmt.Errorf("lts: the result of %s was truncated", subject))
	}
	return decodeText[T](text)
}
