package lts

import (
	"cmp"
	"context"

	"light-task-scheduler/lts/ltspb"
)

// Signal stores a signal in a run, and wakes the run if it sleeps. The first value of a name stays.
// The value is a string as it is, nothing for nil, and otherwise JSON.
func (c *Client) Signal(ctx context.Context, run Run, name string, value any) error {
	run, text, err := c.prepareDelivery(ctx, run, value)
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
func (c *Client) Send(ctx context.Context, run Run, message Message) error {
	run, text, err := c.prepareDelivery(ctx, run, message.Value)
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

// prepareDelivery returns the run with its final id, and the value as text.
func (c *Client) prepareDelivery(ctx context.Context, run Run, value any) (_ Run, text string, err error) {
	if value != nil {
		if text, err = encodeText(value); err != nil {
			return run, "", err
		}
	}
	// A job on its way may get the id of an earlier job with its RequestID.
	if run.isOnItsWay && run.requestID != "" {
		var status RunStatus
		status, err = c.Status(ctx, run)
		run.ID = status.RunID
	}
	return run, text, err
}
