// Package journal keeps the durable steps of one attempt: the stored ones, the running ones, and the halt after which
// none is called. The JobTracker decides about retries, limits and deadlines.
package journal

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"
	"unicode/utf8"

	"light-task-scheduler/lts/internal/ltspb"
)

const (
	// branchWait is the time for which a new step waits for other goroutines to reach the next required step, before it
	// fails the run.
	branchWait = 5 * time.Second
	// maxSentNameBytes keeps a name too long, and lets it fit into a call.
	maxSentNameBytes = 9_000
)

// ErrSuspended is the error of every call after a halt.
var ErrSuspended = errors.New("lts: the attempt ends here; return this error from the handler")

// Halt is the reason why an attempt runs no further step. Exactly one of its fields is set.
type Halt struct {
	// Ending has the fields of EndTask.
	Ending *ltspb.AttemptEnding
	// Err counts as the error of the handler.
	Err error
}

// wakeTime orders the halts of an attempt. Any other goes before a sleep.
func (h Halt) wakeTime() int64 { return h.Ending.GetRetryAt() }

// Calls makes the two calls for one attempt, and repeats them through outages. An error halts the attempt.
type Calls interface {
	Open(pageToken string) (*ltspb.OpenJournalResponse, error)
	Record(*ltspb.StepItem) (*ltspb.RecordStepsResponse, error)
}

// Journal is safe for concurrent use.
type Journal struct {
	calls    Calls
	failures *Failures
	// stop is the context of the handler.
	stop context.Context
	key  string
	// isReplaying is true while the handler runs code that an earlier attempt has run.
	isReplaying atomic.Bool
	callMutex   sync.Mutex

	mutex      sync.Mutex
	beginFirst bool
	// stored has the steps that the handler has not reached, and unreached the names of those that it must reach.
	stored             map[string]*ltspb.DurableStep
	unreached          map[string]bool
	usedNames, running map[string]bool
	// cancelled has the steps that their callers have cancelled, until they are recorded as failed.
	cancelled map[string]bool
	// openCalls counts the calls of steps and waits that have not returned.
	openCalls int
	halt      *Halt
	isClosed  bool
	// changed is closed and replaced when a required step is reached, a call ends, or the attempt halts.
	changed chan struct{}
}

// New returns the journal of an attempt. The end of the context halts it.
func New(stop context.Context, calls Calls, failures *Failures) *Journal {
	return &Journal{
		calls: calls, failures: failures, stop: stop, changed: make(chan struct{}), stored: map[string]*ltspb.DurableStep{},
		unreached: map[string]bool{}, usedNames: map[string]bool{}, running: map[string]bool{}, cancelled: map[string]bool{},
	}
}

// Open reads the stored steps. The first attempt of a retry is no replay, because it has a log of its own.
func (j *Journal) Open(isFirstAttempt bool) error {
	for token := ""; ; {
		page, err := j.calls.Open(token)
		if err := j.obey(page.GetEnding(), page.GetBeginFirst(), err); err != nil {
			return err
		}
		for _, step := range page.Steps {
			j.stored[step.Name] = step
			if step.Required {
				j.unreached[step.Name] = true
			}
		}
		if j.key, token = page.JournalKey, page.NextPageToken; token == "" {
			j.isReplaying.Store(len(j.stored) > 0 && !isFirstAttempt)
			return j.Err()
		}
	}
}

// IsReplaying reports whether an earlier attempt has come further than the handler is now.
func (j *Journal) IsReplaying() bool { return j.isReplaying.Load() }

// Call surrounds the whole call of a step or wait. The attempt does not end meanwhile. If the caller's context ends the
// call, the next step or wait first records it as failed: what follows may undo it, so a replay must not run it.
func (j *Journal) Call(ctx context.Context, name string, call func() error) (err error) {
	j.locked(func() { j.openCalls++ })
	defer j.locked(func() {
		if err != nil && err == ctx.Err() && IsValidName(name) {
			j.cancelled[name] = true
		}
		j.openCalls--
		j.announce()
	})
	return call()
}

// Reach returns the end of a step or wait, or MAY_RUN with its key. The item is its `begin` or `wait`, which is sent only
// if the JobTracker must decide. A name that was reached before halts the attempt with the error of twice.
func (j *Journal) Reach(ctx context.Context, item *ltspb.StepItem, twice func() error) (*ltspb.DurableStep, error) {
	name, isValid := item.Name, IsValidName(item.Name)
	j.mutex.Lock()
	if isValid && j.usedNames[name] {
		j.haltWith(Halt{Err: twice()})
	}
	stored, err := j.stored[name], j.err()
	j.usedNames[name] = true
	j.markReached(name, isValid && stored == nil)
	cancelled := slices.Sorted(maps.Keys(j.cancelled))
	mustAsk := stored != nil || item.GetWait() != nil || !isValid || j.beginFirst || len(j.unreached)+len(cancelled) > 0
	j.mutex.Unlock()
	switch {
	case err != nil:
		return nil, err
	case stored != nil && stored.State != ltspb.DurableStepState_DURABLE_STEP_STATE_PENDING:
		return stored, nil
	case mustAsk:
		return j.ask(ctx, item, isValid, cancelled)
	}
	return &ltspb.DurableStep{State: ltspb.DurableStepState_DURABLE_STEP_STATE_MAY_RUN, Key: j.keyOf(name)}, nil
}

func (j *Journal) markReached(name string, isNew bool) {
	delete(j.stored, name)
	if isNew || len(j.stored) == 0 {
		j.isReplaying.Store(false)
	}
	if j.unreached[name] {
		delete(j.unreached, name)
		j.announce()
	}
}

func (j *Journal) ask(ctx context.Context, item *ltspb.StepItem, isValid bool, cancelled []string) (*ltspb.DurableStep, error) {
	j.await(ctx, branchWait, func() bool { return !isValid || len(j.unreached) == 0 || j.halt != nil || j.isClosed })
	if err := j.checkCall(ctx); err != nil {
		return nil, err
	}
	for _, name := range cancelled {
		if err := j.recordCancel(name); err != nil {
			return nil, err
		}
	}
	// Protobuf cannot carry broken UTF-8. A control character keeps the name invalid.
	if item.Name = item.Name[:min(len(item.Name), maxSentNameBytes)]; !utf8.ValidString(item.Name) {
		item.Name = strconv.Quote(item.Name) + "\x00"
	}
	item.Unreached = j.anyUnreached()
	answer, err := j.Record(item)
	if err == nil && !isValid {
		// An invalid name is stored under another one.
		j.locked(func() { j.markReached(answer.Name, false) })
	}
	return answer, err
}

func (j *Journal) recordCancel(name string) error {
	answer, err := j.send(&ltspb.StepItem{Name: name, Kind: &ltspb.StepItem_Error{Error: &ltspb.StepFailure{
		Error:   &ltspb.DurableStepError{Message: "its caller has cancelled it", Code: "STEP_CANCELLED"},
		Outcome: ltspb.AttemptOutcome_ATTEMPT_OUTCOME_FAILED,
	}}})
	if answer == nil {
		return err
	}
	j.locked(func() { delete(j.cancelled, name) })
	return nil
}

// Record sends one report, and returns its answer. After a halt, the only answer is MAY_RUN.
func (j *Journal) Record(item *ltspb.StepItem) (*ltspb.DurableStep, error) {
	answer, err := j.send(item)
	if err != nil && answer.GetState() != ltspb.DurableStepState_DURABLE_STEP_STATE_MAY_RUN {
		return nil, err
	}
	return answer, nil
}

// send returns the answer if there is one, and ErrSuspended if the attempt has halted. The report of work that is done is
// sent after any halt.
func (j *Journal) send(item *ltspb.StepItem) (answer *ltspb.DurableStep, err error) {
	j.callMutex.Lock()
	defer j.callMutex.Unlock()
	if item.GetResult() == nil && !item.GetError().GetHasRun() {
		if err := j.checkCall(context.Background()); err != nil {
			return nil, err
		}
	}
	item.ReadBatches = j.failures.takeRead()
	reply, err := j.calls.Record(item)
	if steps := reply.GetSteps(); len(steps) > 0 {
		answer = steps[0]
	}
	return answer, j.obey(reply.GetEnding(), reply.GetBeginFirst(), err)
}

// checkCall is Interruption for a call that was made before any halt. A sleep lets that call go on to its end.
func (j *Journal) checkCall(ctx context.Context) (err error) {
	j.locked(func() { err = j.cutOff(ctx) })
	return err
}

func (j *Journal) cutOff(ctx context.Context) error {
	cancelled := ctx.Err()
	if j.halt != nil && j.halt.wakeTime() != 0 {
		if stop := context.Cause(j.stop); stop != nil {
			j.haltWith(Halt{Err: stop})
		} else if cancelled == nil {
			return nil
		}
	}
	return j.interruption(ctx)
}

// Run calls the work of a step, which also reports its end.
func (j *Journal) Run(ctx context.Context, name string, work func() error) (err error) {
	j.locked(func() {
		if err = j.cutOff(ctx); err == nil {
			j.running[name] = true
		}
	})
	if err != nil {
		return err
	}
	defer j.locked(func() {
		// A stop may have cut the work short, so the attempt must not end with the sleep of another goroutine.
		if stop := context.Cause(j.stop); stop != nil && err != nil {
			j.haltWith(Halt{Err: stop})
		}
		delete(j.running, name)
	})
	return work()
}

// IsRunning reports whether the work of a step is under way.
func (j *Journal) IsRunning(name string) (isRunning bool) {
	j.locked(func() { isRunning = j.running[name] })
	return isRunning
}

// AwaitCalls returns when each Call has returned, or when the context has ended.
func (j *Journal) AwaitCalls(ctx context.Context) {
	j.await(ctx, 0, func() bool { return j.openCalls == 0 })
}

// Fail ends the attempt as if the handler had returned the error, and returns ErrSuspended.
func (j *Journal) Fail(cause error) error {
	j.locked(func() { j.haltWith(Halt{Err: cause}) })
	return j.Err()
}

// Err returns ErrSuspended if no further step may be called.
func (j *Journal) Err() (err error) {
	j.locked(func() { err = j.err() })
	return err
}

// Interruption returns ErrSuspended, or else the error of the caller's context.
func (j *Journal) Interruption(ctx context.Context) (err error) {
	j.locked(func() { err = j.interruption(ctx) })
	return err
}

// Close lets no further step be called, and awaits the open calls. It returns the name of a running step, if there was one.
func (j *Journal) Close() (unfinished string) {
	j.isReplaying.Store(false)
	j.locked(func() {
		j.isClosed = true
		j.announce()
		for unfinished = range j.running {
			break
		}
	})
	j.AwaitCalls(context.Background())
	return unfinished
}

// ReportEnd tells the JobTracker of a handler that has failed, has left out a required step, or has got failed parts.
func (j *Journal) ReportEnd(hasFailed bool, failedStep string) {
	item := &ltspb.StepItem{Kind: &ltspb.StepItem_End{End: &ltspb.StepsEnd{Failed: hasFailed}}}
	if IsValidName(failedStep) {
		item.Name = failedStep
	}
	if !hasFailed {
		item.Unreached = j.anyUnreached()
	}
	if j.Halt() == nil && (hasFailed || item.Unreached != "" || !j.failures.isEmpty()) {
		j.callMutex.Lock()
		defer j.callMutex.Unlock()
		item.ReadBatches = j.failures.takeRead()
		reply, err := j.calls.Record(item)
		_ = j.obey(reply.GetEnding(), false, err)
	}
}

// Halt returns nil unless the attempt has halted.
func (j *Journal) Halt() (halt *Halt) {
	j.locked(func() { halt = j.halt })
	return halt
}

// obey notes the reply or the failure of a call, and returns ErrSuspended if the attempt has halted.
func (j *Journal) obey(ending *ltspb.AttemptEnding, beginFirst bool, failure error) error {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	j.beginFirst = beginFirst
	if ending != nil || failure != nil {
		j.haltWith(Halt{ending, failure})
	}
	if j.halt == nil {
		return nil
	}
	return j.err()
}

func (j *Journal) interruption(ctx context.Context) error {
	// This order takes the end of the handler's context for a halt, whenever it comes.
	cancelled := ctx.Err()
	if err := j.err(); err != nil {
		return err
	}
	return cancelled
}

func (j *Journal) err() error {
	if stop := context.Cause(j.stop); stop != nil && j.halt == nil && !j.isClosed {
		j.haltWith(Halt{Err: stop})
	}
	if j.halt != nil && j.halt.Err != nil {
		return fmt.Errorf("%w (%v)", ErrSuspended, j.halt.Err)
	}
	if j.halt != nil || j.isClosed {
		return ErrSuspended
	}
	return nil
}

func (j *Journal) haltWith(halt Halt) {
	if j.halt == nil || halt.wakeTime() < j.halt.wakeTime() {
		j.halt = &halt
		j.announce()
	}
}

func (j *Journal) announce() {
	close(j.changed)
	j.changed = make(chan struct{})
}

// await returns when a condition holds, the context has ended, or nothing has changed for maxIdle, unless that is 0.
func (j *Journal) await(ctx context.Context, maxIdle time.Duration, holds func() bool) {
	for {
		j.mutex.Lock()
		isOver, changed := holds(), j.changed
		j.mutex.Unlock()
		if isOver {
			return
		}
		var idle <-chan time.Time
		if maxIdle > 0 {
			idle = time.After(maxIdle)
		}
		select {
		case <-changed:
		case <-idle:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (j *Journal) anyUnreached() string {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	for name := range j.unreached {
		return name
	}
	return ""
}

func (j *Journal) keyOf(name string) string {
	id := sha256.Sum256([]byte(j.key + "/" + name))
	// The key of the journal is a UUID, which begins with 12 digits and a hyphen among them.
	_, _ = hex.Decode(id[:6], []byte(j.key[:8]+j.key[9:13]))
	id[6], id[8] = id[6]&0x0f|0x70, id[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:16])
}

func (j *Journal) locked(change func()) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	change()
}

// IsValidName reports whether a text can name a step, a batch or a part.
func IsValidName(name string) bool {
	return name != "" && len(name) <= 1_000 && utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl)
}
