package lts

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

// Signal stores a signal in a run, and wakes the run if it sleeps. The first value of a name stays.
// The value is a string as it is, nothing for nil, and otherwise JSON.
func (c *Client) Signal(ctx context.Context, to AnyRun, name string, value any) error {
	run, text, err := c.prepareDelivery(ctx, to.run(), value)
	if err != nil {
		return err
	}
	return c.followingSubmit(ctx, run, func(run Run) error {
		request := &ltspb.SignalJobRequest{InstanceId: run.ID, NodeGroup: run.group, Name: name, Value: text}
		return c.call(ctx, "/lts.v1.JobService/SignalJob", request, &ltspb.SignalJobResponse{})
	})
}

// Message is a message for a durable run.
type Message struct {
	Name string
	// Value travels like that of a signal.
	Value any
	// ID makes the message safe to send again: a second one with the same Name and ID is ignored.
	ID string
}

// Send sends a message to a durable run, which receives the messages of a name in order.
func (c *Client) Send(ctx context.Context, to AnyRun, message Message) error {
	run, text, err := c.prepareDelivery(ctx, to.run(), message.Value)
	if err != nil {
		return err
	}
	return c.followingSubmit(ctx, run, func(run Run) error {
		request := &ltspb.SendMessageRequest{
			InstanceId: run.ID, NodeGroup: run.group, Name: message.Name, Value: text, MessageId: cmp.Or(message.ID, newID()),
		}
		return c.call(ctx, "/lts.v1.JobService/SendMessage", request, &ltspb.SendMessageResponse{})
	})
}

// maxStarts is the most runs that one message starts or finds, each of which has ended before the message came.
const maxStarts = 10

// SendOrStart sends a message to the live run with a TaskID, which the options must give. If none lives, it starts one with
// the payload. Such a run passes its unread messages to a new one when it succeeds. It returns the run with the message.
func (t JobType[T]) SendOrStart(ctx context.Context, c *Client, payload T, message Message, options ...Option) (Run, error) {
	job, err := t.job(payload, options)
	text, valueErr := textOfValue(message.Value)
	if err := cmp.Or(err, valueErr,
		require(job.TaskId != "", "TaskID", "", "the name under which the messages find their run"),
		require(job.RequestId == nil, "RequestID", job.GetRequestId(), "the message an ID instead, since it may start many runs"),
	); err != nil {
		return Run{}, err
	}
	job.IgnoreOnExist, job.PassesMessages = true, new(true)
	request := &ltspb.SendMessageRequest{
		NodeGroup: t.group, Name: message.Name, Value: text, MessageId: cmp.Or(message.ID, newID()), JobType: &t.name,
	}
	// A run that has just ended is followed by one that has its unread messages, or by none.
	for try := range 2 * maxStarts {
		request.TaskId, request.InstanceId = job.TaskId, ""
		if try%2 == 1 {
			started, err := c.startWithoutFailStore(ctx, proto.CloneOf(job))
			if err != nil {
				return Run{}, err
			}
			request.TaskId, request.InstanceId = "", started.ID
		}
		var reply ltspb.SendMessageResponse
		err := c.call(ctx, "/lts.v1.JobService/SendMessage", request, &reply)
		if !hasReason(err, "INSTANCE_NOT_FOUND") && !hasReason(err, "NOT_CHANGEABLE") {
			return t.Run(reply.InstanceId), err
		}
	}
	return Run{}, &Error{Reason: "NOT_CHANGEABLE", Message: "task " + job.TaskId + " has no run that takes the message: it is a schedule, or its runs end at once"}
}

// startWithoutFailStore submits a job for a message, which cannot wait in a FailStore.
func (c *Client) startWithoutFailStore(ctx context.Context, job *ltspb.Job) (run Run, err error) {
	ctx, span := startSendSpan(ctx, job)
	defer func() { endSendSpan(span, run.ID, err) }()
	run = prepareSubmit(ctx, job, c.now())
	results, err := c.submitJobs(ctx, &ltspb.SubmitJobsRequest{Jobs: []*ltspb.Job{job}, NoFailStore: true})
	if err != nil {
		return run, err
	}
	if err := refusalOf(results[0]); err != nil {
		return run, err
	}
	return c.acceptedRun(ctx, run, results[0]), nil
}

func textOfValue(value any) (string, error) {
	if value == nil {
		return "", nil
	}
	return encodeText(value)
}

// prepareDelivery returns the run with its final id, and the value as text.
func (c *Client) prepareDelivery(ctx context.Context, run Run, value any) (_ Run, text string, err error) {
	if text, err = textOfValue(value); err != nil {
		return run, "", err
	}
	// A job on its way may get the id of an earlier job with its RequestID.
	if run.isOnItsWay && run.requestID != "" {
		var status RunStatus
		status, err = c.Status(ctx, run)
		run.ID = status.RunID
	}
	return run, text, err
}
