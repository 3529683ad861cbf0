package lts

import (
	"cmp"
	"fmt"
	"math"

	"light-task-scheduler/lts/internal/ltspb"
)

// Limit returns the type with limits across all workers of its group, which the worker that handles it declares.
// A zero field is no limit. Limit panics for a value out of range, and for Paused, which only SetTypeLimits sets.
func (t JobType[T]) Limit(limits TypeLimits) JobType[T] {
	count, rate := limits.MaxRunning, limits.StartsPerSecond
	err := cmp.Or(
		require(count >= 0 && count <= math.MaxInt32, "MaxRunning", count, "a number from 1"),
		require(rate == 0 || rate >= 0.000_001 && rate <= 1_000_000, "StartsPerSecond", rate, "0.000001 to 1,000,000"),
		require(limits.Paused == nil, "Paused", "set", "it only to SetTypeLimits"),
	)
	if err != nil {
		panic(fmt.Errorf("lts: type %q: %w", t.name, err))
	}
	t.limits = limits.message()
	return t
}

// rules returns what a worker declares for the type.
func (t JobType[T]) rules() *ltspb.TypeRules {
	job := applyOptions(&ltspb.Job{}, t.defaults)
	return &ltspb.TypeRules{
		Type: t.name, MaxRetryTimes: job.MaxRetryTimes, RetryPolicy: job.RetryPolicy, ExecutionTimeout: job.ExecutionTimeout,
		OnWorkerLoss: job.OnWorkerLoss, MaxLost: job.MaxLost, HasKey: job.LimitKey != "", Limits: t.limits,
	}
}

// addOwnOptions applies the options of one job, which has the defaults of its type. If they make it at-most-once, it
// has only the retries that they give.
func addOwnOptions(job *ltspb.Job, options []Option) {
	applyOptions(job, options)
	if job.OnWorkerLoss != ltspb.OnWorkerLoss_ON_WORKER_LOSS_FAIL || job.MaxRetryTimes == nil {
		return
	}
	if own := applyOptions(&ltspb.Job{}, options); own.OnWorkerLoss == job.OnWorkerLoss && own.MaxRetryTimes == nil {
		job.MaxRetryTimes = nil
	}
}
