package lts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/journal"
	"light-task-scheduler/lts/internal/ltspb"
)

const (
	// unstorableCode is the code of a step that has run, but whose result cannot be stored.
	unstorableCode = "RESULT_UNSTORABLE"
	// maxStepErrorBytes is more than the JobTracker keeps of each text.
	maxStepErrorBytes = 2_000
	mayRun            = ltspb.DurableStepState_DURABLE_STEP_STATE_MAY_RUN
)

// ErrSuspended is what errors.Is finds in the error of a durable call when the attempt ends: at a sleep, a wait, the
// delay before a retry, or a stop. No step that is called after it runs, and what the handler then returns does not count.
var ErrSuspended = journal.ErrSuspended

var errStepTimeout = errors.New("the step has timed out")

// StepError is what errors.As finds in the error of a durable step that has failed for good. Returned from the handler,
// that error fails the run without a retry.
type StepError struct {
	Step string
	// Code is that of the last error's method Code() string, or one such as STEP_TIMEOUT, STEP_CANCELLED or INVALID_ARGUMENT.
	Code    string
	Message string
}

func (e *StepError) Error() string { return "step " + e.Step + " failed: " + e.Message }

// Received is the end of a wait for signals or messages.
type Received struct {
	// TimedOut is true if nothing has come in time. The other fields are then empty.
	TimedOut bool
	// A signal has no MessageID.
	Name, Value, MessageID string
}

// Decode returns the value: as text for a string, and otherwise from its JSON.
func (r Received) Decode[T any]() (T, error) { return decodeText[T](r.Value) }

// HandleDurable is Handle for a handler that calls RunStep, SleepFor, SleepUntil, WaitFor or Receive. After each wait it
// begins again from the top, and gets the stored results. The options are the defaults of its steps.
func (t JobType[T]) HandleDurable(w *Worker, handler func(context.Context, *Job[T]) error, stepDefaults ...Option) {
	if _, err := stepSettings(stepDefaults); err != nil {
		panic(err)
	}
	t.Handle(w, func(ctx context.Context, job *Job[T]) error {
		run := &durableRun{attempt: job.Attempt, defaults: stepDefaults, done: ctx.Done(), batchCalls: map[string]int{}}
		run.Journal = journal.New(ctx, job.journalCalls, &job.parts.failures)
		job.durable.Store(run)
		err := run.Open(job.Number == 1)
		if err == nil {
			err = recovering(func() error { return handler(context.WithValue(ctx, scopeKey{}, durableScope{run: run}), job) })
		}
		return run.end(ctx, err)
	})
	w.hasDurableTypes = true
}

// RunStep calls work with the idempotency key of the step, unless an earlier attempt has stored its result. Each attempt
// gets the result as it is read from JSON. An error or a panic uses a try, and after the last one RunStep returns a
// StepError. A result that JSON cannot hold fails the run, and so does a value in an unexported field without the tag
// json:"-". The options are Retries, RetryDelay, Backoff, Jitter, Timeout and Undoes.
func RunStep[T any](
	ctx context.Context, name string, work func(ctx context.Context, key string) (T, error), options ...Option,
) (T, error) {
	var result, zero T
	err := inDurableRun(ctx, name, func(run *durableRun) error {
		text, err := run.step(ctx, name, options, func(ctx context.Context, key string) (any, error) {
			value, err := work(ctx, key)
			return &value, err
		})
		// The work is done, so no error handling of the job may undo it.
		if failed, ok := errors.AsType[*StepError](err); ok && failed.Code == unstorableCode {
			return run.refuse("%v", failed)
		}
		if err != nil {
			return err
		}
		if err := recovering(func() error { return decode([]byte(text), &result) }); err != nil {
			return run.Fail(fmt.Errorf("the stored result of step %s does not fit %T: %w", name, result, err))
		}
		return nil
	})
	if err != nil {
		return zero, err
	}
	return result, nil
}

// MarkStepDone says that the work of the step with this context is complete: nil is then a success, also after its
// Timeout or a stop of the attempt.
func MarkStepDone(ctx context.Context) {
	if scope, _ := ctx.Value(scopeKey{}).(durableScope); scope.isMarkedDone != nil {
		scope.isMarkedDone.Store(true)
	}
}

// Undoes marks a step of RunStep that takes back earlier work, as a refund does. Once it has run, code that goes on
// without it fails the run.
func Undoes() Option { return Option{undoes: true} }

func isUndoes(option Option) bool { return option.undoes }

// SleepFor suspends a durable run, which holds no worker meanwhile. It returns nil once the sleep is over.
func SleepFor(ctx context.Context, name string, length time.Duration) error {
	_, err := durableWait(ctx, name, &ltspb.StepWait{Duration: new(milliseconds(max(length, 0)))})
	return err
}

// SleepUntil is SleepFor with a time.
func SleepUntil(ctx context.Context, name string, until time.Time) error {
	_, err := durableWait(ctx, name, &ltspb.StepWait{Until: until.UnixMilli()})
	return err
}

// WaitFor suspends a durable run until it has one of the signals. A timeout of 0 means none.
func WaitFor(ctx context.Context, name string, timeout time.Duration, signals ...string) (Received, error) {
	return durableWait(ctx, name, &ltspb.StepWait{Signals: signals, Duration: waitTimeout(timeout)})
}

// Receive suspends a durable run until it has a message with one of these names, and takes the oldest.
// A timeout of 0 means none.
func Receive(ctx context.Context, name string, timeout time.Duration, messages ...string) (Received, error) {
	return durableWait(ctx, name, &ltspb.StepWait{Messages: messages, Duration: waitTimeout(timeout)})
}

func waitTimeout(timeout time.Duration) *int64 {
	if timeout == 0 {
		return nil
	}
	return new(milliseconds(max(timeout, 0)))
}

func durableWait(ctx context.Context, name string, wait *ltspb.StepWait) (received Received, err error) {
	err = inDurableRun(ctx, name, func(run *durableRun) error {
		answer, err := run.reach(ctx, &ltspb.StepItem{Name: name, Kind: &ltspb.StepItem_Wait{Wait: wait}})
		isLate, got := answer.GetState() == ltspb.DurableStepState_DURABLE_STEP_STATE_TIMED_OUT, answer.GetReceived()
		received = Received{isLate, got.GetName(), got.GetValue(), got.GetMessageId()}
		return err
	})
	return received, err
}

type scopeKey struct{}

// durableScope is the value of scopeKey in a context. It has the name of the step that was given this context, if any.
type durableScope struct {
	run          *durableRun
	step         string
	isMarkedDone *atomic.Bool
}

// durableRun is one attempt of a durable handler.
type durableRun struct {
	*journal.Journal
	attempt  *Attempt
	defaults []Option
	// done is that of the handler's context.
	done <-chan struct{}

	mutex      sync.Mutex
	batchCalls map[string]int
}

func inDurableRun(ctx context.Context, name string, call func(*durableRun) error) error {
	scope, ok := ctx.Value(scopeKey{}).(durableScope)
	if !ok {
		return DoNotRetry(fmt.Errorf("lts: %s needs the context of a handler of HandleDurable; in a test, use ltstest.Start", name))
	}
	return scope.run.outsideOfSteps(ctx, name, call)
}

func (r *durableRun) outsideOfSteps(ctx context.Context, name string, call func(*durableRun) error) error {
	if scope, _ := ctx.Value(scopeKey{}).(durableScope); scope.run == r && r.IsRunning(scope.step) || isBelowStep() {
		return r.refuse("%s is called inside a step; call steps, waits and RunParts outside of steps", name)
	}
	err := r.Call(ctx, name, func() error { return call(r) })
	// An errgroup would answer the suspension by cancelling the steps that still run.
	if errors.Is(err, ErrSuspended) && ctx.Done() != r.done {
		r.AwaitCalls(ctx)
	}
	return err
}

// refuse fails the run for a mistake in its code. No step that would handle the error runs.
func (r *durableRun) refuse(format string, args ...any) error {
	return r.Fail(DoNotRetry(fmt.Errorf(format, args...)))
}

func (r *durableRun) reach(ctx context.Context, item *ltspb.StepItem) (*ltspb.DurableStep, error) {
	name := item.Name
	answer, err := r.Reach(ctx, item, func() error {
		return DoNotRetry(fmt.Errorf("two steps are named %s; in a loop, add the item to the name", name))
	})
	return answer, cmp.Or(err, errorOfStep(name, answer))
}

func (r *durableRun) begin(ctx context.Context, name string) (*ltspb.DurableStep, error) {
	return r.reach(ctx, &ltspb.StepItem{Name: name, Kind: &ltspb.StepItem_Begin{Begin: true}})
}

// record reports the end of a try, and returns the error of the step if it has failed for good.
func (r *durableRun) record(name string, item *ltspb.StepItem, began time.Time) error {
	item.Name, item.Duration = name, time.Since(began).Milliseconds()
	if failure := item.GetError(); failure != nil && failure.Outcome != ltspb.AttemptOutcome_ATTEMPT_OUTCOME_SLEEPS {
		r.attempt.Logger.Warn("step " + name + ": " + failure.Error.Message)
	}
	answer, err := r.Record(item)
	return cmp.Or(err, errorOfStep(name, answer))
}

type stepWork func(ctx context.Context, key string) (any, error)

// step returns the result as JSON.
func (r *durableRun) step(ctx context.Context, name string, options []Option, work stepWork) (result string, err error) {
	options = slices.Concat(r.defaults, options)
	settings, err := stepSettings(options)
	if err != nil {
		return "", r.refuse("step %s: %w", name, err)
	}
	answer, err := r.begin(ctx, name)
	if err != nil || answer.State != mayRun {
		return answer.GetResult(), err
	}
	err = r.Run(ctx, name, func() error {
		began := time.Now()
		r.attempt.feed.startOver(name)
		item := tryStep(ctx, durableScope{r, name, &atomic.Bool{}}, work, answer.Key, settings)
		if err := r.attempt.feed.flush(context.WithoutCancel(ctx)); err != nil {
			return r.failedCall(ctx, err)
		}
		// A cancel has probably caused the error, as when a sibling in an errgroup has failed. An error at a deadline of the
		// caller counts, or else a replay would run the step again after its compensation.
		if failure := item.GetError(); failure != nil && !failure.HasRun && (ctx.Err() == context.Canceled || r.isStopped()) {
			return r.Interruption(ctx)
		}
		result, item.Undoes = item.GetResult().GetJson(), slices.ContainsFunc(options, isUndoes)
		return r.record(name, item, began)
	})
	return result, err
}

// isStopped reports whether the context of the handler has ended.
func (r *durableRun) isStopped() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

// runParts stores the wait as a step, so that a retry knows which steps have followed failed parts. Each attempt gives
// the parts again, and reads their results from the JobTracker.
func (r *durableRun) runParts(ctx context.Context, batch string, parts iter.Seq[anyPart], options PartsOptions) (ended endedBatch, err error) {
	name := r.nameOfBatchStep(batch)
	err = r.outsideOfSteps(ctx, name, func(*durableRun) error {
		answer, err := r.begin(ctx, name)
		if err != nil {
			return err
		}
		err = r.Run(ctx, name, func() (err error) {
			ended, err = r.runBatch(ctx, name, answer.State == mayRun, batch, parts, options)
			return err
		})
		// A replay may have given further parts.
		if err == nil && ended.failed > 0 && answer.Result == `{"failed":0}` {
			if answer, err = r.begin(ctx, name+" (later)"); err == nil && answer.State == mayRun {
				err = r.record(name+" (later)", batchItem(ended), time.Now())
			}
		}
		return err
	})
	return ended, err
}

func (r *durableRun) runBatch(
	ctx context.Context, name string, isNew bool, batch string, parts iter.Seq[anyPart], options PartsOptions,
) (endedBatch, error) {
	began := time.Now()
	ended, err := r.attempt.runBatch(ctx, batch, parts, options)
	if _, isInvalid := errors.AsType[invalidBatchError](err); isInvalid {
		if !isNew {
			return ended, r.Fail(err)
		}
		return ended, r.record(name, failureItem(err, "INVALID_ARGUMENT", &ltspb.StepFailure{}), began)
	}
	if err != nil {
		return ended, r.failedCall(ctx, err)
	}
	if ended.durable = r; isNew {
		err = r.record(name, batchItem(ended), began)
	}
	return ended, err
}

// failedCall halts the attempt after a failed call about parts or the feed, which says nothing about the work.
func (r *durableRun) failedCall(ctx context.Context, err error) error {
	if interruption := r.Interruption(ctx); interruption != nil {
		return interruption
	}
	return r.Fail(err)
}

func (r *durableRun) nameOfBatchStep(batch string) string {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.batchCalls[batch]++
	name := batch
	// Without quotes, the batch "mails (2)" would pass for the second call of "mails".
	if strings.ContainsAny(batch, `"(`) {
		name = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(batch) + `"`
	}
	if count := r.batchCalls[batch]; count > 1 {
		name += fmt.Sprintf(" (%d)", count)
	}
	return "runParts #" + name
}

// batchItem returns the report of the step that has waited for a batch.
func batchItem(ended endedBatch) *ltspb.StepItem {
	item := resultItem(map[string]int{"failed": ended.failed})
	if ended.parts.failures.IsUnread(ended.batch) {
		item.UnreadBatch = ended.batch
	}
	return item
}

// end returns the error that middleware sees. A suspension is none.
func (r *durableRun) end(ctx context.Context, err error) error {
	if unfinished := r.Close(); unfinished != "" && err == nil && r.Halt() == nil {
		_ = r.refuse("the handler returned before the end of step %s; wait for its goroutine", unfinished)
	}
	if err == nil || ctx.Err() == nil && !isSleep(err) {
		failed, _ := errors.AsType[*StepError](err)
		r.ReportEnd(err != nil, cmp.Or(failed, &StepError{}).Step)
	}
	switch halt := r.Halt(); {
	case halt == nil:
		return err
	case halt.Ending.GetOutcome() == ltspb.AttemptOutcome_ATTEMPT_OUTCOME_FAILED:
		return DoNotRetry(errors.New(halt.Ending.Message))
	default:
		return halt.Err
	}
}

// stepSettings returns the fields that the options set.
func stepSettings(options []Option) (*ltspb.Job, error) {
	job := applyOptions(&ltspb.Job{}, options)
	settings := &ltspb.Job{MaxRetryTimes: job.MaxRetryTimes, RetryPolicy: job.RetryPolicy, ExecutionTimeout: job.ExecutionTimeout}
	if !proto.Equal(job, settings) {
		return nil, errors.New("lts: a durable step can only have the options Retries, RetryDelay, Backoff, Jitter, Timeout and Undoes")
	}
	return settings, nil
}

// tryStep calls the work once, and returns its report.
func tryStep(ctx context.Context, scope durableScope, work stepWork, key string, settings *ltspb.Job) *ltspb.StepItem {
	ctx = context.WithValue(ctx, scopeKey{}, scope)
	timeout := time.Duration(settings.GetExecutionTimeout()) * time.Millisecond
	if timeout > 0 {
		var release context.CancelFunc
		ctx, release = context.WithTimeoutCause(ctx, timeout, errStepTimeout)
		defer release()
		defer scope.run.attempt.journalCalls.limitStep(scope.step, timeout).Stop()
	}
	var value any
	err := recovering(func() (err error) {
		value, err = work(ctx, key)
		return err
	})
	if err == nil && (context.Cause(ctx) == errStepTimeout || scope.run.isStopped()) && !scope.isMarkedDone.Load() {
		err = errStepNotMarkedDone
	}
	if err == nil {
		return resultItem(value)
	}
	failure := &ltspb.StepFailure{RetryPolicy: settings.RetryPolicy, MaxRetryTimes: settings.MaxRetryTimes}
	if context.Cause(ctx) == errStepTimeout {
		return failureItem(fmt.Errorf("timed out after %v, the Timeout of the step: %w", timeout, err), "STEP_TIMEOUT", failure)
	}
	var coded interface{ Code() string }
	if errors.As(err, &coded) {
		return failureItem(err, coded.Code(), failure)
	}
	return failureItem(err, "", failure)
}

// isBelowStep reports whether the work of a step has made this call. That work may use the context of the handler.
func isBelowStep() bool {
	var callers [64]uintptr
	tryStepEntry := reflect.ValueOf(tryStep).Pointer()
	return slices.ContainsFunc(callers[:runtime.Callers(2, callers[:])], func(caller uintptr) bool {
		function := runtime.FuncForPC(caller - 1)
		return function != nil && function.Entry() == tryStepEntry
	})
}

func resultItem(value any) *ltspb.StepItem {
	var data []byte
	err := recovering(func() (err error) {
		data, err = encodeWhole(value)
		return err
	})
	if err != nil {
		err = fmt.Errorf("the step has run, but its result cannot be stored: %w", err)
		return failureItem(err, unstorableCode, &ltspb.StepFailure{HasRun: true})
	}
	result := &ltspb.StepResult{Json: mended(string(data))}
	if len(result.Json) > maxResultBytes {
		result = &ltspb.StepResult{OversizedBytes: int64(len(result.Json))}
	}
	return &ltspb.StepItem{Kind: &ltspb.StepItem_Result{Result: result}}
}

func failureItem(err error, code string, report *ltspb.StepFailure) *ltspb.StepItem {
	end := failure(err, nil)
	report.Outcome, report.Delay = end.Outcome, end.Delay
	message, stack, _ := strings.Cut(end.Message, "\ngoroutine ")
	report.Error = &ltspb.DurableStepError{
		Message: sendable(message, maxStepErrorBytes), Code: sendable(code, maxStepErrorBytes),
		Stack: sendable(stack, maxStepErrorBytes),
	}
	return &ltspb.StepItem{Kind: &ltspb.StepItem_Error{Error: report}}
}

func errorOfStep(name string, answer *ltspb.DurableStep) error {
	if answer.GetState() != ltspb.DurableStepState_DURABLE_STEP_STATE_FAILED {
		return nil
	}
	return DoNotRetry(&StepError{name, answer.Error.GetCode(), answer.Error.GetMessage()})
}
