package lts

import (
	"context"
	"sync"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

const (
	maxRunsPerFrame = 1_000
	// maxSilence is three heartbeats of the server. A proxy answers the pings of gRPC also for a dead gateway.
	maxSilence = 45 * time.Second
)

// endStream is one call of WatchEnds, with the callers that wait on it.
type endStream struct {
	// hasChanges wakes the sender, and over is closed when the stream takes no further run.
	hasChanges, over chan struct{}

	mutex sync.Mutex
	runs  map[string]*awaitedRun
	// changed has the ids that the server has not been told of yet, as added or as dropped.
	changed map[string]bool
}

type awaitedRun struct {
	group   string
	callers int
	// answered is closed when the server has answered. The instance stays nil if it has refused the run.
	answered chan struct{}
	instance *ltspb.Instance
}

func newEndStream() *endStream {
	return &endStream{
		hasChanges: make(chan struct{}, 1), over: make(chan struct{}),
		runs: map[string]*awaitedRun{}, changed: map[string]bool{},
	}
}

// await returns the ended run. It returns nil if the server refuses the run, or if the stream or the context ends.
func (s *endStream) await(ctx context.Context, run Run) *ltspb.Instance {
	// Protobuf cannot send such an id, and the failure would break the stream for all callers.
	if s.isOver() || !utf8.ValidString(run.ID) || len(run.ID) > 64 {
		return nil
	}
	awaited := s.addCaller(run)
	defer s.removeCaller(run.ID, awaited)
	select {
	case <-awaited.answered:
		return proto.CloneOf(awaited.instance)
	case <-s.over:
	case <-ctx.Done():
	}
	return nil
}

func (s *endStream) addCaller(run Run) *awaitedRun {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.runs[run.ID] == nil {
		s.runs[run.ID] = &awaitedRun{group: run.group, answered: make(chan struct{})}
		s.noteChange(run.ID)
	}
	s.runs[run.ID].callers++
	return s.runs[run.ID]
}

func (s *endStream) removeCaller(id string, awaited *awaitedRun) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if awaited.callers--; awaited.callers == 0 && s.runs[id] == awaited {
		delete(s.runs, id)
		s.noteChange(id)
	}
}

func (s *endStream) noteChange(id string) {
	s.changed[id] = true
	select {
	case s.hasChanges <- struct{}{}:
	default:
	}
}

// run makes the call. It returns the error that has broken it, or nil if a heartbeat found nobody waiting.
func (s *endStream) run(connection *grpc.ClientConn) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	watchdog := time.AfterFunc(maxSilence, cancel)
	defer watchdog.Stop()
	duplex := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	call, err := connection.NewStream(ctx, duplex, "/lts.v1.AdminService/WatchEnds")
	if err != nil {
		return err
	}
	go s.sendChanges(ctx, call)
	for {
		var frame ltspb.WatchEndsResponse
		if err := call.RecvMsg(&frame); err != nil {
			return err
		}
		watchdog.Reset(maxSilence)
		if waiting := s.settle(&frame); waiting == 0 && proto.Size(&frame) == 0 {
			return nil
		}
	}
}

func (s *endStream) sendChanges(ctx context.Context, call grpc.ClientStream) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.hasChanges:
		}
		for frame := s.nextFrame(); frame != nil; frame = s.nextFrame() {
			// RecvMsg reports the cause of a failed send.
			if call.SendMsg(frame) != nil {
				return
			}
		}
	}
}

// nextFrame returns nil if the server knows of all changes.
func (s *endStream) nextFrame() *ltspb.WatchEndsRequest {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.changed) == 0 {
		return nil
	}
	frame := &ltspb.WatchEndsRequest{}
	for id := range s.changed {
		if len(frame.Runs)+len(frame.DroppedIds) == maxRunsPerFrame {
			break
		}
		delete(s.changed, id)
		if awaited := s.runs[id]; awaited != nil {
			frame.Runs = append(frame.Runs, &ltspb.AwaitedRun{InstanceId: id, NodeGroup: awaited.group})
		} else {
			frame.DroppedIds = append(frame.DroppedIds, id)
		}
	}
	return frame
}

// settle passes the answers of a frame to their callers, and returns the number of runs that are still awaited.
func (s *endStream) settle(frame *ltspb.WatchEndsResponse) int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	answer := func(id string, instance *ltspb.Instance) {
		if awaited := s.runs[id]; awaited != nil {
			delete(s.runs, id)
			awaited.instance = instance
			close(awaited.answered)
		}
	}
	for _, instance := range frame.Instances {
		answer(instance.InstanceId, instance)
	}
	for _, refusal := range frame.Refusals {
		answer(refusal.InstanceId, nil)
	}
	return len(s.runs)
}

// end releases all callers.
func (s *endStream) end() { close(s.over) }

func (s *endStream) isOver() bool {
	select {
	case <-s.over:
		return true
	default:
		return false
	}
}
