package lts

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"light-task-scheduler/lts/internal/ltspb"
)

// Error is a refusal or a failed call.
type Error struct {
	// Reason is stable, such as INVALID_ARGUMENT. It is UNREACHABLE if no gateway has answered.
	Reason  string
	Message string
	// Transient is true if the same call may succeed later. It may also have taken effect.
	Transient bool
}

func (e *Error) Error() string { return "lts: " + e.Reason + ": " + e.Message }

// ErrNotFound is what errors.Is finds in the Error for an unknown run or schedule.
var ErrNotFound = errors.New("lts: not found")

// Is lets errors.Is find ErrNotFound.
func (e *Error) Is(target error) bool {
	return target == ErrNotFound && (e.Reason == "NOT_FOUND" || e.Reason == "INSTANCE_NOT_FOUND")
}

// RunError is the error of Client.Wait and Client.Result for a run that has ended in another state than SUCCEEDED.
type RunError struct{ instance *ltspb.Instance }

func (e *RunError) Error() string {
	return fmt.Sprintf("lts: run %s ended %s: %s", e.instance.InstanceId, stateOf(e.instance.State), e.instance.Message)
}

var transientCodes = []codes.Code{
	codes.Unavailable, codes.DeadlineExceeded, codes.ResourceExhausted, codes.Canceled, codes.Internal,
}

func errorOf(address string, cause error, trailer metadata.MD) *Error {
	failure, reason := status.Convert(cause), trailer.Get("lts-reason")
	// The gateway's gRPC library refuses an oversized request by itself, and so without a reason.
	if len(reason) == 0 && failure.Code() == codes.ResourceExhausted && strings.HasPrefix(failure.Message(), "Received message larger") {
		return &Error{"INVALID_ARGUMENT", "the request is too large; a payload may have 1 MiB (" + failure.Message() + ")", false}
	}
	if len(reason) == 0 {
		return &Error{"UNREACHABLE", "no gateway answers at " + address + ": " + failure.Message(), true}
	}
	return &Error{reason[0], failure.Message(), slices.Contains(transientCodes, failure.Code()) || reason[0] == "STALE_EPOCH"}
}

func isTransient(err error) bool {
	failure, ok := errors.AsType[*Error](err)
	return ok && failure.Transient
}

// isRefused reports whether nothing listens at the address of a call. gRPC keeps only the text of that error.
func isRefused(err error) bool {
	return hasReason(err, "UNREACHABLE") && strings.Contains(err.Error(), "while dialing") && strings.Contains(err.Error(), " refused")
}

// endsPolling tells whether a worker or receiver gives up. They wait out an outage, and the upgrade of an older server.
func endsPolling(err error) bool { return !isTransient(err) && !hasReason(err, "OLDER_TRACKER") }

func hasReason(err error, reason string) bool {
	failure, ok := errors.AsType[*Error](err)
	return ok && failure.Reason == reason
}
