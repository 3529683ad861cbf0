package lts

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"light-task-scheduler/lts/internal/journal"
	"light-task-scheduler/lts/internal/ltspb"
)

const maxParallelParts = 1_000

// Part is a part for Attempt.RunPart or Attempt.RunParts, whose result has the type R.
type Part[R any] struct {
	name string
	job  *ltspb.Job
	err  error
}

// anyPart is a part whose result does not matter.
type anyPart = Part[NoResult]

// Part returns a part that has the group, key and retries of this type. Its name is unique within its run, and must be
// the same in each attempt: build it from your own ids.
func (t JobType[T]) Part(name string, payload T, options ...Option) Part[NoResult] {
	job, err := t.childJob(&payload, options)
	return anyPart{name, job, err}
}

// PartsOptions are the settings of one batch.
type PartsOptions struct {
	// MaxParallel limits the parts that have begun and not ended, up to 1,000. It holds across attempts.
	// The default is no limit, or 1,000 if a part runs in another group.
	MaxParallel int
}

// EndedParts is a batch whose parts have all ended. Failed parts fail the run, unless its handler calls Failed or Results.
type EndedParts[R any] struct{ endedBatch }

type endedBatch struct {
	failed       int
	parts        *attemptParts
	batch, token string
	// durable is nil outside of durable handlers.
	durable *durableRun
}

// PartResult is the end of one part.
type PartResult[R any] struct {
	Name, RunID string
	Succeeded   bool
	// Message is the result or the error, as text.
	Message string
	// Truncated is true if Message is only the beginning of an error, or of the output of a script or call.
	Truncated bool
}

// Decode returns the result, or an error for a part that has failed or whose result was truncated.
func (p PartResult[R]) Decode() (R, error) {
	return decodeResult[R]("part "+p.Name, p.Succeeded, p.Message)
}

// PartError is what errors.As finds in the error of RunPart for a part that has not succeeded. Returned from the
// handler, that error fails the run without a retry.
type PartError struct {
	Part, RunID string
	// Message is the error of the part.
	Message string
}

func (e *PartError) Error() string { return "part " + e.Part + " failed: " + e.Message }

// RunPart runs one other job, and waits for it without using a slot. It is RunParts with one part, under the name of
// that part.
func (a *Attempt) RunPart[R any](ctx context.Context, part Part[R]) (result R, err error) {
	ended, err := a.RunParts(ctx, part.name, slices.Values([]Part[R]{part}), PartsOptions{})
	if err != nil {
		return result, err
	}
	var ends []PartResult[R]
	for end, err := range ended.Results(ctx) {
		if err != nil {
			return result, err
		}
		ends = append(ends, end)
	}
	if len(ends) != 1 {
		return result, DoNotRetry(fmt.Errorf("lts: part %s has the name of a batch; give it another name", part.name))
	}
	if !ends[0].Succeeded {
		return result, DoNotRetry(&PartError{part.name, ends[0].RunID, ends[0].Message})
	}
	return ends[0].Decode()
}

// RunParts runs a batch of parts, and waits for them without using a slot. A later attempt or a rerun that gives a name
// again finds the first part, so only open work runs. The outcome covers every part that was ever given to this batch.
// Failed parts fail the run, unless the handler calls Failed or Results. Return an error of RunParts from the handler.
// It reads the parts as it needs them, and may wait in between, so their iterator must hold no connection. For a slice, pass slices.Values(parts).
func (a *Attempt) RunParts[R any](ctx context.Context, batch string, parts iter.Seq[Part[R]], options PartsOptions) (EndedParts[R], error) {
	run := a.runBatch
	if durable := a.durable.Load(); durable != nil {
		run = durable.runParts
	}
	untyped := func(yield func(anyPart) bool) { parts(func(part Part[R]) bool { return yield(anyPart(part)) }) }
	ended, err := run(ctx, batch, untyped, options)
	return EndedParts[R]{ended}, err
}

// invalidBatchError is a mistake in the arguments of RunParts.
type invalidBatchError struct{ error }

func (e invalidBatchError) Unwrap() error { return e.error }

func invalidBatch(err error) error { return DoNotRetry(invalidBatchError{err}) }

func (a *Attempt) runBatch(ctx context.Context, batch string, parts iter.Seq[anyPart], options PartsOptions) (endedBatch, error) {
	if err := a.checkBatch(batch, options); err != nil {
		return endedBatch{}, invalidBatch(err)
	}
	return a.parts.runBatch(ctx, batch, parts, options.MaxParallel)
}

func (a *Attempt) checkBatch(batch string, options PartsOptions) error {
	if a.parts == nil {
		return errors.New("lts: RunParts needs a scheduler; in a test, use ltstest.Start")
	}
	if isPlainPart(a.job) {
		return errors.New("lts: a shard or a part without a job type cannot wait for parts")
	}
	if options.MaxParallel < 0 || options.MaxParallel > maxParallelParts {
		return require(false, "MaxParallel", options.MaxParallel, "1 to 1000")
	}
	return checkName("the name of a batch", batch)
}

func checkPart(part anyPart) error {
	if part.err != nil {
		return fmt.Errorf("lts: part %s: %w", part.name, part.err)
	}
	return checkName("the name of a part", part.name)
}

// isPlainPart reports whether the parts of a job would belong to the run around it.
func isPlainPart(job *ltspb.Job) bool { return job.Parent != nil && !job.Parent.Step }

func checkName(subject, name string) error {
	return require(journal.IsValidName(name), subject, name, "1 to 1,000 bytes of UTF-8 without control characters")
}

// Failed counts the parts that did not succeed.
func (e EndedParts[R]) Failed() int {
	e.markRead()
	return e.failed
}

func (e endedBatch) markRead() {
	if e.failed > 0 {
		e.parts.failures.Read(e.batch, e.failed)
	}
}

// Results yields the ends of all parts page by page, in the order in which their names were first stored. Read it in the
// handler. An error ends it.
func (e EndedParts[R]) Results(ctx context.Context) iter.Seq2[PartResult[R], error] {
	return func(yield func(PartResult[R], error) bool) {
		e.markRead()
		for token := e.token; token != ""; {
			page, err := e.parts.read(ctx, &ltspb.ReadBatchRequest{Batch: e.batch, PageToken: token})
			if err != nil && e.durable != nil {
				err = e.durable.failedCall(ctx, err)
			}
			if err != nil {
				yield(PartResult[R]{}, err)
				return
			}
			for _, part := range page.Results {
				if !yield(PartResult[R]{part.Name, part.InstanceId, part.Succeeded, part.Result, part.Truncated}, nil) {
					return
				}
			}
			token = page.NextPageToken
		}
	}
}
