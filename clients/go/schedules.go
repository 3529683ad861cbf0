package lts

import (
	"context"
	"maps"
	"slices"

	"light-task-scheduler/lts/ltspb"
)

// Schedule is a declaration made by JobType.Schedule.
type Schedule struct {
	job *ltspb.Job
	err error
}

// Applied is the outcome of Client.Apply.
type Applied struct {
	Changes []*ltspb.DefinitionChange
	// Superseded is true if a higher revision has been applied.
	Superseded bool
}

// Apply makes these the only schedules of an owner, in all groups. The revision starts at 1 and grows with each
// deployment. A lower one changes nothing, so each replica may call Apply at its start.
func (c *Client) Apply(ctx context.Context, owner string, revision int64, schedules ...Schedule) (Applied, error) {
	if revision < 1 {
		return Applied{}, &Error{Reason: "INVALID_ARGUMENT", Message: "the revision must be at least 1"}
	}
	jobs := map[string][]*ltspb.Job{}
	for _, each := range schedules {
		if each.err != nil {
			return Applied{}, each.err
		}
		jobs[each.job.NodeGroup] = append(jobs[each.job.NodeGroup], each.job)
	}
	a := applier{client: c, owner: owner, revision: revision}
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
	client   *Client
	owner    string
	revision int64
	err      error
}

func (a *applier) listGroups(ctx context.Context) (names []string) {
	if a.err != nil || a.Superseded {
		return nil
	}
	var reply ltspb.ListAppliedGroupsResponse
	request := &ltspb.ListAppliedGroupsRequest{Owner: a.owner}
	a.err = a.client.call(ctx, "/lts.v1.ScheduleService/ListAppliedGroups", request, &reply)
	for _, group := range reply.Groups {
		names = append(names, group.NodeGroup)
		a.Superseded = a.Superseded || group.Revision > a.revision
	}
	return names
}

func (a *applier) send(ctx context.Context, request *ltspb.ApplyDefinitionsRequest) {
	if a.err != nil || a.Superseded {
		return
	}
	var reply ltspb.ApplyDefinitionsResponse
	request.Owner = a.owner
	a.err = a.client.call(ctx, "/lts.v1.ScheduleService/ApplyDefinitions", request, &reply)
	a.Changes, a.Superseded = append(a.Changes, reply.Changes...), reply.Superseded && request.Revision > 0
}
