package lts

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"
)

const (
	newIDAge       = 5 * time.Second
	maxArrivalWait = 2 * time.Second
	arrivalPause   = 50 * time.Millisecond
)

// onceArrived repeats a call about a run with a new id until the run is found. Just after a commit, its job is still in
// lts_submit.
func (c *Client) onceArrived(ctx context.Context, run Run, call func() error) error {
	isNew, until := c.now().Sub(timeOfID(run.ID)) < newIDAge, time.Now().Add(maxArrivalWait)
	for {
		err := call()
		if !isNew || !errors.Is(err, ErrNotFound) || time.Now().After(until) || !pause(ctx, arrivalPause) {
			return err
		}
	}
}

// timeOfID returns the time with which a UUIDv7 begins, or 1970 for another text.
func timeOfID(id string) time.Time {
	digits := strings.ReplaceAll(id, "-", "")
	milliseconds, _ := strconv.ParseInt(digits[:min(len(digits), 12)], 16, 64)
	return time.UnixMilli(milliseconds)
}
