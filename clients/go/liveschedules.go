package lts

import (
	"context"
	"time"

	"light-task-scheduler/lts/ltspb"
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
	for _, warning := range reply.Warnings {
		c.log.WarnContext(ctx, "lts: "+warning, "schedule", job.TaskId)
	}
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
	request := &ltspb.TriggerScheduleRequest{NodeGroup: group, TaskId: taskID, InstanceId: newIDAt(c.now())}
	var reply ltspb.TriggerScheduleResponse
	err := c.call(ctx, "/lts.v1.ScheduleService/TriggerSchedule", request, &reply)
	return Run{ID: reply.InstanceId, group: group}, err
}

// DeleteSchedule ends a schedule, and cancels its waiting runs. Running attempts go on.
func (c *Client) DeleteSchedule(ctx context.Context, group, taskID string) error {
	request := &ltspb.DeleteScheduleRequest{NodeGroup: group, TaskId: taskID}
	return c.call(ctx, "/lts.v1.ScheduleService/DeleteSchedule", request, &ltspb.DeleteScheduleResponse{})
}
