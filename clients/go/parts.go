package lts

import (
	"context"
	"errors"
	"fmt"

	"light-task-scheduler/lts/internal/journal"
	"light-task-scheduler/lts/ltspb"
)

const maxParallelParts = 1_000

// Part is a part for Attempt.RunPart or Attempt.RunParts.
type Part struct {
	name string
	job  *ltspb.Job
	err  error
}

// Part returns a part that has the group, key and retries of this type. Its name is unique within its run, and must be
// the same in each attempt: build it from your own ids.
func (t JobType[T]) Part(name string, payload T, options ...Option) Part {
	job, err := t.childJob(&payload, options)
	return Part{name, job, err}
}

// PartsOptions are the settings of one batch.
type PartsOptions struct {
	// MaxParallel limits the parts that have begun and not ended, up to 1,000. It holds across attempts.
	// The default is no limit, or 1,000 if a part runs in another group.
	MaxParallel int
}

// EndedParts is a batch whose parts have all ended. Failed parts fail the run, unless its handler calls Failed or Results.
type EndedParts struct {
	failed       int
	parts        *attemptParts
	batch, token string
	// durable is nil outside of durable handlers.
	durable *durableRun
}

// PartResult is the end of one part.
type PartResult struct {
	Name, RunID string
	Succeeded   bool
	// Message is the result or the error, as text.
	Message string
	// Truncated is true if Message is only the beginning of an error, or of the output of a script or call.
	Truncated bool
}

// Decode reads the result into a *string as text, or into any other pointer as JSON. It returns an error for a part
// that has failed, or whose result was truncated.
func (p PartResult) Decode(into any) error {
	return decodeResult("part "+p.Name, p.Succeeded, p.Message, into)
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
// that part. The result may be nil, a *string for the text, or any other pointer for its JSON.
func (a *Attempt) RunPart(ctx context.Context, part Part, result any) error {
	ended, err := a.RunParts(ctx, part.name, []Part{part}, PartsOptions{})
	if err != nil {
		return err
	}
	ends, err := ended.Results(ctx)
	switch {
	case err != nil:
		return err
	case len(ends) != 1:
		return DoNotRetry(fmt.Errorf("lts: part %s has the name of a batch; give it another name", part.name))
	case !ends[0].Succeeded:
		return DoNotRetry(&PartError{part.name, ends[0].RunID, ends[0].Message})
	case result == nil:
		return nil
	}
	return ends[0].Decode(result)
}

// RunParts runs a batch of parts, and waits for them without using a slot. A later attempt or a rerun that gives a name
// again finds the first part, so only open work runs. The outcome covers every part that was ever given to this batch.
// Failed parts fail the run, unless the handler calls Failed or Results. Return an error of RunParts from the handler.
func (a *Attempt) RunParts(ctx context.Context, batch string, parts []Part, options PartsOptions) (EndedParts, error) {
	if run := a.durable.Load(); run != nil {
		return run.runParts(ctx, batch, parts, options)
	}
	if err := a.checkBatch(batch, parts, options); err != nil {
		return EndedParts{}, DoNotRetry(err)
	}
	return a.parts.runBatch(ctx, batch, parts, options.MaxParallel)
}

// checkBatch checks all parts before the first is sent, so that an invalid one starts no work.
func (a *Attempt) checkBatch(batch string, parts []Part, options PartsOptions) error {
	if a.parts == nil {
		return errors.New("lts: RunParts needs a scheduler; in a test, use ltstest.Start")
	}
	if isPlainPart(a.Fields) {
		return errors.New("lts: a shard or a part without a job type cannot wait for parts")
	}
	if options.MaxParallel < 0 || options.MaxParallel > maxParallelParts {
		return require(false, "MaxParallel", options.MaxParallel, "1 to 1000")
	}
	if err := checkName("the name of a batch", batch); err != nil {
		return err
	}
	for _, part := range parts {
		if err := checkName("the name of a part", part.name); err != nil {
			return err
		}
		if part.err != nil {
			return fmt.Errorf("lts: part %s: %w", part.name, part.err)
		}
	}
	return nil
}

// isPlainPart reports whether the parts of a job would belong to the run around it.
func isPlainPart(job *ltspb.Job) bool { return job.Parent != nil && !job.Parent.Step }

func checkName(subject, name string) error {
	return require(journal.IsValidName(name), subject, name, "1 to 1,000 bytes of UTF-8 without control characters")
}

// Failed counts the parts that did not succeed.
func (e EndedParts) Failed() int {
	e.markRead()
	return e.failed
}

func (e EndedParts) markRead() {
	if e.failed > 0 {
		e.parts.failures.Read(e.batch, e.failed)
	}
}

// Results reads the ends of all parts, in the order in which their names were first stored. Call it in the handler.
func (e EndedParts) Results(ctx context.Context) ([]PartResult, error) {
	e.markRead()
	var results []PartResult
	for token := e.token; token != ""; {
		page, err := e.parts.read(ctx, &ltspb.ReadBatchRequest{Batch: e.batch, PageToken: token})
		if err != nil && e.durable != nil {
			err = e.durable.failedCall(ctx, err)
		}
		if err != nil {
			return nil, err
		}
		for _, part := range page.Results {
			results = append(results, PartResult{part.Name, part.InstanceId, part.Succeeded, part.Result, part.Truncated})
		}
		token = page.NextPageToken
	}
	return results, nil
}
