package lts

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"time"
)

const (
	// maxTextBytes is above the tracker's limit for errors, so that the tracker marks a text as truncated.
	maxTextBytes = 70_000
	// maxResultBytes is the limit for the result of a run or a durable step.
	maxResultBytes = 1 << 20
)

var cutMark = regexp.MustCompile(`(\((error )?of (?:\d+ bytes|unknown size)\))?… \[truncated]$`)

// decode reads JSON. Numbers in untyped members keep all their digits.
func decode(data []byte, into any, settings ...func(*json.Decoder)) error {
	if len(data) == 0 {
		return nil
	}
	// A Decoder alone would accept text after the value.
	if !json.Valid(data) {
		return json.Unmarshal(data, into)
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	for _, set := range settings {
		set(decoder)
	}
	return decoder.Decode(into)
}

// encodeText returns a string as it is, and any other value as JSON.
func encodeText(value any) (string, error) {
	if text, ok := value.(string); ok {
		return text, nil
	}
	data, err := encodeWhole(value)
	return string(data), err
}

// encodeWhole returns JSON, or an error if that would lose the value of an unexported field.
func encodeWhole(value any) ([]byte, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	if field := emptiedField(reflect.ValueOf(value)); field != "" {
		return nil, fmt.Errorf(`the unexported field %s would be emptied; export it, or give it the tag json:"-"`, field)
	}
	return data, nil
}

// decodeText reads what encodeText has written.
func decodeText[T any](text string) (value T, err error) {
	switch target := any(&value).(type) {
	case *NoResult:
	case *string:
		*target = text
	default:
		err = decode([]byte(text), target)
	}
	return value, err
}

// sendable returns the start of a text as valid UTF-8, which protobuf requires.
func sendable(text string, maxBytes int) string {
	return mended(text[:min(len(text), maxBytes)])
}

// isTruncatedResult reports whether the scheduler has truncated a text that is no error.
func isTruncatedResult(text string) bool {
	mark := cutMark.FindStringSubmatch(text[max(0, len(text)-64):])
	// A short text without a size in its mark was shortened by its author.
	return mark != nil && mark[2] == "" && (mark[1] != "" || len(text) >= 64<<10-3)
}

// milliseconds rounds up, because 0 means no limit.
func milliseconds(length time.Duration) int64 {
	return length.Milliseconds() + int64(min(max(length%time.Millisecond, 0), 1))
}

// millisecondsOf returns 0 for the zero time.
func millisecondsOf(at time.Time) int64 { return max(at.UnixMilli(), 0) }

// newID returns a UUIDv7.
func newID() string { return newIDAt(time.Now()) }

func newIDAt(now time.Time) string {
	var id [16]byte
	binary.BigEndian.PutUint64(id[:], uint64(now.UnixMilli())<<16)
	rand.Read(id[6:])
	id[6], id[8] = id[6]&0x0f|0x70, id[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}
