package lts

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/ltspb"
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
	Changes []*ltspb.DefinitionChange
	// Superseded is true if a higher revision has been applied.
	Superseded bool
}

// ApplySchedules makes these the only schedules of an owner, in all groups. Each replica may call it at its start.
func (c *Client) ApplySchedules(ctx context.Context, options ApplyOptions, schedules ...Schedule) (Applied, error) {
	revision := options.Revision
	if revision < 1 {
		return Applied{}, &Error{Reason: "INVALID_ARGUMENT", Message: "the revision must be at least 1"}
	}
	if _, isBool := options.KeepEdits.(bool); !isBool && options.KeepEdits != nil {
		return Applied{}, &Error{Reason: "INVALID_ARGUMENT", Message: "KeepEdits must be true or false"}
	}
	jobs := map[string][]*ltspb.Job{}
	for _, each := range schedules {
		job, err := each.jobAt(c.now())
		if err != nil {
			return Applied{}, err
		}
		jobs[job.NodeGroup] = append(jobs[job.NodeGroup], job)
	}
	a := applier{client: c, ApplyOptions: options}
	own, known := slices.Sorted(maps.Keys(jobs)), a.listGroups(ctx)
	// New groups are claimed with revision 0 before the second look, so one of two replicas sees the other.
	for _, group := range own {
		if !slices.Contains(known, group) {
			a.send(ctx, &ltspb.ApplyDefinitionsRequest{NodeGroup: group, KeepUnlisted: true})
		}
	}
	a.listGroups(ctx)
	for _, group := range own {
		a.send(ctx, &ltspb.ApplyDefinitionsRequest{NodeGroup: group, Revision: revision, Jobs: jobs[group]})
	}
	for _, group := range a.listGroups(ctx) {
		if jobs[group] == nil {
			a.send(ctx, &ltspb.ApplyDefinitionsRequest{NodeGroup: group, Revision: revision})
		}
	}
	return a.Applied, a.err
}

// applier makes no further call after an error or a higher revision.
type applier struct {
	Applied
	ApplyOptions
	client *Client
	err    error
}

func (a *applier) listGroups(ctx context.Context) (names []string) {
	if a.err != nil || a.Superseded {
		return nil
	}
	var reply ltspb.ListAppliedGroupsResponse
	request := &ltspb.ListAppliedGroupsRequest{Owner: a.Owner}
	a.err = a.client.call(ctx, "/lts.v1.ScheduleService/ListAppliedGroups", request, &reply)
	for _, group := range reply.Groups {
		names = append(names, group.NodeGroup)
		a.Superseded = a.Superseded || group.Revision > a.Revision
	}
	return names
}

func (a *applier) send(ctx context.Context, request *ltspb.ApplyDefinitionsRequest) {
	if a.err != nil || a.Superseded {
		return
	}
	var reply ltspb.ApplyDefinitionsResponse
	request.Owner, request.KeepEdits = a.Owner, a.KeepEdits != false
	a.err = a.client.call(ctx, "/lts.v1.ScheduleService/ApplyDefinitions", request, &reply)
	a.Changes, a.Superseded = append(a.Changes, reply.Changes...), reply.Superseded && request.Revision > 0
}
