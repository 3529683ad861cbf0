// Package testclock gives the library the time of the test servers that ltstest has started.
package testclock

import (
	"sync"
	"sync/atomic"
	"time"
)

// Outbox stands in place of an address for jobs that are inserted in a transaction, which have no client.
const Outbox = "outbox"

var (
	clocks sync.Map
	count  atomic.Int64
)

// Register sets the clock for the clients of an address, until the returned function is called.
func Register(address string, now func() time.Time) (remove func()) {
	clocks.Store(address, now)
	count.Add(1)
	return func() {
		clocks.Delete(address)
		count.Add(-1)
	}
}

// InUse reports whether any test server runs.
func InUse() bool { return count.Load() > 0 }

// Now returns the time of the test server at this address, or else the real time.
func Now(address string) time.Time {
	if now, ok := clocks.Load(address); ok {
		return now.(func() time.Time)()
	}
	return time.Now()
}
