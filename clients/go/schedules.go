package lts

import (
	"context"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

// Schedule is a declaration made by JobType.Schedule.
type Schedule struct {
	job *ltspb.Job
	err error
}

func (s Schedule) jobAt(now time.Time) (*ltspb.Job, error) {
	job := &ltspb.Job{}
	proto.Merge(job, s.job)
	countDelayFrom(now, job)
	return job, s.err
}

// ApplyOptions name the application and the deployment that declare schedules.
type ApplyOptions struct {
	Owner string
	// Revision starts at 1 and grows with each deployment. A lower one changes nothing.
	Revision int64
	// KeepEdits is true or false. Unless it is false, a field that an operator has edited stays until its declaration
	// changes, and no suspended schedule is deleted. Its type is not bool, because leaving it out means true.
	KeepEdits any
}

// Applied is the outcome of Client.ApplySchedules.
type Applied struct {
	// Changes has an entry for each schedule, and for each that was deleted.
	Changes []Change
	// Superseded is true if a higher revision has been applied.
	Superseded bool
}

// Change is what ApplySchedules has done with one schedule.
type Change struct {
	Group, TaskID string
	// Outcome is CREATED, CHANGED, DELETED, UNCHANGED or ENDED.
	Outcome string
	// KeptFields has the fields that an operator has edited, and that still differ from their declaration.
	ChangedFields, KeptFields []string
}

// ApplySchedules makes these the only schedules of an owner, in all groups. Each replica may call it at its start.
func (c *Client) ApplySchedules(ctx context.Context, options ApplyOptions, schedules ...Schedule) (Applied, error) {
	if _, isBool := options.KeepEdits.(bool); !isBool && options.KeepEdits != nil {
		return Applied{}, &Error{Reason: "INVALID_ARGUMENT", Message: "KeepEdits must be true or false"}
	}
	request := &ltspb.ApplyAllRequest{Owner: options.Owner, Revision: &options.Revision, KeepEdits: new(options.KeepEdits != false)}
	for _, each := range schedules {
		job, err := each.jobAt(c.now())
		if err != nil {
			return Applied{}, err
		}
		request.Jobs = append(request.Jobs, job)
	}
	var reply ltspb.ApplyAllResponse
	err := c.call(ctx, "/lts.v1.ScheduleService/ApplyAll", request, &reply)
	applied := Applied{Superseded: reply.Superseded}
	for _, each := range reply.Changes {
		outcome := strings.TrimPrefix(each.Outcome.String(), "DEFINITION_OUTCOME_")
		applied.Changes = append(applied.Changes, Change{each.NodeGroup, each.Name, outcome, each.ChangedFields, each.KeptFields})
		c.logWarnings(ctx, each.Name, each.Warnings)
	}
	return applied, err
}

func (c *Client) logWarnings(ctx context.Context, taskID string, warnings []string) {
	for _, warning := range warnings {
		c.log.WarnContext(ctx, "lts: "+warning, "schedule", taskID)
	}
}
