package lts

import (
	"context"
	"fmt"
	"iter"
	"reflect"
	"strings"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// listPageSize is small, because each run comes with its payload.
const listPageSize = 200

// Filter selects among the runs of a type. A zero field selects all.
type Filter struct {
	States []State
	// OpenFailures selects the failures that nobody has retried or dismissed. A repaired run keeps the state Failed.
	OpenFailures     bool
	TaskID, LimitKey string
	// Text is searched in the task id, the title, the description and the result or error.
	Text string
	// From and Before bound the end of an ended run, and the due time of any other.
	From, Before time.Time
}

func (f Filter) states() (states []ltspb.InstanceState, err error) {
	for _, state := range f.States {
		number := ltspb.InstanceState_value["INSTANCE_STATE_"+string(state)]
		if number == 0 {
			return nil, require(false, "a state of the filter", state, "one such as lts.Failed")
		}
		states = append(states, ltspb.InstanceState(number))
	}
	return states, nil
}

func (f Filter) failureState() ltspb.FailureState {
	if f.OpenFailures {
		return ltspb.FailureState_FAILURE_STATE_OPEN
	}
	return ltspb.FailureState_FAILURE_STATE_UNSPECIFIED
}

// requireAny refuses a zero filter for a change, since an empty variable would select the runs of all customers.
func (f Filter) requireAny() error {
	return require(!reflect.ValueOf(f).IsZero(), "the filter", "{}", "a field; States or OpenFailures alone select the runs of all keys")
}

// ListedRun is a run of JobType.List. Its Message has at most the first KiB of a result.
type ListedRun[T any] struct {
	RunStatus
	LimitKey string
	Payload  T
}

// List yields the runs, steps and parts of the type that match, newest first, page by page. A run whose payload does not fit comes with an
// error, and the list goes on. The error of a call ends it.
func (t JobType[T]) List(ctx context.Context, c *Client, filter Filter) iter.Seq2[ListedRun[T], error] {
	return func(yield func(ListedRun[T], error) bool) {
		states, err := filter.states()
		request := &ltspb.ListInstancesRequest{
			NodeGroup: t.group, Type: t.name, States: states, TaskId: filter.TaskID, LimitKey: filter.LimitKey, Text: filter.Text,
			TimeFrom: millisecondsOf(filter.From), TimeBefore: millisecondsOf(filter.Before), WithJobs: true, PageSize: listPageSize,
			FailureState: filter.failureState(), WithParts: true,
		}
		for err == nil {
			var page ltspb.ListInstancesResponse
			err = c.call(ctx, "/lts.v1.AdminService/ListInstances", request, &page)
			for _, run := range page.Instances {
				if !yield(listedRunOf[T](run)) {
					return
				}
			}
			if request.PageToken = page.NextPageToken; err == nil && request.PageToken == "" {
				return
			}
		}
		yield(ListedRun[T]{}, err)
	}
}

func listedRunOf[T any](run *ltspb.Instance) (listed ListedRun[T], err error) {
	listed.RunStatus, listed.LimitKey = statusOf(run), run.Job.GetLimitKey()
	if run.JobIncomplete {
		return listed, &Error{Reason: "NOT_PERMITTED", Message: "the payloads of a list need the role submit, work or inspect"}
	}
	if raw, ok := any(&listed.Payload).(*[]byte); ok {
		*raw = run.Job.GetPayload()
	} else if listed.Payload, err = decodePayload[T](run.Job); err != nil {
		err = fmt.Errorf("lts: the payload of run %s does not fit %T: %w", run.InstanceId, listed.Payload, err)
	}
	return listed, err
}

// LogLine is a line in the log of a run.
type LogLine struct {
	At      time.Time
	Attempt int
	// Level is DEBUG, INFO, WARN or ERROR.
	Level, Text string
}

// Logs yields the lines that the log of a run has now, oldest first. An error ends it.
func (c *Client) Logs(ctx context.Context, run AnyRun) iter.Seq2[LogLine, error] {
	return func(yield func(LogLine, error) bool) {
		status, err := c.Status(ctx, run)
		request := &ltspb.ListLogsRequest{InstanceId: status.RunID}
		for err == nil {
			var page ltspb.ListLogsResponse
			err = c.call(ctx, "/lts.v1.AdminService/ListLogs", request, &page)
			for _, line := range page.Lines {
				level := strings.TrimPrefix(line.Level.String(), "LOG_LEVEL_")
				if !yield(LogLine{timeOf(line.At), int(line.Attempt), level, line.Text}, nil) {
					return
				}
			}
			if request.PageToken = page.NextPageToken; err == nil && request.PageToken == "" {
				return
			}
		}
		yield(LogLine{}, err)
	}
}
