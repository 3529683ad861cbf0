package lts

import (
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

const (
	// pollWait is short, because a shutdown waits for the open poll: a dropped reply would lose its tasks.
	pollWait = 2 * time.Second
	// gatherTime lets short jobs that began together share the call for their ends.
	gatherTime = 2 * time.Millisecond
	// maxCallBytes is well below what nginx accepts by default.
	maxCallBytes = 400_000
	maxItems     = 1_000
	maxLogTries  = 5
	// maxWaitingRuns may wait for parts, or one for each slot, before the worker takes no more runs of their types.
	maxWaitingRuns = 16
)

// lane is one kind of exchange. Each has at most one open call, so log lines never cost a lease or a result.
type lane struct {
	isBusy   bool
	failures int
	readyAt  time.Time
	// sent has the attempts whose ends are in the open call.
	sent []*heldAttempt
}

func (l *lane) isReady() bool { return !l.isBusy && time.Now().After(l.readyAt) }

// room returns the size of the next call. It shrinks after failures, in case a proxy refuses large requests.
func (l *lane) room() int { return maxCallBytes >> (2 * l.failures) }

// exchange begins a call. settle gets an answer for each item, which is nil if the item must be sent again.
func (s *session) exchange(l *lane, request *ltspb.ExchangeTasksRequest, settle func([]*ltspb.ExchangeAnswer, error)) {
	request.NodeGroup, request.NodeId = s.group, s.NodeID
	items, asked := len(request.Ends)+len(request.Extends), int(request.Poll.GetMaxTasks())
	sentAt, timeout, wait := time.Now(), callTimeout, pollWait
	if items > 0 {
		// A gateway that hangs must leave time to reach another within the lease.
		timeout, wait = min(s.Lease/3, callTimeout), 0
	}
	l.isBusy, s.asked = true, s.asked+asked
	go func() {
		var reply ltspb.ExchangeTasksResponse
		var header metadata.MD
		err := s.client.try(s.ctx, timeout, "/lts.v1.TaskService/ExchangeTasks", request, &reply, grpc.Header(&header))
		hasReply := err == nil
		answers := make([]*ltspb.ExchangeAnswer, items)
		copy(answers, slices.Concat(reply.Ends, reply.Extends))
		for i, answer := range answers {
			if answer.GetError().GetRetryable() {
				answers[i], err = nil, errors.New(answer.Error.Message)
			}
		}
		s.post(func() {
			if hasReply {
				s.isServerAlone = s.client.saysAlone(header)
			}
			failures := l.failures
			*l, s.asked = lane{}, s.asked-asked
			if err != nil {
				l.failures, l.readyAt = failures+1, time.Now().Add(min(retryPause(failures), s.Lease/10))
			}
			if failures > 0 && err != nil {
				s.warn(err)
			}
			settle(answers, err)
			// A late reply may have used up a part of its leases.
			s.take(&reply, sentAt.Add(min(time.Since(sentAt), wait)))
		})
	}()
}

// poll asks for the free slots, and for those that the ends of the same call free. With ends, and while no other poll
// is open, it also asks for tasks ahead. It is nil if it would ask for nothing.
func (s *session) poll(ends int) *ltspb.TakeTasksRequest {
	waiting, unwanted := s.waitingRuns()
	free := s.Slots - len(s.running) + waiting - len(s.ahead) - s.unstoredEnds() - s.asked + ends
	wantsAhead := ends > 0 && s.asked == 0
	if free <= 0 && !wantsAhead || s.isClosing() || len(unwanted) == len(s.offer.Types) {
		return nil
	}
	poll := proto.CloneOf(s.offer)
	poll.MaxTasks = int32(min(max(free, 0), maxItems))
	if wantsAhead {
		poll.Held = new(int32(min(len(s.ahead), maxItems)))
	}
	if len(unwanted) > 0 {
		poll.Types = slices.DeleteFunc(poll.Types, func(name string) bool { return unwanted[name] })
		poll.TypeRules = slices.DeleteFunc(poll.TypeRules, func(rules *ltspb.TypeRules) bool { return unwanted[rules.Type] })
		// Those types may soon be wanted again.
		poll.Wait = new(pollWait.Milliseconds() / 10)
	}
	return poll
}

// waitingRuns counts the runs that have waited for parts. If there are many, it also returns their types, so that the
// worker does not begin the whole backlog. A type that one of them waits for is always wanted.
func (s *session) waitingRuns() (count int, unwanted map[string]bool) {
	if len(s.waiting) < max(s.Slots, maxWaitingRuns) {
		return len(s.waiting), nil
	}
	unwanted = map[string]bool{}
	for h := range s.waiting {
		unwanted[h.jobType()] = true
	}
	for _, awaitedType := range s.waiting {
		delete(unwanted, awaitedType)
	}
	return len(s.waiting), unwanted
}

// unstoredEnds counts the attempts whose end is not stored yet. They keep their slots, so that none pile up.
func (s *session) unstoredEnds() int { return len(s.ended) + len(s.ends[0].sent) + len(s.ends[1].sent) }

func (s *session) sendPoll() {
	if !s.polls.isReady() {
		return
	}
	if poll := s.poll(0); poll != nil {
		s.exchange(&s.polls, &ltspb.ExchangeTasksRequest{Poll: poll}, func(_ []*ltspb.ExchangeAnswer, err error) {
			if err != nil && endsPolling(err) {
				s.refusal = err
				s.close()
			}
		})
	}
}

// laneForEnds returns the lane that may send the ends now, or nil. A worker that ends more jobs than it has slots during
// one call makes a second call beside it, so that it and the JobTracker work at the same time.
func (s *session) laneForEnds() *lane {
	first, second := &s.ends[0], &s.ends[1]
	if second.isBusy || second.failures > 0 {
		first, second = second, first
	}
	switch {
	case len(s.running) > 0 && time.Now().Before(s.gatherUntil):
		return nil
	case first.isReady():
		return first
	case first.failures == 0 && second.isReady() && s.asked == 0 && len(s.ended) >= s.Slots:
		return second
	}
	return nil
}

func (s *session) sendEnds() {
	l := s.laneForEnds()
	if l == nil {
		return
	}
	var sent []*heldAttempt
	request, size := &ltspb.ExchangeTasksRequest{}, 0
	s.ended = slices.DeleteFunc(s.ended, func(h *heldAttempt) bool {
		awaitsLines := !h.lines.isEmpty() && s.logs.failures == 0 && time.Since(h.renewedAt) < s.Lease/3
		if awaitsLines || size > max(l.room(), 4_096) || len(sent) == maxItems {
			return false
		}
		sent, request.Ends, size = append(sent, h), append(request.Ends, h.end), size+proto.Size(h.end)
		return true
	})
	if len(sent) == 0 {
		return
	}
	l.sent = sent
	if l.failures == 0 {
		request.Poll = s.poll(len(sent))
	}
	s.exchange(l, request, func(answers []*ltspb.ExchangeAnswer, _ error) {
		for i, h := range sent {
			if answer := answers[i]; answer == nil {
				h.wasSent, s.ended = true, append(s.ended, h)
			} else if answer.Error != nil || answer.WasOver && !h.wasSent && !h.end.NotBegun {
				h.log.Error("lts: the result does not count", "answer", answer.String())
			}
		}
		s.gatherUntil = time.Now().Add(gatherTime)
		time.AfterFunc(gatherTime, func() { s.post(func() {}) })
	})
}

func (h *heldAttempt) extension() *ltspb.ExtendTaskRequest {
	return &ltspb.ExtendTaskRequest{InstanceId: h.task.InstanceId, Attempt: h.task.Attempt, FencingToken: h.task.FencingToken}
}

func (s *session) sendExtensions() {
	var sent []*heldAttempt
	request, size, now := &ltspb.ExchangeTasksRequest{}, 0, time.Now()
	for h := range s.running {
		isWaiting := s.waiting[h] != ""
		isDue := now.Sub(h.renewedAt) > min(s.Lease/5, 2*time.Second) || isWaiting && !h.hasToldOfWait
		if s.extensions.isReady() && isDue && size < maxCallBytes && len(sent) < maxItems {
			item := h.extension()
			item.Waiting = isWaiting
			h.attempt.mutex.Lock()
			item.Progress, item.Text = h.attempt.progress, h.attempt.progressText
			h.attempt.mutex.Unlock()
			sent, request.Extends, size = append(sent, h), append(request.Extends, item), size+proto.Size(item)
		}
	}
	if len(sent) == 0 {
		return
	}
	s.exchange(&s.extensions, request, func(answers []*ltspb.ExchangeAnswer, err error) {
		// The only JobTracker grants a whole lease when it is back.
		isServerDown := s.isServerAlone && isRefused(err)
		for i, h := range sent {
			switch answer := answers[i]; {
			case answer == nil:
				if isServerDown {
					h.renewedAt = now
				}
				continue
			case answer.Error != nil, answer.Stop == ltspb.StopReason_STOP_REASON_OVER:
				h.dropLease(ErrLeaseLost)
			case answer.Stop == ltspb.StopReason_STOP_REASON_CANCELLED:
				h.stop(ErrCancelled)
			case answer.Stop == ltspb.StopReason_STOP_REASON_TIMEOUT:
				h.stop(ErrTimeout)
			}
			h.renewedAt, h.hasToldOfWait = now, request.Extends[i].Waiting
		}
	})
}

func (s *session) queueLine(h *heldAttempt, line *ltspb.LogLine) {
	if !h.shortLog.offer(line) {
		s.addToBacklog(h, append(h.shortLog.close(), line))
	}
}

func (s *session) addToBacklog(h *heldAttempt, lines []*ltspb.LogLine) {
	for _, line := range lines {
		if h.lines.isEmpty() {
			s.logging = append(s.logging, h)
		}
		before := h.lines.bytes()
		h.lines.add(line, s.waitingBytes > maxWaitingBytes)
		s.waitingBytes += h.lines.bytes() - before
	}
}

func (s *session) sendLogs() {
	if len(s.logging) == 0 || !s.logs.isReady() {
		return
	}
	request, count, size := &ltspb.ExchangeTasksRequest{}, 0, 0
	for _, h := range s.logging {
		item := h.extension()
		for _, line := range h.lines.oldest.lines {
			if count == maxItems || size > s.logs.room() {
				break
			}
			item.Logs, count, size = append(item.Logs, line), count+1, size+proto.Size(line)
		}
		if len(item.Logs) == 0 {
			break
		}
		request.Extends = append(request.Extends, item)
	}
	s.exchange(&s.logs, request, func(_ []*ltspb.ExchangeAnswer, err error) {
		switch {
		case err == nil:
			s.removeLines(request.Extends)
		case s.logs.failures < maxLogTries:
		case s.isClosing():
			s.log.Warn("lts: all waiting lines of the runs' logs are dropped", "error", err)
			for _, h := range s.logging {
				h.lines = logBacklog{}
			}
			s.logging, s.waitingBytes = nil, 0
		default:
			s.log.Warn("lts: lines of the runs' logs are dropped", "count", count, "error", err)
			s.removeLines(request.Extends)
		}
	})
}

// removeLines removes the lines of a call, which has an item for each of the first attempts. Those then wait behind the others.
func (s *session) removeLines(items []*ltspb.ExtendTaskRequest) {
	for _, item := range items {
		h := s.logging[0]
		s.logging = s.logging[1:]
		before := h.lines.bytes()
		h.lines.removeFirst(len(item.Logs))
		s.waitingBytes += h.lines.bytes() - before
		if !h.lines.isEmpty() {
			s.logging = append(s.logging, h)
		}
	}
}
