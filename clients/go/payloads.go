package lts

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"light-task-scheduler/lts/internal/ltspb"
)

// Removed is an option of Define. It lists the members that a handler may drop from a payload, by their names in JSON.
// A path such as "rows.note" has no indexes of slices and no keys of maps.
func Removed(paths ...string) Option { return Option{removed: paths} }

// PartialPayload is an option of Define. It says that the type reads only a part of its payloads, so that a handler may
// drop any member.
func PartialPayload() Option { return Removed(anyMember) }

const anyMember = "*"

func removedBy(options []Option) (paths []string) {
	for _, option := range options {
		paths = append(paths, option.removed...)
	}
	return paths
}

// PayloadValidator is a payload that checks itself. Submit returns its error, and so does ApplySchedules for a schedule.
// A job that reaches a worker with an invalid payload, or with none if the zero value is invalid, fails without a retry.
// If the payload type is a pointer, nil is invalid.
type PayloadValidator interface {
	ValidatePayload() error
}

func validate[T any](payload *T) error {
	validator, ok := any(*payload).(PayloadValidator)
	if !ok {
		validator, ok = any(payload).(PayloadValidator)
	}
	if !ok {
		return nil
	}
	if value := reflect.ValueOf(validator); value.Kind() == reflect.Pointer && value.IsNil() {
		return fmt.Errorf("the payload is not a valid %T: it is nil", *payload)
	}
	if err := validator.ValidatePayload(); err != nil {
		return fmt.Errorf("the payload is not a valid %T: %w", *payload, err)
	}
	return nil
}

// readPayload returns the payload of an attempt, or the error that leaves its job to other workers.
func readPayload[T any](attempt *Attempt, removed []string) (payload T, err error) {
	job, typ := attempt.job, pointee(reflect.TypeFor[T]())
	if raw, ok := any(&payload).(*[]byte); ok {
		*raw = job.Payload
		return payload, nil
	}
	if len(job.Payload) == 0 {
		if _, lacking := mismatchOf(map[string]any{}, typ); len(lacking) > 0 {
			return payload, unreadable(fmt.Errorf("the job has no payload, but %T needs %s", payload, strings.Join(lacking, ", ")))
		}
		if isTyped(typ) && (typ.Kind() != reflect.Struct || shapeOf(typ).hasCustomReader) {
			attempt.Logger.Warn(fmt.Sprintf("lts: the job has no payload, so its payload is the zero value of %T; "+
				"give that type a method ValidatePayload to refuse such a job", payload))
		}
		return payload, nil
	}
	if !slices.Contains(removed, anyMember) {
		// The usual payload has no unknown member, and is parsed only here.
		if decode(job.Payload, &payload, (*json.Decoder).DisallowUnknownFields) == nil {
			return payload, nil
		}
		if err := checkMembers(job, typ, removed); err != nil {
			return payload, err
		}
	}
	if payload, err = decodePayload[T](job); err != nil {
		err = unreadable(fmt.Errorf("the payload does not fit %T: %w", payload, err))
	}
	return payload, err
}

// checkMembers refuses a typed submit with an unknown member, and any payload in which a member seems to be renamed.
func checkMembers(job *ltspb.Job, typ reflect.Type, removed []string) error {
	var value any
	if decode(job.Payload, &value) != nil {
		return nil
	}
	unknown, lacking := mismatchOf(value, typ)
	unknown = slices.DeleteFunc(unknown, func(path string) bool {
		return slices.ContainsFunc(removed, func(each string) bool { return strings.HasPrefix(path+".", each+".") })
	})
	switch {
	case len(unknown) > 0 && job.WholePayload:
		return DoNotRetry(unknownMembersError(unknown))
	case len(unknown) > 0 && len(lacking) > 0:
		return unreadable(fmt.Errorf("the payload does not fit %v: it lacks %s, and has the unknown %s",
			typ, strings.Join(lacking, ", "), strings.Join(unknown, ", ")))
	}
	return nil
}

// decodePayload reads the payload of a job. If that fails for an item or a result of an earlier step, it is a string
// that has come without quotes.
func decodePayload[T any](job *ltspb.Job) (payload T, err error) {
	if err = decode(job.Payload, &payload); err == nil {
		return payload, nil
	}
	text := string(job.Payload)
	isFromStep := job.ContentType == stringItem || slices.Contains(slices.Collect(maps.Values(job.Inputs)), text)
	if !isFromStep || isTruncatedResult(text) {
		return payload, err
	}
	var asString T
	if quoted, _ := json.Marshal(text); decode(quoted, &asString) == nil {
		return asString, nil
	}
	return payload, err
}

// isTyped is false for a type that takes any payload.
func isTyped(payload reflect.Type) bool {
	return payload.Kind() != reflect.Interface && payload != reflect.TypeFor[json.RawMessage]()
}
