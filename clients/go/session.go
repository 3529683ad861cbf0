package lts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

const goodbyeTimeout = 2 * time.Second

// session is one call of Worker.Run. The goroutine of run owns all its state, and others post events to it.
type session struct {
	WorkerOptions
	warner
	client   *Client
	group    string
	handlers map[string]Handler
	offer    *ltspb.TakeTasksRequest
	// ctx ends when run returns.
	ctx    context.Context
	cancel context.CancelFunc
	events chan func()

	running map[*heldAttempt]bool
	// waiting has the running attempts that have waited for parts, each with a type that it awaits. They take no slot.
	waiting map[*heldAttempt]string
	// ahead has the tasks that wait for a slot, the oldest first.
	ahead []aheadTask
	// ended has the attempts whose end waits for a call.
	ended []*heldAttempt
	// logging has the attempts whose log lines wait, and waitingBytes is the memory of those.
	logging      []*heldAttempt
	waitingBytes int
	// asked is the number of tasks that open calls may bring.
	asked                   int
	polls, extensions, logs lane
	ends                    [2]lane
	gatherUntil             time.Time
	// graceUntil is zero until the shutdown.
	graceUntil time.Time
	refusal    error
	// isServerAlone is true if the last reply has come from the process of the only JobTracker.
	isServerAlone bool
}

func newSession(ctx context.Context, w *Worker, handlers map[string]Handler, offer *ltspb.TakeTasksRequest) *session {
	s := &session{
		WorkerOptions: w.options, warner: warner{log: w.client.log}, client: w.client, group: w.group,
		handlers: handlers, offer: offer, events: make(chan func(), 1_024), running: map[*heldAttempt]bool{},
		waiting: map[*heldAttempt]string{},
	}
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return s
}

func (s *session) run(stop <-chan struct{}) error {
	defer s.cancel()
	defer s.sayGoodbye(true)
	ticks := time.Tick(50 * time.Millisecond)
	for !s.isClosing() || len(s.running)+len(s.ahead)+s.unstoredEnds()+len(s.logging)+s.asked > 0 {
		s.advanceAhead(false)
		s.sendEnds()
		s.sendPoll()
		s.sendLogs()
		select {
		case event := <-s.events:
			event()
			for range len(s.events) {
				(<-s.events)()
			}
		case <-stop:
			stop = nil
			s.close()
		case <-ticks:
			if s.isClosing() && time.Since(s.graceUntil) > cmp.Or(s.StopWait, time.Minute)+pollWait {
				return errors.Join(s.refusal, s.leftBehind())
			}
			for held := range s.running {
				s.addToBacklog(held, held.shortLog.close())
				s.supervise(held)
			}
			s.sendExtensions()
		}
	}
	return s.refusal
}

func (s *session) post(event func()) {
	select {
	case s.events <- event:
	case <-s.ctx.Done():
	}
}

func (s *session) isClosing() bool { return !s.graceUntil.IsZero() }

func (s *session) close() {
	if !s.isClosing() {
		s.graceUntil = time.Now().Add(max(s.Grace, 0))
		go s.sayGoodbye(false)
	}
}

// sayGoodbye tells the tracker that the worker stops, or that it is gone. After a failure, the tracker finds that out later.
func (s *session) sayGoodbye(isGone bool) {
	request := &ltspb.LeaveGroupRequest{NodeGroup: s.group, NodeId: s.NodeID, ProcessId: s.offer.ProcessId, Gone: isGone}
	_ = s.client.try(s.ctx, goodbyeTimeout, "/lts.v1.TaskService/LeaveGroup", request, &ltspb.LeaveGroupResponse{})
}

func (s *session) leftBehind() (err error) {
	for held := range s.running {
		err = errors.Join(err, fmt.Errorf("lts: the handler of run %s ignores its context", held.task.InstanceId))
	}
	for _, held := range slices.Concat(s.ended, s.ends[0].sent, s.ends[1].sent) {
		err = errors.Join(err, fmt.Errorf("lts: the result of run %s is lost, so it may run again", held.task.InstanceId))
	}
	return err
}
