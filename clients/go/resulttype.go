package lts

import "context"

// NoResult is the result of a part whose type has none.
type NoResult struct{}

// ResultJobType is a JobType whose jobs have a result of the type R. It has all methods of a JobType.
type ResultJobType[T, R any] struct{ JobType[T] }

// Returns gives the type a result. A string is stored as it is, and any other value as JSON. A run fails without a retry if
// its result has more than 1 MiB, no JSON form, or a value in an unexported field.
func (t JobType[T]) Returns[R any]() ResultJobType[T, R] { return ResultJobType[T, R]{t} }

// Limit is JobType.Limit.
func (t ResultJobType[T, R]) Limit(limits TypeLimits) ResultJobType[T, R] {
	return t.JobType.Limit(limits).Returns[R]()
}

// Submit is JobType.Submit, with a run for Client.Result.
func (t ResultJobType[T, R]) Submit(ctx context.Context, c *Client, payload T, options ...Option) (ResultRun[R], error) {
	return returning[R](t.JobType.Submit(ctx, c, payload, options...))
}

// SubmitTx is JobType.SubmitTx, with a run for Client.Result.
func (t ResultJobType[T, R]) SubmitTx(ctx context.Context, tx Tx, payload T, options ...Option) (ResultRun[R], error) {
	return returning[R](t.JobType.SubmitTx(ctx, tx, payload, options...))
}

// SendOrStart is JobType.SendOrStart, with a run for Client.Result.
func (t ResultJobType[T, R]) SendOrStart(
	ctx context.Context, c *Client, payload T, message Message, options ...Option,
) (ResultRun[R], error) {
	return returning[R](t.JobType.SendOrStart(ctx, c, payload, message, options...))
}

// Run is JobType.Run, with a run for Client.Result.
func (t ResultJobType[T, R]) Run(id string) ResultRun[R] { return t.JobType.Run(id).Returns[R]() }

// Find is JobType.Find, with a run for Client.Result.
func (t ResultJobType[T, R]) Find(ctx context.Context, c *Client, taskID string) (ResultRun[R], error) {
	return returning[R](t.JobType.Find(ctx, c, taskID))
}

// Part is JobType.Part, with a part that has a result.
func (t ResultJobType[T, R]) Part(name string, payload T, options ...Option) Part[R] {
	return Part[R](t.JobType.Part(name, payload, options...))
}

// Handle is JobType.Handle for a handler that returns the result.
func (t ResultJobType[T, R]) Handle(w *Worker, handler func(context.Context, *Job[T]) (R, error)) {
	t.JobType.Handle(w, keepingResult(handler))
}

// HandleDurable is JobType.HandleDurable for a handler that returns the result.
func (t ResultJobType[T, R]) HandleDurable(w *Worker, handler func(context.Context, *Job[T]) (R, error), stepDefaults ...Option) {
	t.JobType.HandleDurable(w, keepingResult(handler), stepDefaults...)
}

func keepingResult[T, R any](handler func(context.Context, *Job[T]) (R, error)) func(context.Context, *Job[T]) error {
	return func(ctx context.Context, job *Job[T]) error {
		result, err := handler(ctx, job)
		if err == nil {
			job.setResult(result)
		}
		return err
	}
}

func returning[R any](run Run, err error) (ResultRun[R], error) { return run.Returns[R](), err }
