package journal

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// Failures counts the failed parts that a handler has got for each batch, and those that it has read.
// The zero value is ready, and safe for concurrent use.
type Failures struct {
	mutex        sync.Mutex
	failed, read map[string]int
	// unreported has the batches that were read since the last report to the JobTracker.
	unreported []string
}

// Note records the number of failed parts at the end of a batch.
func (f *Failures) Note(batch string, failed int) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if failed <= f.failed[batch] {
		return
	}
	if f.failed == nil {
		f.failed, f.read = map[string]int{}, map[string]int{}
	}
	f.failed[batch] = failed
}

// Read records that the handler has read so many failures of a batch.
func (f *Failures) Read(batch string, failed int) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if failed <= f.read[batch] {
		return
	}
	if f.read[batch] = failed; failed >= f.failed[batch] {
		f.unreported = append(f.unreported, batch)
	}
}

// IsUnread reports whether a batch has failures that the handler has not read.
func (f *Failures) IsUnread(batch string) bool {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.failed[batch] > f.read[batch]
}

// Err returns the error of a run with unread failures, or nil.
func (f *Failures) Err() error {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	for _, batch := range slices.Sorted(maps.Keys(f.failed)) {
		if failed, noun := f.failed[batch], "parts"; failed > f.read[batch] {
			if failed == 1 {
				noun = "part"
			}
			return fmt.Errorf("%d %s of batch %s did not succeed; to accept that, read the number of failures or the results",
				failed, noun, batch)
		}
	}
	return nil
}

func (f *Failures) isEmpty() bool {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return len(f.failed) == 0
}

func (f *Failures) takeRead() (batches []string) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	batches, f.unreported = f.unreported, nil
	return batches
}
