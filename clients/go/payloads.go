package lts

import (
	"encoding/json"
	"fmt"
	"reflect"
)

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

// hasFields reports whether a payload of this type carries data, so that its absence is probably a mistake.
func hasFields(payload reflect.Type) bool {
	switch payload.Kind() {
	case reflect.Pointer:
		return hasFields(payload.Elem())
	case reflect.Struct:
		return payload.NumField() > 0
	case reflect.Interface:
		return false
	default:
		return payload != reflect.TypeFor[[]byte]() && payload != reflect.TypeFor[json.RawMessage]()
	}
}
