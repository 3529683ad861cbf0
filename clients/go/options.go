package lts

import (
	"time"

	"google.golang.org/protobuf/proto"
	"light-task-scheduler/lts/ltspb"
)

// Option sets fields of a job. For a field without an option, pass a function of your own.
type Option func(*ltspb.Job)

// Retries allows so many further attempts after an error. The default is none.
func Retries(count int) Option { return func(j *ltspb.Job) { j.MaxRetryTimes = int32(count) } }

// RetryDelay sets the pause before each retry, or the first one of a backoff. The default is 30 s.
func RetryDelay(delay time.Duration) Option {
	return func(j *ltspb.Job) {
		policy := &ltspb.RetryPolicy{}
		proto.Merge(policy, j.RetryPolicy)
		policy.Delay = milliseconds(max(delay, 1))
		j.RetryPolicy = policy
	}
}

// Timeout limits each attempt. It is the deadline of the handler's context.
func Timeout(limit time.Duration) Option {
	return func(j *ltspb.Job) { j.ExecutionTimeout = milliseconds(limit) }
}

// At sets the time at which the job is due.
func At(due time.Time) Option { return func(j *ltspb.Job) { j.TriggerTime = max(due.UnixMilli(), 0) } }

// Delay makes the job due so long after its submit.
func Delay(delay time.Duration) Option { return func(j *ltspb.Job) { At(time.Now().Add(delay))(j) } }

// Priority orders the jobs of a group. Smaller numbers run first, and the default is 100.
func Priority(number int) Option { return func(j *ltspb.Job) { j.Priority = new(int32(number)) } }

// TaskID names the job. It is ignored as a duplicate while another of this name waits in its group.
func TaskID(id string) Option { return func(j *ltspb.Job) { j.TaskId = id } }

// RequestID is an idempotency key: a second submit with it returns the first run.
func RequestID(id string) Option { return func(j *ltspb.Job) { j.RequestId = &id } }

// Shards splits the job. Its workers need WorkerOptions.Shards.
func Shards(count int) Option {
	return func(j *ltspb.Job) { j.Sharding = &ltspb.Sharding{Count: int32(count)} }
}

// ResultTo puts the final result into the feedback queue of a group, for Client.Receive.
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
