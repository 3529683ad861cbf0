package lts

import (
	"context"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// ScheduleStatus is a live schedule. A time that it does not have is zero.
type ScheduleStatus struct {
	Suspended          bool
	NextTime, LastTime time.Time
}

// PutSchedule creates or changes one schedule. It has no owner, so ApplySchedules leaves it. A suspended one stays so.
func (c *Client) PutSchedule(ctx context.Context, schedule Schedule) error {
	job, err := schedule.jobAt(c.now())
	if err != nil {
		return err
	}
	var reply ltspb.PutScheduleResponse
	err = c.call(ctx, "/lts.v1.ScheduleService/PutSchedule", &ltspb.PutScheduleRequest{NodeGroup: job.NodeGroup, Job: job}, &reply)
	c.logWarnings(ctx, job.TaskId, reply.Warnings)
	return err
}

// GetSchedule returns a live schedule. For a missing one, it and the following calls return ErrNotFound.
func (c *Client) GetSchedule(ctx context.Context, group, taskID string) (ScheduleStatus, error) {
	request := &ltspb.GetScheduleRequest{NodeGroup: group, TaskId: taskID, LiveOnly: true}
	var reply ltspb.GetScheduleResponse
	err := c.call(ctx, "/lts.v1.ScheduleService/GetSchedule", request, &reply)
	found := reply.GetSchedule()
	isSuspended := found.GetState() == ltspb.ScheduleState_SCHEDULE_STATE_SUSPENDED
	return ScheduleStatus{isSuspended, timeOf(found.GetNextFireTime()), timeOf(found.GetLastFireTime())}, err
}

// SuspendSchedule stops a schedule until ResumeSchedule, and cancels its waiting runs.
func (c *Client) SuspendSchedule(ctx context.Context, group, taskID string) error {
	request := &ltspb.SuspendScheduleRequest{NodeGroup: group, TaskId: taskID}
	return c.call(ctx, "/lts.v1.ScheduleService/SuspendSchedule", request, &ltspb.SuspendScheduleResponse{})
}

// ResumeSchedule lets a schedule fire again. The times in between are skipped.
func (c *Client) ResumeSchedule(ctx context.Context, group, taskID string) error {
	request := &ltspb.ResumeScheduleRequest{NodeGroup: group, TaskId: taskID}
	return c.call(ctx, "/lts.v1.ScheduleService/ResumeSchedule", request, &ltspb.ResumeScheduleResponse{})
}

// TriggerSchedule makes one more run now, also of a suspended schedule.
func (c *Client) TriggerSchedule(ctx context.Context, group, taskID string) (Run, error) {
	return c.trigger(ctx, group, taskID, 0)
}

// TriggerPeriod runs a schedule with a DataPeriod for one period, such as "2026-09" or "2026-09-30", also if that is done.
func (c *Client) TriggerPeriod(ctx context.Context, group, taskID, period string) (Run, error) {
	var reply ltspb.ListPeriodsResponse
	request := &ltspb.ListPeriodsRequest{NodeGroup: group, TaskId: taskID, Period: period}
	if err := c.call(ctx, "/lts.v1.ScheduleService/ListPeriods", request, &reply); err != nil {
		return Run{}, err
	}
	if period == "" || len(reply.Periods) != 1 {
		return Run{}, require(false, "the period", period, "one period of the schedule; BackfillSchedule takes several")
	}
	if reply.Periods[0].ScheduledTime == 0 {
		return Run{}, require(false, "the period", period, "one that is due")
	}
	return c.trigger(ctx, group, taskID, reply.Periods[0].ScheduledTime)
}

func (c *Client) trigger(ctx context.Context, group, taskID string, scheduledTime int64) (Run, error) {
	request := &ltspb.TriggerScheduleRequest{NodeGroup: group, TaskId: taskID, InstanceId: newIDAt(c.now()), ScheduledTime: scheduledTime}
	var reply ltspb.TriggerScheduleResponse
	err := c.call(ctx, "/lts.v1.ScheduleService/TriggerSchedule", request, &reply)
	c.logWarnings(ctx, taskID, reply.Warnings)
	return Run{ID: reply.InstanceId, group: group}, err
}

// BackfillSchedule runs those of the periods that are not done, such as "2026-07..2026-09", and returns the new runs.
func (c *Client) BackfillSchedule(ctx context.Context, group, taskID, periods string) (runs []Run, err error) {
	request := &ltspb.BackfillScheduleRequest{NodeGroup: group, TaskId: taskID, InstanceId: newIDAt(c.now()), Period: periods}
	var reply ltspb.BackfillScheduleResponse
	err = c.call(ctx, "/lts.v1.ScheduleService/BackfillSchedule", request, &reply)
	c.logWarnings(ctx, taskID, reply.Warnings)
	for _, id := range reply.InstanceIds {
		runs = append(runs, Run{ID: id, group: group})
	}
	return runs, err
}

// DeleteSchedule ends a schedule, and cancels its waiting runs. Running attempts go on.
func (c *Client) DeleteSchedule(ctx context.Context, group, taskID string) error {
	request := &ltspb.DeleteScheduleRequest{NodeGroup: group, TaskId: taskID}
	return c.call(ctx, "/lts.v1.ScheduleService/DeleteSchedule", request, &ltspb.DeleteScheduleResponse{})
}
