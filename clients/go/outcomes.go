package lts

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"light-task-scheduler/lts/internal/ltspb"
)

// The reasons why the context of a handler ends, as context.Cause returns them.
var (
	ErrCancelled = errors.New("the run was cancelled")
	ErrTimeout   = errors.New("the attempt has timed out")
	ErrLeaseLost = errors.New("the lease was not renewed")
	ErrShutdown  = errors.New("the worker shuts down")
)

// These errors stand for the nil of code that may have left its work undone.
var (
	errNotMarkedDone     = errors.New("the handler has returned nil; if its work is complete, call job.MarkDone()")
	errStepNotMarkedDone = errors.New("the step has returned nil; if its work is complete, call lts.MarkStepDone(ctx)")
)

const maxDelay = 366 * 24 * time.Hour

type outcomeError struct {
	error
	outcome ltspb.AttemptOutcome
	delay   time.Duration
}

func (e *outcomeError) Unwrap() error { return e.error }

// DoNotRetry wraps an error so that the run fails without a retry. It returns nil for nil.
func DoNotRetry(err error) error {
	if err == nil {
		return nil
	}
	return &outcomeError{err, ltspb.AttemptOutcome_ATTEMPT_OUTCOME_FAILED, 0}
}

// unreadableError marks a payload that a handler has not got. The tracker offers the job to other workers.
type unreadableError struct{ error }

func (e unreadableError) Unwrap() error { return e.error }

func unreadable(err error) error { return DoNotRetry(unreadableError{err}) }

// unknownMembersError has the paths of the members that a handler would drop. The job waits for another worker.
type unknownMembersError []string

func (e unknownMembersError) Error() string {
	return "the payload has members that its type does not know: " + strings.Join(e, ", ")
}

// RetryAfter returns an error that uses a retry after the delay. The cause may be nil.
func RetryAfter(delay time.Duration, cause error) error {
	cause = cmp.Or(cause, errors.New("asked to run again later"))
	return &outcomeError{cause, ltspb.AttemptOutcome_ATTEMPT_OUTCOME_LATER, max(delay, 1)}
}

// ErrSleep is what errors.Is finds in the error of Sleep, so that middleware can tell it from a failure.
var ErrSleep = errors.New("asked to sleep")

// Sleep returns an error that begins the run again after the delay or at a new signal, without using a retry.
func Sleep(delay time.Duration) error {
	return &outcomeError{ErrSleep, ltspb.AttemptOutcome_ATTEMPT_OUTCOME_SLEEPS, max(delay, 1)}
}

func isSleep(err error) bool {
	chosen, ok := errors.AsType[*outcomeError](err)
	return ok && chosen.outcome == ltspb.AttemptOutcome_ATTEMPT_OUTCOME_SLEEPS
}

func success(result string) *ltspb.EndTaskRequest {
	end := &ltspb.EndTaskRequest{Outcome: ltspb.AttemptOutcome_ATTEMPT_OUTCOME_SUCCESS}
	if result = mended(result); len(result) > maxResultBytes {
		end.OversizedBytes = new(int64(len(result)))
	} else {
		end.Result = &result
	}
	return end
}

// failure returns the end for a handler's error. A stop takes precedence, because it has probably caused the error.
func failure(err, stop error) *ltspb.EndTaskRequest {
	end := &ltspb.EndTaskRequest{
		Outcome:  ltspb.AttemptOutcome_ATTEMPT_OUTCOME_EXCEPTION,
		EndCause: ltspb.EndCause_END_CAUSE_ORDINARY.Enum(),
		Message:  fmt.Sprint(err),
	}
	switch stop {
	case nil:
		if chosen, ok := errors.AsType[*outcomeError](err); ok {
			end.Outcome, end.Delay = chosen.outcome, milliseconds(min(chosen.delay, maxDelay))
			switch cause := chosen.error.(type) {
			case unreadableError:
				end.EndCause = ltspb.EndCause_END_CAUSE_UNREADABLE_PAYLOAD.Enum()
			case unknownMembersError:
				end.EndCause, end.Message = ltspb.EndCause_END_CAUSE_UNKNOWN_MEMBERS.Enum(), strings.Join(cause, "\n")
			}
		}
		return end
	case ErrTimeout:
		end.EndCause = ltspb.EndCause_END_CAUSE_TIMED_OUT.Enum()
	case ErrCancelled:
		end.Outcome = ltspb.AttemptOutcome_ATTEMPT_OUTCOME_CANCELLED
	default:
		end.Outcome = ltspb.AttemptOutcome_ATTEMPT_OUTCOME_INTERRUPTED
	}
	end.Message = stop.Error() + ": " + end.Message
	return end
}

// isFailure is false for a success, a sleep, a later retry, a cancel, a shutdown, and a job that waits for a newer worker.
func isFailure(end *ltspb.EndTaskRequest) bool {
	hasFailed := end.Outcome == ltspb.AttemptOutcome_ATTEMPT_OUTCOME_FAILED || end.Outcome == ltspb.AttemptOutcome_ATTEMPT_OUTCOME_EXCEPTION
	return hasFailed && end.GetEndCause() != ltspb.EndCause_END_CAUSE_UNKNOWN_MEMBERS
}

// recovering calls code of the application, and turns its panic into an error.
func recovering(call func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
	}()
	return call()
}
