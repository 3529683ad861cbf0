package lts

import (
	"context"

	"light-task-scheduler/lts/internal/ltspb"
)

// NoLimit removes a limit.
const NoLimit = -1

// GroupLimits are limits across all workers of a group. A zero field keeps its limit, and NoLimit removes it.
// Set a flag with new(true) or new(false).
type GroupLimits struct {
	MaxRunning      int
	StartsPerSecond float64
	// EvenStarts spaces the starts evenly, without a burst.
	EvenStarts *bool
	// Backlog is the number of waiting jobs at which further ones are refused.
	Backlog int
	Paused  *bool
	// The limits of each LimitKey of the group.
	KeyMaxRunning      int
	KeyStartsPerSecond float64
	KeyInOrder         *bool
}

// KeyLimits replace the group's limits for one key. Their fields work as those of GroupLimits.
type KeyLimits struct {
	MaxRunning      int
	StartsPerSecond float64
	// InOrder runs the jobs of the key one after the other.
	InOrder *bool
	Paused  *bool
}

// TypeLimits are limits of one job type across all workers, for JobType.Limit and Client.SetTypeLimits.
type TypeLimits struct {
	MaxRunning      int
	StartsPerSecond float64
	Paused          *bool
}

func (l TypeLimits) message() *ltspb.TypeLimits {
	return &ltspb.TypeLimits{
		MaxRunning: unlessZero(int32(l.MaxRunning)), StartsPerSecond: unlessZero(l.StartsPerSecond), Paused: l.Paused,
	}
}

// SetGroupLimits changes the limits of a group. They apply at once, and survive restarts.
func (c *Client) SetGroupLimits(ctx context.Context, group string, limits GroupLimits) error {
	request := &ltspb.SetGroupLimitsRequest{NodeGroup: group, Limits: &ltspb.GroupLimits{
		MaxRunning: unlessZero(int32(limits.MaxRunning)), StartsPerSecond: unlessZero(limits.StartsPerSecond),
		EvenStarts: limits.EvenStarts, Backlog: unlessZero(int64(limits.Backlog)), Paused: limits.Paused,
		KeyMaxRunning: unlessZero(int32(limits.KeyMaxRunning)), KeyStartsPerSecond: unlessZero(limits.KeyStartsPerSecond),
		KeyInOrder: limits.KeyInOrder,
	}}
	return c.call(ctx, "/lts.v1.AdminService/SetGroupLimits", request, &ltspb.SetGroupLimitsResponse{})
}

// SetTypeLimits edits or pauses a job type. The edit goes before JobType.Limit and outlasts deployments, until NoLimit
// removes it. A zero field keeps its value.
func (c *Client) SetTypeLimits(ctx context.Context, group, jobType string, limits TypeLimits) error {
	types := map[string]*ltspb.TypeLimits{jobType: limits.message()}
	request := &ltspb.SetGroupLimitsRequest{NodeGroup: group, Limits: &ltspb.GroupLimits{Types: types}}
	var reply ltspb.SetGroupLimitsResponse
	err := c.call(ctx, "/lts.v1.AdminService/SetGroupLimits", request, &reply)
	if warning := reply.GetWarning(); warning != "" {
		c.log.Warn("lts: " + warning)
	}
	return err
}

// SetKeyLimits changes the limits of one key in a group.
func (c *Client) SetKeyLimits(ctx context.Context, group, key string, limits KeyLimits) error {
	request := &ltspb.SetKeyLimitsRequest{NodeGroup: group, LimitKey: key, Limits: &ltspb.KeyLimits{
		MaxRunning: unlessZero(int32(limits.MaxRunning)), StartsPerSecond: unlessZero(limits.StartsPerSecond),
		InOrder: limits.InOrder, Paused: limits.Paused,
	}}
	return c.call(ctx, "/lts.v1.AdminService/SetKeyLimits", request, &ltspb.SetKeyLimitsResponse{})
}

func unlessZero[T int32 | int64 | float64](value T) *T {
	if value == 0 {
		return nil
	}
	return &value
}
