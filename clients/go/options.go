package lts

import (
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/testclock"
	"light-task-scheduler/lts/ltspb"
)

// Option sets fields of a job. For a field without an option, pass a function of your own.
type Option func(*ltspb.Job)

// Retries allows so many further attempts after an error. The default is none.
func Retries(count int) Option { return func(j *ltspb.Job) { j.MaxRetryTimes = new(int32(count)) } }

// RetryDelay sets the pause before each retry, or the first one of a backoff. The default is 30 s.
func RetryDelay(delay time.Duration) Option {
	return retryOption(func(policy *ltspb.RetryPolicy) { policy.Delay = milliseconds(max(delay, 1)) })
}

// Backoff doubles the pause with each retry, from the first one up to the longest.
func Backoff(first, longest time.Duration) Option {
	return retryOption(func(policy *ltspb.RetryPolicy) {
		policy.Law = ltspb.RetryLaw_RETRY_LAW_EXPONENTIAL
		policy.Delay, policy.MaxDelay = milliseconds(max(first, 1)), milliseconds(longest)
	})
}

// Jitter lets each retry come earlier by up to this share of its pause, from 0 to 1.
func Jitter(share float64) Option {
	return retryOption(func(policy *ltspb.RetryPolicy) { policy.Jitter = share })
}

// retryOption changes a copy of the policy, which an option of the application may share between jobs.
func retryOption(change func(*ltspb.RetryPolicy)) Option {
	return func(j *ltspb.Job) {
		policy := &ltspb.RetryPolicy{}
		proto.Merge(policy, j.RetryPolicy)
		change(policy)
		j.RetryPolicy = policy
	}
}

// Timeout limits each attempt. It is the deadline of the handler's context.
func Timeout(limit time.Duration) Option {
	return func(j *ltspb.Job) { j.ExecutionTimeout = new(milliseconds(limit)) }
}

// At sets the time at which the job is due.
func At(due time.Time) Option {
	return func(j *ltspb.Job) { j.TriggerTime, j.Delay = max(due.UnixMilli(), 0), nil }
}

// Delay makes the job due so long after its submit.
func Delay(delay time.Duration) Option {
	return func(j *ltspb.Job) {
		At(time.Now().Add(delay))(j)
		if testclock.InUse() {
			j.Delay = new(delay.String())
		}
	}
}

// countDelayFrom moves a Delay to the time of a test server, which an Option cannot know. In a test, Delay marks its job
// by setting both the start time and the delay, which no valid job has.
func countDelayFrom(now time.Time, job *ltspb.Job) {
	if delay, err := time.ParseDuration(job.GetDelay()); err == nil && job.TriggerTime != 0 {
		At(now.Add(delay))(job)
	}
}

// StartWithin fails the run without running it, unless it begins so soon after it is due.
func StartWithin(limit time.Duration) Option {
	return func(j *ltspb.Job) { j.StartWithin = milliseconds(limit) }
}

// Priority orders the jobs of a group. Smaller numbers run first, and the default is 100.
func Priority(number int) Option { return func(j *ltspb.Job) { j.Priority = new(int32(number)) } }

// TaskID names the job. It is ignored as a duplicate while another of this name waits in its group.
func TaskID(id string) Option { return func(j *ltspb.Job) { j.TaskId = id } }

// ReplaceOnExist replaces the job with the same TaskID that waits.
func ReplaceOnExist() Option { return func(j *ltspb.Job) { j.ReplaceOnExist = true } }

// IgnoreOnExist ignores the job also while another with its TaskID is running.
func IgnoreOnExist() Option { return func(j *ltspb.Job) { j.IgnoreOnExist = true } }

// Debounce runs the job so long after the last submit with its TaskID, with the last payload.
func Debounce(delay time.Duration) Option {
	return func(j *ltspb.Job) {
		Delay(delay)(j)
		j.ReplaceOnExist = true
	}
}

// MaxDebounce makes a job with Debounce due at most so long after the first submit.
func MaxDebounce(limit time.Duration) Option {
	return func(j *ltspb.Job) { j.MaxDebounce = milliseconds(limit) }
}

// LimitKey names the customer or tenant of the job. The keys of a group take turns, and each has its own limits.
func LimitKey(key string) Option { return func(j *ltspb.Job) { j.LimitKey = key } }

// Title sets the name that lists show beside the TaskID.
func Title(title string) Option { return func(j *ltspb.Job) { j.Title = title } }

// RequestID is an idempotency key: a second submit with it returns the first run.
func RequestID(id string) Option { return func(j *ltspb.Job) { j.RequestId = &id } }

// Shards splits the job. Its workers need WorkerOptions.Shards.
func Shards(count int) Option {
	return func(j *ltspb.Job) { j.Sharding = &ltspb.Sharding{Count: int32(count)} }
}

// ResultTo puts the final result into the feedback queue of a group, for Client.ReceiveResults.
func ResultTo(group string) Option {
	return func(j *ltspb.Job) { j.NeedFeedback, j.SubmitNodeGroup = true, group }
}

// Cron sets the times of a schedule, in a zone such as "Europe/Berlin".
func Cron(expression, zone string) Option {
	return func(j *ltspb.Job) { j.CronExpression, j.TimeZone = expression, zone }
}

// Every sets the interval of a schedule.
func Every(interval time.Duration) Option {
	return func(j *ltspb.Job) { j.RepeatInterval, j.RepeatCount = milliseconds(interval), -1 }
}

// What a schedule does if its last run has not ended, for Overlap. The default is DiscardLater.
const (
	DiscardLater = ltspb.BlockingStrategy_BLOCKING_STRATEGY_DISCARD_LATER
	Serial       = ltspb.BlockingStrategy_BLOCKING_STRATEGY_SERIAL
	CoverEarly   = ltspb.BlockingStrategy_BLOCKING_STRATEGY_COVER_EARLY
	Concurrent   = ltspb.BlockingStrategy_BLOCKING_STRATEGY_CONCURRENT
)

// Overlap chooses what a schedule does if its last run has not ended.
func Overlap(strategy ltspb.BlockingStrategy) Option {
	return func(j *ltspb.Job) {
		j.BlockingPolicy, j.RelyOnPrevCycle = &ltspb.BlockingPolicy{Strategy: strategy}, new(strategy != Concurrent)
	}
}
