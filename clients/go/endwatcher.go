package lts

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"light-task-scheduler/lts/internal/ltspb"
)

const (
	// maxOpenPolls limits the calls of the waits that the stream does not serve.
	maxOpenPolls = 16
	// pollTimeout is the time after which a poll turns to the next gateway.
	pollTimeout = 10 * time.Second
	// pauseAfterBreak and pauseIfUnsupported are the times until the next stream is opened.
	pauseAfterBreak    = time.Second
	pauseIfUnsupported = time.Minute
)

// endWatcher waits for the ends of runs on one shared stream. When the stream refuses a run or breaks, one poll finds
// the error, and then the run goes to a stream again. With a proxy that passes no such stream, only the polls remain.
type endWatcher struct {
	client    *Client
	pollSlots chan struct{}

	mutex       sync.Mutex
	stream      *endStream
	pausedUntil time.Time
}

func newEndWatcher(client *Client) *endWatcher {
	return &endWatcher{client: client, pollSlots: make(chan struct{}, maxOpenPolls)}
}

// await returns the run when it has ended.
func (w *endWatcher) await(ctx context.Context, run Run) (*ltspb.Instance, error) {
	for polls := 0; ctx.Err() == nil; polls++ {
		// A job on its way may get the id of an earlier job with its RequestID, which only a poll finds out.
		if !run.isOnItsWay {
			if instance := w.currentStream().await(ctx, run); instance != nil {
				return instance, nil
			}
		}
		instance, err := w.poll(ctx, run)
		switch {
		case ctx.Err() != nil:
		case isTransient(err), run.isOnItsWay && hasReason(err, "INSTANCE_NOT_FOUND"):
		case err != nil:
			return nil, err
		case instance.GetEndedAt() > 0:
			return instance, nil
		default:
			run = Run{ID: instance.GetInstanceId(), group: instance.GetJob().GetNodeGroup()}
		}
		pause(ctx, retryPause(polls))
	}
	return nil, ctx.Err()
}

func (w *endWatcher) poll(ctx context.Context, run Run) (*ltspb.Instance, error) {
	select {
	case w.pollSlots <- struct{}{}:
		defer func() { <-w.pollSlots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	request, err := withValidText(&ltspb.GetInstanceRequest{
		InstanceId: run.ID, NodeGroup: run.group, RequestId: run.requestID, Wait: 1, WithoutPayload: true,
		FollowSubmit: new(true),
	})
	if err != nil {
		return nil, err
	}
	var reply ltspb.GetInstanceResponse
	index := w.client.current.Load()
	err = w.client.invoke(ctx, index, w.client.gateways[index].waits, "/lts.v1.AdminService/GetInstance", request, &reply)
	return reply.Instance, err
}

// currentStream opens a stream if there is none. During the pause after a failure it returns the one that has failed,
// which takes no run.
func (w *endWatcher) currentStream() *endStream {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.stream == nil || w.stream.isOver() && time.Now().After(w.pausedUntil) {
		w.stream = newEndStream()
		go w.serve(w.stream)
	}
	return w.stream
}

func (w *endWatcher) serve(stream *endStream) {
	index := w.client.current.Load()
	connection := w.client.gateways[index].waits
	err := w.client.checkProtocol(context.Background(), index, connection)
	if err == nil {
		err = stream.run(connection)
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if status.Code(err) == codes.Unimplemented {
		w.pausedUntil = time.Now().Add(pauseIfUnsupported)
	} else if err != nil {
		w.pausedUntil = time.Now().Add(pauseAfterBreak)
	}
	stream.end()
}
