package lts

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc"

	"light-task-scheduler/lts/internal/ltspb"
)

// ReceiveResults calls the handler with one result of a group at a time, until the context ends or the gateway refuses.
// A result is acknowledged after the handler has returned nil. After an error, a panic or 30 s it is delivered again,
// to any receiver of the group.
func (c *Client) ReceiveResults(ctx context.Context, group string, handler func(context.Context, RunResult) error) error {
	warner := warner{log: c.log}
	for {
		err := c.receiveStream(ctx, group, handler)
		if ctx.Err() != nil {
			return nil
		}
		if endsPolling(err) {
			return err
		}
		warner.warn(err)
		if !pause(ctx, retryPause(4)) {
			return nil
		}
	}
}

func (c *Client) receiveStream(ctx context.Context, group string, handler func(context.Context, RunResult) error) error {
	// The stream outlives the context, so that the last acknowledgement arrives.
	streamCtx, cut := context.WithCancel(context.WithoutCancel(ctx))
	defer cut()
	index, duplex := c.current.Load(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	if err := c.checkProtocol(ctx, index, c.gateways[index].calls); err != nil {
		return err
	}
	stream, err := c.gateways[index].calls.NewStream(streamCtx, duplex, "/lts.v1.FeedbackService/WatchFeedback")
	if err != nil {
		return c.failed(index, err, nil)
	}
	// RecvMsg reports the cause of each failed send.
	hello := &ltspb.FeedbackHello{SubmitNodeGroup: group, ClientId: newNodeID(), MaxInFlight: 1}
	_ = stream.SendMsg(&ltspb.WatchFeedbackRequest{Frame: &ltspb.WatchFeedbackRequest_Hello{Hello: hello}})
	var handling sync.Mutex
	defer context.AfterFunc(ctx, func() {
		handling.Lock()
		defer handling.Unlock()
		_ = stream.CloseSend()
		time.AfterFunc(5*time.Second, cut)
	})()
	for {
		var frame ltspb.WatchFeedbackResponse
		if err := stream.RecvMsg(&frame); err != nil {
			return c.failed(index, err, stream.Trailer())
		}
		for _, result := range frame.Results {
			handling.Lock()
			if ctx.Err() == nil {
				ack := c.ackOf(result.FeedbackId, recovering(func() error { return handler(ctx, runResultOf(result)) }))
				_ = stream.SendMsg(&ltspb.WatchFeedbackRequest{Frame: &ltspb.WatchFeedbackRequest_Ack{Ack: ack}})
			}
			handling.Unlock()
		}
	}
}

func runResultOf(result *ltspb.JobResult) RunResult {
	return RunResult{
		RunID: result.InstanceId, Type: result.GetType(), TaskID: result.TaskId,
		State: stateOf(result.State), Message: result.Message, EndedAt: timeOf(result.EndedAt),
	}
}

func (c *Client) ackOf(id string, err error) *ltspb.FeedbackAck {
	if err == nil {
		return &ltspb.FeedbackAck{FeedbackIds: []string{id}}
	}
	c.log.Warn("lts: the handler of a result has failed", "run", id, "error", err)
	failure := &ltspb.FeedbackFailure{FeedbackId: id, Message: sendable(fmt.Sprint(err), 1_000)}
	return &ltspb.FeedbackAck{Failures: []*ltspb.FeedbackFailure{failure}}
}
