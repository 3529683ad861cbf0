package lts

import (
	"cmp"
	"fmt"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
	"light-task-scheduler/lts/internal/testclock"
)

// Option is a setting of a job, a schedule or a durable step. For a field without an option, use JobFields.
type Option struct {
	// set is nil for an option that sets no field.
	set func(*ltspb.Job)
	// removed has the paths of Removed.
	removed []string
	undoes  bool
}

func setting(set func(*ltspb.Job)) Option { return Option{set: set} }

// JobFields sets any fields of a job by their JSON, such as `{"placement": {"order": "NODE_ORDER_HASH"}}`.
// It panics for a text that is no job.
func JobFields(json string) Option {
	fields := &ltspb.Job{}
	if err := protojson.Unmarshal([]byte(json), fields); err != nil {
		panic(fmt.Errorf("lts: JobFields: %w", err))
	}
	return setting(func(j *ltspb.Job) { proto.Merge(j, fields) })
}

// Retries allows so many further attempts after an error. The default is none.
func Retries(count int) Option {
	return setting(func(j *ltspb.Job) { j.MaxRetryTimes = new(int32(count)) })
}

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

func retryOption(change func(*ltspb.RetryPolicy)) Option {
	return setting(func(j *ltspb.Job) {
		j.RetryPolicy = cmp.Or(j.RetryPolicy, &ltspb.RetryPolicy{})
		change(j.RetryPolicy)
	})
}

// Timeout limits each attempt. It is the deadline of the handler's context.
func Timeout(limit time.Duration) Option {
	return setting(func(j *ltspb.Job) { j.ExecutionTimeout = new(milliseconds(limit)) })
}

// At sets the time at which the job is due.
func At(due time.Time) Option {
	return setting(func(j *ltspb.Job) { j.TriggerTime, j.Delay = max(due.UnixMilli(), 0), nil })
}

// Delay makes the job due so long after its submit.
func Delay(delay time.Duration) Option {
	return setting(func(j *ltspb.Job) {
		At(time.Now().Add(delay)).set(j)
		if testclock.InUse() {
			j.Delay = new(delay.String())
		}
	})
}

// countDelayFrom moves a Delay to the time of a test server, which an Option cannot know. In a test, Delay marks its job
// by setting both the start time and the delay, which no valid job has.
func countDelayFrom(now time.Time, job *ltspb.Job) {
	if delay, err := time.ParseDuration(job.GetDelay()); err == nil && job.TriggerTime != 0 {
		At(now.Add(delay)).set(job)
	}
}

// StartWithin fails the run without running it, unless it begins so soon after it is due.
func StartWithin(limit time.Duration) Option {
	return setting(func(j *ltspb.Job) { j.StartWithin = milliseconds(limit) })
}

// Priority orders the jobs of a group. Smaller numbers run first, and the default is 100.
func Priority(number int) Option {
	return setting(func(j *ltspb.Job) { j.Priority = new(int32(number)) })
}

// TaskID names the job. It is ignored as a duplicate while another of this name waits in its group.
func TaskID(id string) Option { return setting(func(j *ltspb.Job) { j.TaskId = id }) }

// ReplaceOnExist replaces the job with the same TaskID that waits.
func ReplaceOnExist() Option { return setting(func(j *ltspb.Job) { j.ReplaceOnExist = true }) }

// IgnoreOnExist ignores the job also while another with its TaskID is running.
func IgnoreOnExist() Option { return setting(func(j *ltspb.Job) { j.IgnoreOnExist = true }) }

// Debounce runs the job so long after the last submit with its TaskID, with the last payload.
func Debounce(delay time.Duration) Option {
	return setting(func(j *ltspb.Job) {
		Delay(delay).set(j)
		j.ReplaceOnExist = true
	})
}

// MaxDebounce makes a job with Debounce due at most so long after the first submit.
func MaxDebounce(limit time.Duration) Option {
	return setting(func(j *ltspb.Job) { j.MaxDebounce = milliseconds(limit) })
}

// LimitKey names the customer or tenant of the job. The keys of a group take turns, and each has its own limits.
func LimitKey(key string) Option { return setting(func(j *ltspb.Job) { j.LimitKey = key }) }

// Title sets the name that lists show beside the TaskID.
func Title(title string) Option { return setting(func(j *ltspb.Job) { j.Title = title }) }

// RequestID is an idempotency key: a second submit with it returns the first run.
func RequestID(id string) Option { return setting(func(j *ltspb.Job) { j.RequestId = &id }) }

// Shards splits the job. Its workers need WorkerOptions.Shards.
func Shards(count int) Option {
	return setting(func(j *ltspb.Job) { j.Sharding = &ltspb.Sharding{Count: int32(count)} })
}

// Broadcast runs the job once on each worker. Its workers need WorkerOptions.Shards.
func Broadcast() Option {
	return setting(func(j *ltspb.Job) { j.Sharding = &ltspb.Sharding{Broadcast: true} })
}

// Tags lets only workers with all these WorkerOptions.Tags run the job.
func Tags(tags ...string) Option {
	return setting(func(j *ltspb.Job) {
		j.Placement = cmp.Or(j.Placement, &ltspb.Placement{})
		j.Placement.Tags = append(j.Placement.Tags, tags...)
	})
}

// AtMostOnce ends the run as LOST if its worker is lost, instead of running it again.
func AtMostOnce() Option {
	return setting(func(j *ltspb.Job) { j.OnWorkerLoss = ltspb.OnWorkerLoss_ON_WORKER_LOSS_FAIL })
}

// MaxLost ends the run as LOST after so many lost attempts. The default is 3.
func MaxLost(count int) Option { return setting(func(j *ltspb.Job) { j.MaxLost = new(int32(count)) }) }

// Description sets a text about the job, which the search finds.
func Description(text string) Option { return setting(func(j *ltspb.Job) { j.Description = text }) }

// Params adds named texts, for Attempt.Params.
func Params(params map[string]string) Option {
	return setting(func(j *ltspb.Job) { proto.Merge(j, &ltspb.Job{ExtParams: params}) })
}

// ResultTo puts the final result into the feedback queue of a group, for Client.ReceiveResults.
func ResultTo(group string) Option {
	return setting(func(j *ltspb.Job) { j.NeedFeedback, j.SubmitNodeGroup = true, group })
}

func applyOptions(job *ltspb.Job, options []Option) *ltspb.Job {
	for _, option := range options {
		if option.set != nil {
			option.set(job)
		}
	}
	return job
}
