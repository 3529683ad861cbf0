package typed

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"light-task-scheduler/lts"
)

var Order = lts.Define[string]("shop", "order")

type declined struct{}

func (declined) Error() string { return "declined" }
func (declined) Code() string  { return "CARD" }

// effectStep runs a step whose effect is its name.
func (s *shop) effectStep(ctx context.Context, name string, options ...lts.Option) error {
	_, err := lts.RunStep(ctx, name, func(context.Context, string) (any, error) { s.note(name); return nil, nil }, options...)
	return err
}

func stepOf[T any](ctx context.Context, name string, result T) (T, error) {
	return lts.RunStep(ctx, name, func(context.Context, string) (T, error) { return result, nil })
}

func TestDurableResultsAndSleeps(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	type receipt struct {
		ID     uint64
		Raw    []byte
		Any    any
		hidden int `json:"-"`
	}
	s.worker.Use(func(next lts.Handler) lts.Handler {
		return func(ctx context.Context, attempt *lts.Attempt) error {
			err := next(ctx, attempt)
			if err != nil {
				s.note("middleware has seen " + err.Error())
			}
			return err
		}
	})
	Order.HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) error {
		charged := must(stepOf(ctx, "charge", receipt{math.MaxUint64, []byte{0, 255}, int64(math.MaxInt64), 7}))
		s.note(fmt.Sprint(s.elapsed(), charged, must(stepOf(ctx, "bytes", []byte{1}))))
		if err := lts.SleepFor(ctx, "delivery", 7*day); err != nil {
			equal(t, errors.Is(err, lts.ErrSuspended), true)
			// The handler takes the sleep for a failure, and even returns a success.
			_ = s.effectStep(ctx, "refund")
			return nil
		}
		return lts.SleepUntil(ctx, "review", newYear.Add(9*day))
	})
	s.StartWorker(s.worker)
	run := must(Order.Submit(t.Context(), s.client, ""))
	s.Advance(9 * day)
	check(s.client.Wait(t.Context(), run))
	const results = "{18446744073709551615 [0 255] 9223372036854775807 0} [1]"
	equal(t, s.effects(), list("0s"+results, "168h0m0s"+results, "216h0m0s"+results))
}

func TestDurableTries(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	failures := []error{errors.New("down"), nil, lts.Sleep(day), lts.RetryAfter(5*time.Hour, nil), declined{}}
	Order.Returns[any]().HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) (any, error) {
		_, err := lts.RunStep(ctx, "charge", func(context.Context, string) (int, error) {
			s.note(s.elapsed())
			failure := failures[0]
			if failures = failures[1:]; failure == nil {
				panic("crash")
			}
			return 0, fmt.Errorf("bank: %w", failure)
		}, lts.Retries(3))
		failed, _ := errors.AsType[*lts.StepError](err)
		return failed, nil
	}, lts.Retries(1), lts.Backoff(time.Hour, day))
	s.StartWorker(s.worker)
	run := must(Order.Submit(t.Context(), s.client, ""))
	s.Advance(2 * day)
	equal(t, resultOf[lts.StepError](t, s, run), lts.StepError{Step: "charge", Code: "CARD", Message: "bank: declined"})
	equal(t, s.effects(), list("0s", "1h0m0s", "3h0m0s", "27h0m0s", "32h0m0s"))
}

func TestDurableBadDataAndMistakes(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	errorOf := func(_ any, err error) error { return err }
	type call = func(context.Context, *lts.Job[string]) error
	caught := map[string]call{
		"the name of a step": func(ctx context.Context, _ *lts.Job[string]) error { return s.effectStep(ctx, "👍"[:2]) },
		"the name of a part": func(ctx context.Context, job *lts.Job[string]) error {
			return errorOf(job.RunParts(ctx, "mails", partsOf(Note.Part("a", "a"), Note.Part("", "")), lts.PartsOptions{}))
		},
	}
	final := map[string]call{
		"cannot be stored": func(ctx context.Context, _ *lts.Job[string]) error { return errorOf(stepOf(ctx, "nan", math.NaN())) },
		"cannot save":      func(_ context.Context, job *lts.Job[string]) error { return job.Save(1) },
		"can only have":    func(ctx context.Context, _ *lts.Job[string]) error { return s.effectStep(ctx, "a", lts.Priority(1)) },
		"inside a step": func(ctx context.Context, _ *lts.Job[string]) error {
			return errorOf(lts.RunStep(ctx, "outer", func(context.Context, string) (int, error) { return 0, lts.SleepFor(ctx, "nap", day) }))
		},
		"does not fit": func(ctx context.Context, _ *lts.Job[string]) error {
			return errorOf(stepOf[error](ctx, "odd", declined{}))
		},
	}
	Order.HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) error {
		mistake := caught[job.Payload]
		if mistake == nil {
			mistake = final[job.Payload]
		}
		err := mistake(ctx, job)
		return errors.Join(s.effectStep(ctx, "refund"), lts.SleepFor(ctx, "rest", time.Hour), err)
	})
	plain := lts.Define[string]("shop", "plain")
	plain.Handle(s.worker, func(ctx context.Context, _ *lts.Job[string]) error { return s.effectStep(ctx, "charge") })
	s.StartWorker(s.worker)
	failsWith := func(jobs lts.JobType[string], text string, effects ...string) {
		run := must(jobs.Submit(t.Context(), s.client, text))
		s.Advance(time.Hour)
		if err := s.client.Wait(t.Context(), run); !strings.Contains(fmt.Sprint(err), text) {
			t.Errorf("%v lacks %q", err, text)
		}
		equal(t, s.effects(), effects)
	}
	for text := range caught {
		failsWith(Order, text, "refund")
	}
	for text := range final {
		failsWith(Order, text)
	}
	failsWith(plain, "HandleDurable")
}

func TestDurableSiblings(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	Order.Returns[any]().HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) (any, error) {
		siblings, cancel := context.WithCancel(ctx)
		defer cancel()
		var group sync.WaitGroup
		hasBegun := make(chan bool, 1)
		group.Go(func() {
			_, _ = lts.RunStep(siblings, "pack", func(ctx context.Context, _ string) (int, error) {
				s.note("pack")
				hasBegun <- true
				<-ctx.Done()
				return 0, ctx.Err()
			})
		})
		_, err := lts.RunStep(siblings, "ship", func(context.Context, string) (int, error) {
			<-hasBegun
			return 0, declined{}
		}, lts.Retries(0))
		cancel()
		group.Wait()
		return fmt.Sprint(job.Number, " ", err), errors.Join(s.effectStep(ctx, "refund"), lts.SleepFor(ctx, "rest", time.Hour))
	})
	s.StartWorker(s.worker)
	run := must(Order.Submit(t.Context(), s.client, ""))
	s.Advance(time.Hour)
	equal(t, resultOf[string](t, s, run), "2 step ship failed: declined")
	equal(t, s.effects(), list("pack", "refund"))
}

func TestDurableDeadlineOfCaller(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	Order.Returns[any]().HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) (any, error) {
		limited, release := context.WithTimeout(ctx, time.Second)
		defer release()
		_, err := lts.RunStep(limited, "ship", func(ctx context.Context, _ string) (int, error) {
			<-ctx.Done()
			return 0, ctx.Err()
		}, lts.Retries(0))
		return fmt.Sprint(err), lts.SleepFor(ctx, "rest", time.Hour)
	})
	s.StartWorker(s.worker)
	run := must(Order.Submit(t.Context(), s.client, ""))
	s.Advance(time.Hour)
	equal(t, resultOf[string](t, s, run), "step ship failed: context deadline exceeded")
}

func TestDurableStepsAfterTimeout(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	worker := lts.NewWorker(s.client, "shop", lts.WorkerOptions{StopWait: time.Second})
	bank, hasReturned := make(chan bool), make(chan bool, 3)
	Order.HandleDurable(worker, func(ctx context.Context, job *lts.Job[string]) error {
		defer func() { hasReturned <- true }()
		_, err := lts.RunStep(ctx, "charge", func(ctx context.Context, _ string) (int, error) {
			switch <-ctx.Done(); job.Payload {
			case "done":
				lts.MarkStepDone(ctx)
			case "hangs":
				<-bank
			}
			return 0, nil
		}, lts.Retries(0), lts.Timeout(time.Millisecond))
		if err != nil {
			return s.effectStep(ctx, "refund "+job.Payload)
		}
		return nil
	})
	s.StartWorker(worker)
	for _, how := range list("done", "halfway") {
		equal(t, s.client.Wait(t.Context(), must(Order.Submit(t.Context(), s.client, how))), nil)
	}
	err := s.client.Wait(t.Context(), must(Order.Submit(t.Context(), s.client, "hangs", lts.Retries(1))))
	equal(t, strings.Contains(fmt.Sprint(err), "FAILED: step charge still runs 1s after its timeout"), true)
	close(bank)
	for range 3 {
		<-hasReturned
	}
	equal(t, s.effects(), list("refund halfway"))
}

func TestDurableErrorBesideSleep(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	Order.Returns[any]().HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) (any, error) {
		if job.Number > 1 {
			return fmt.Sprint(s.elapsed(), " ", s.effectStep(ctx, "pay")), nil
		}
		var group sync.WaitGroup
		hasBegun, hasHalted := make(chan bool), make(chan bool)
		group.Go(func() {
			_, _ = lts.RunStep(ctx, "pay", func(context.Context, string) (int, error) {
				close(hasBegun)
				<-hasHalted
				return 0, lts.RetryAfter(time.Hour, declined{})
			})
		})
		<-hasBegun
		err := lts.SleepFor(ctx, "rest", day)
		close(hasHalted)
		group.Wait()
		return nil, err
	})
	s.StartWorker(s.worker)
	run := must(Order.Submit(t.Context(), s.client, ""))
	s.Advance(day)
	equal(t, resultOf[string](t, s, run), "1h0m0s <nil>")
}

func TestDurableExpiredContext(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	Order.HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) error {
		// Only the first attempt is too late.
		limited, release := context.WithTimeout(ctx, time.Duration(job.Number-1)*day)
		defer release()
		if err := s.effectStep(limited, "ship"); err != nil {
			if failed, ok := errors.AsType[*lts.StepError](err); ok {
				s.note(failed.Code)
			}
			if job.Payload == "fail" {
				return err
			}
			check(s.effectStep(ctx, "refund"))
		}
		return lts.SleepFor(ctx, "rest", time.Hour)
	})
	s.StartWorker(s.worker)
	for payload, effects := range map[string][]string{"refund": {"refund", "STEP_CANCELLED"}, "fail": {"ship"}} {
		run := must(Order.Submit(t.Context(), s.client, payload, lts.Retries(1)))
		s.Advance(day)
		check(s.client.Wait(t.Context(), run))
		equal(t, s.effects(), effects)
	}
}

func TestDurableParts(t *testing.T) {
	t.Parallel()
	s := newShop(t, 2)
	mail := lts.Define[string]("shop", "mail")
	mail.HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) error {
		if err := s.effectStep(ctx, job.Payload); err != nil || job.Payload == "ada" || s.Now().After(newYear) {
			return err
		}
		return errors.New("down")
	})
	Order.HandleDurable(s.worker, func(ctx context.Context, job *lts.Job[string]) error {
		check(s.effectStep(ctx, "list"))
		parts := []lts.Part[lts.NoResult]{mail.Part("ada", "ada"), mail.Part("bob", "bob")}
		if must(job.RunParts(ctx, "mails", slices.Values(parts), lts.PartsOptions{})).Failed() > 0 {
			return errors.New("a mail has failed")
		}
		return s.effectStep(ctx, "report")
	})
	s.StartWorker(s.worker)
	run := must(Order.Submit(t.Context(), s.client, "", lts.TaskID("spring")))
	equal(t, strings.Contains(fmt.Sprint(s.client.Wait(t.Context(), run)), "a mail has failed"), true)
	s.Advance(time.Hour)
	check(exec.Command(os.Getenv("LTS_BIN"), "job", "retry", run.ID, "--only-failed", "--target", s.Address).Run())
	check(s.client.Wait(t.Context(), must(Order.Find(t.Context(), s.client, "spring"))))
	equal(t, s.sortedEffects(), list("ada", "bob", "list", "report"))
}
