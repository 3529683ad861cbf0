package lts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

// heldAttempt is the worker's record of an attempt, from its lease to its stored end.
type heldAttempt struct {
	task    *ltspb.Task
	attempt *Attempt
	parts   *attemptParts
	log     *slog.Logger
	span    trace.Span
	timeout time.Duration
	// ctx is the handler's context, which stop ends. dropLease also ends its saves.
	ctx                           context.Context
	stop, dropLease               context.CancelCauseFunc
	beganAt, renewedAt, stoppedAt time.Time
	isReported, wasSent           bool
	lines                         logBacklog
	shortLog                      shortLog
	// hasToldOfWait is true once the tracker knows that the attempt waits for parts.
	hasToldOfWait bool
	// isFailureReported is true once OnError has been called.
	isFailureReported atomic.Bool
	end               *ltspb.EndTaskRequest
}

func (h *heldAttempt) jobType() string { return cmp.Or(h.task.Job.Type, "default") }

func (s *session) newHeld(task *ltspb.Task, leasedAt time.Time) *heldAttempt {
	h := &heldAttempt{task: task, renewedAt: leasedAt, timeout: time.Duration(task.Job.GetExecutionTimeout()) * time.Millisecond}
	h.log = s.log.With("run", task.InstanceId, "attempt", task.Attempt, "type", h.jobType())
	return h
}

// giveBack ends an attempt whose handler has not begun.
func (s *session) giveBack(h *heldAttempt) {
	outcome := ltspb.AttemptOutcome_ATTEMPT_OUTCOME_INTERRUPTED
	s.queueEnd(h, &ltspb.EndTaskRequest{Outcome: outcome, NotBegun: true, Message: "the worker could not begin it"})
}

func (s *session) begin(task *ltspb.Task, leasedAt time.Time) {
	h := s.newHeld(task, leasedAt)
	if s.isClosing() || s.isLeaseOver(h) {
		s.giveBack(h)
		return
	}
	var lease context.Context
	lease, h.span = startAttemptSpan(s.ctx, task)
	lease, h.dropLease = context.WithCancelCause(lease)
	h.ctx, h.stop = context.WithCancelCause(lease)
	h.beganAt = time.Now()
	release := func() {}
	if h.timeout > 0 {
		h.ctx, release = context.WithTimeoutCause(h.ctx, h.timeout, ErrTimeout)
	}
	toRun := runLog{send: func(line *ltspb.LogLine) { s.post(func() { s.queueLine(h, line) }) }}
	save := func(sequence int64, value string) error { return s.save(lease, h, sequence, value) }
	h.attempt = newAttempt(task, slog.New(replayFilter{slog.NewMultiHandler(h.log.Handler(), toRun), h}), save)
	h.attempt.feed.send = func(first int, values []*ltspb.EmittedValue) error { return s.emit(lease, task, first, values) }
	h.attempt.restKey = func(length time.Duration) error { return s.restKey(lease, task, length) }
	h.attempt.journalCalls = &journalCalls{lease, s, h}
	h.parts = &attemptParts{
		client: s.client, task: task, warn: h.attempt.Logger.Warn, stop: h.stop, joined: map[string]map[string]bool{},
		onWait: func(awaitedType string) { s.post(func() { s.noteWait(h, awaitedType) }) },
	}
	h.attempt.parts = h.parts
	s.running[h] = true
	go func() {
		var end *ltspb.EndTaskRequest
		defer s.post(func() {
			if end == nil {
				end = failure(errors.New("the handler has called runtime.Goexit"), nil)
			}
			s.finish(h, end)
			release()
		})
		var cause error
		// The methods of the handler's error may panic too.
		if err := recovering(func() error { end, cause = h.perform(s.handlers[h.jobType()]); return nil }); err != nil {
			_ = h.attempt.feed.close()
			end, cause = h.failed(err), err
		}
		s.reportFailure(h, end, cause)
		// An exporter may block, which must not delay the leases of the session.
		endAttemptSpan(h.span, end)
	}()
}

// reportFailure calls OnError. The cause is nil if the handler has returned no error.
func (s *session) reportFailure(h *heldAttempt, end *ltspb.EndTaskRequest, cause error) {
	isLastLater := end.Outcome == ltspb.AttemptOutcome_ATTEMPT_OUTCOME_LATER && h.attempt.RetriesLeft == 0
	if s.OnError == nil || !isFailure(end) && !isLastLater || h.isFailureReported.Swap(true) {
		return
	}
	// Trackers of errors name an event after the type of the outermost error.
	if chosen, ok := cause.(*outcomeError); ok {
		cause = chosen.error
	}
	cause = cmp.Or(cause, errors.New(end.Message))
	ctx := *cmp.Or(h.attempt.handlerCtx.Load(), &h.ctx)
	if err := recovering(func() error { s.OnError(context.WithoutCancel(ctx), h.attempt, cause); return nil }); err != nil {
		h.log.Warn("lts: OnError has failed", "error", err)
	}
}

// perform runs the handler, and returns the end of the attempt with the error that has led to it.
func (h *heldAttempt) perform(handler Handler) (*ltspb.EndTaskRequest, error) {
	err := handler(h.ctx, h.attempt)
	if lost := h.attempt.feed.close(); lost != nil && (err == nil || isSleep(err)) {
		err = fmt.Errorf("emitted values are lost: %w", lost)
	}
	if end := h.durableEnd(); end != nil {
		return end, err
	}
	stop := context.Cause(h.ctx)
	if stop == errPartsLost {
		err = cmp.Or(err, stop)
	} else if stop != nil && !h.attempt.isMarkedDone.Load() {
		err = cmp.Or(err, errNotMarkedDone)
	}
	if err == nil && stop == nil || isSleep(err) {
		err = cmp.Or(h.parts.awaitEarlierParts(h.ctx), err)
	}
	// The next attempt after a sleep may skip the batch. For a durable handler, the JobTracker knows what it has read.
	if unread := h.parts.failures.Err(); unread != nil && h.attempt.durable.Load() == nil && (err == nil || isSleep(err)) {
		err = DoNotRetry(unread)
	}
	if err != nil {
		return h.failed(err), err
	}
	return h.attempt.end(), nil
}

// durableEnd returns the end that the JobTracker has decided for a durable handler, or nil.
func (h *heldAttempt) durableEnd() *ltspb.EndTaskRequest {
	run := h.attempt.durable.Load()
	if run == nil || run.Halt() == nil || run.Halt().Ending == nil {
		return nil
	}
	ending := run.Halt().Ending
	switch ending.Outcome {
	case ltspb.AttemptOutcome_ATTEMPT_OUTCOME_SLEEPS:
		if err := h.parts.awaitEarlierParts(h.ctx); err != nil {
			return h.failed(err)
		}
	case ltspb.AttemptOutcome_ATTEMPT_OUTCOME_FAILED:
		h.log.Warn("lts: the attempt has not succeeded", "error", ending.Message)
	}
	cause := cmp.Or(ending.EndCause, ltspb.EndCause_END_CAUSE_ORDINARY)
	return &ltspb.EndTaskRequest{Outcome: ending.Outcome, Message: ending.Message, RetryAt: ending.RetryAt, EndCause: &cause}
}

func (h *heldAttempt) failed(err error) *ltspb.EndTaskRequest {
	end := failure(err, context.Cause(h.ctx))
	if end.GetEndCause() == ltspb.EndCause_END_CAUSE_UNKNOWN_MEMBERS {
		h.log.Warn("lts: the job is left to another worker", "error", sendable(err.Error(), maxTextBytes))
	} else if end.Delay == 0 {
		h.log.Warn("lts: the attempt has not succeeded", "error", sendable(end.Message, maxTextBytes))
	}
	return end
}

func (s *session) noteWait(h *heldAttempt, awaitedType string) {
	if s.running[h] {
		s.waiting[h] = awaitedType
	}
}

func (s *session) save(lease context.Context, h *heldAttempt, sequence int64, value string) error {
	request := &ltspb.SaveCheckpointRequest{
		NodeGroup: s.group, InstanceId: h.task.InstanceId, FencingToken: h.task.FencingToken, Sequence: sequence, Value: value,
		LastPart: h.parts.newestPart(),
	}
	return throughOutages(lease, func() error {
		return s.client.call(lease, "/lts.v1.JobService/SaveCheckpoint", request, &ltspb.SaveCheckpointResponse{})
	})
}

func (s *session) restKey(lease context.Context, task *ltspb.Task, length time.Duration) error {
	request := &ltspb.RestKeyRequest{NodeGroup: s.group, InstanceId: task.InstanceId, FencingToken: task.FencingToken, Delay: milliseconds(length)}
	return s.client.call(lease, "/lts.v1.JobService/RestKey", request, &ltspb.RestKeyResponse{})
}

// journalCalls makes the calls about the durable steps of an attempt.
type journalCalls struct {
	// lease outlasts the handler's context, so that a step can still store its result after a stop.
	lease   context.Context
	session *session
	held    *heldAttempt
}

func (c *journalCalls) Open(pageToken string) (*ltspb.OpenJournalResponse, error) {
	task, reply := c.held.task, &ltspb.OpenJournalResponse{}
	request := &ltspb.OpenJournalRequest{
		NodeGroup: c.session.group, NodeId: c.session.NodeID, InstanceId: task.InstanceId, Attempt: task.Attempt,
		FencingToken: task.FencingToken, PageToken: pageToken,
	}
	return reply, c.call(c.held.ctx, "/lts.v1.TaskService/OpenJournal", request, reply)
}

func (c *journalCalls) Record(item *ltspb.StepItem) (*ltspb.RecordStepsResponse, error) {
	task, reply := c.held.task, &ltspb.RecordStepsResponse{}
	request := &ltspb.RecordStepsRequest{
		NodeGroup: c.session.group, NodeId: c.session.NodeID, InstanceId: task.InstanceId, Attempt: task.Attempt,
		FencingToken: task.FencingToken, Items: []*ltspb.StepItem{item},
	}
	return reply, c.call(c.lease, "/lts.v1.TaskService/RecordSteps", request, reply)
}

func (c *journalCalls) call(ctx context.Context, method string, request, reply proto.Message) error {
	err := throughOutages(ctx, func() error { return c.session.client.call(ctx, method, request, reply) })
	if hasReason(err, "ATTEMPT_OVER") || hasReason(err, "ATTEMPT_FOREIGN") {
		c.held.dropLease(ErrLeaseLost)
	}
	return err
}

// limitStep fails the run if a step goes on long after its timeout, unless the returned timer is stopped before.
func (c *journalCalls) limitStep(name string, timeout time.Duration) *time.Timer {
	wait := c.session.stopWaitAfter(timeout)
	return time.AfterFunc(timeout+wait, func() {
		err := DoNotRetry(fmt.Errorf("step %s still runs %v after its timeout, so its outcome is unknown; pass its context on", name, wait))
		_ = c.held.attempt.durable.Load().Fail(err)
		c.session.post(func() { c.session.abandon(c.held, err) })
	})
}

// stopWaitAfter returns the time that code with this timeout gets after the end of its context.
func (s *session) stopWaitAfter(timeout time.Duration) time.Duration {
	return cmp.Or(s.StopWait, max(timeout, time.Minute))
}

// isLeaseOver is true a little early, so that the handler has stopped before the next attempt begins.
func (s *session) isLeaseOver(h *heldAttempt) bool {
	return time.Since(h.renewedAt) > s.Lease-min(s.Lease/5, 5*time.Second)
}

func (s *session) supervise(h *heldAttempt) {
	if s.isLeaseOver(h) {
		h.dropLease(ErrLeaseLost)
	} else if s.isClosing() && time.Now().After(s.graceUntil) {
		h.stop(ErrShutdown)
	}
	stop := context.Cause(h.ctx)
	if stop == nil {
		return
	}
	h.stoppedAt = cmp.Or(h.stoppedAt, time.Now())
	if time.Since(h.stoppedAt) > 5*time.Second && !h.isReported {
		h.isReported = true
		h.log.Warn("lts: the handler still runs 5 s after the end of its context", "cause", stop)
	}
	// At a shutdown, the job must not go to another worker before this process has ended.
	if stop != ErrShutdown && time.Since(h.stoppedAt) > s.stopWaitAfter(h.timeout) {
		s.abandon(h, errors.New("the handler ignores its context, and may still be running"))
	}
}

// abandon ends an attempt whose handler has not returned.
func (s *session) abandon(h *heldAttempt, cause error) {
	end := h.failed(cause)
	go s.reportFailure(h, proto.CloneOf(end), cause)
	s.finish(h, end)
}

// finish records the first end of an attempt.
func (s *session) finish(h *heldAttempt, end *ltspb.EndTaskRequest) {
	if h.end != nil {
		return
	}
	end.Message = sendable(end.Message, maxTextBytes)
	end.RanFor, end.Logs = new(time.Since(h.beganAt).Milliseconds()), h.shortLog.close()
	h.parts.complete(end)
	endAttemptSpan(h.span, end)
	h.dropLease(nil)
	delete(s.running, h)
	delete(s.waiting, h)
	s.queueEnd(h, end)
}

func (s *session) queueEnd(h *heldAttempt, end *ltspb.EndTaskRequest) {
	end.InstanceId, end.Attempt, end.FencingToken = h.task.InstanceId, h.task.Attempt, h.task.FencingToken
	h.end = end
	s.ended = append(s.ended, h)
}
