package typed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"light-task-scheduler/lts"
)

func TestSteps(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	urls := list("123", "https://example.com/feed?id=7&x=1", "订单")
	find, total := lts.Define[int]("shop", "find"), lts.Define[[]int]("shop", "total")
	fetch := lts.Define[string]("shop", "fetch", lts.Retries(1), lts.RetryDelay(time.Hour), lts.ResultTo("nobody"), lts.TaskID("ignored"))
	join := lts.Define[struct{}]("shop", "join")
	find.Returns[any]().Handle(s.worker, func(_ context.Context, job *lts.Job[int]) (any, error) {
		return map[string][]string{"urls": urls[:job.Payload]}, nil
	})
	fetch.Returns[any]().Handle(s.worker, func(_ context.Context, job *lts.Job[string]) (any, error) {
		if job.RetriesUsed == 0 {
			return nil, errors.New("down")
		}
		s.note(job.Payload)
		return len(job.Payload), nil
	})
	total.Returns[any]().Handle(s.worker, func(_ context.Context, job *lts.Job[[]int]) (any, error) {
		return fmt.Sprint("sizes ", job.Payload), nil
	})
	join.Handle(s.worker, func(_ context.Context, job *lts.Job[struct{}]) error {
		sizes, err := job.DecodeInput[[]int]("sizes")
		if err != nil {
			return err
		}
		return fmt.Errorf("joined %v", sizes)
	})
	s.StartWorker(s.worker)
	found := find.Step("found", 3)
	sizes := fetch.StepForEach("sizes", found).Path("urls").MaxParallel(3)
	summed := total.StepWithInput("total", sizes)
	noted := Note.StepWithInput("noted", summed)
	joined := join.Step("joined", struct{}{}).After(sizes, noted)
	flow := lts.DefineWorkflow("shop", "crawl", found, sizes, summed, noted, joined, Note.StepWithInput("handler", joined).AfterFailure(joined))
	check(s.client.PutSchedule(ctx, flow.Schedule("crawl", lts.Cron("0 3 * * *", ""))))
	s.Advance(4 * time.Hour)
	equal(t, s.sortedEffects(), list(urls[0], urls[1], "joined [3 33 6]", "sizes [3 33 6]", urls[2]))

	for text, step := range map[string]lts.Step{"whole run": Note.Step("a", "", lts.Delay(day)), "needs StepForEach": found.MaxParallel(1)} {
		_, err := lts.DefineWorkflow("shop", "wrong", step).Submit(ctx, s.client)
		equal(t, strings.Contains(fmt.Sprint(err), text), true)
	}
	plain := must(lts.Define[[]byte]("shop", "note").Submit(ctx, s.client, []byte("no JSON, and no step")))
	s.Advance(time.Hour)
	equal(t, must(s.client.Status(ctx, plain)).State, lts.Failed)
}

// fanOut registers a job that runs these parts, and returns their results or errors.
func fanOut(s *shop, name string, maxParallel int, parts ...lts.Part[lts.NoResult]) lts.JobType[struct{}] {
	fan := lts.Define[struct{}]("shop", name)
	fan.Returns[any]().Handle(s.worker, func(ctx context.Context, job *lts.Job[struct{}]) (any, error) {
		ended, err := job.RunParts(ctx, "all", slices.Values(parts), lts.PartsOptions{MaxParallel: maxParallel})
		if err != nil {
			return nil, err
		}
		texts := list(fmt.Sprint(ended.Failed(), " failed"))
		for part, err := range ended.Results(ctx) {
			check(err)
			texts = append(texts, part.Message)
		}
		return texts, err
	})
	return fan
}

func TestUnreadFailedParts(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	charge, bill := lts.Define[string]("shop", "charge"), lts.Define[bool]("shop", "bill")
	charge.Handle(s.worker, func(context.Context, *lts.Job[string]) error { return errors.New("declined") })
	bill.Returns[any]().Handle(s.worker, func(ctx context.Context, job *lts.Job[bool]) (result any, _ error) {
		ended, err := job.RunParts(ctx, "charges", partsOf(charge.Part("bob", "bob")), lts.PartsOptions{})
		if job.Payload {
			result = ended.Failed()
		}
		return result, err
	})
	s.StartWorker(s.worker)
	unread, read := must(bill.Submit(ctx, s.client, false)), must(bill.Submit(ctx, s.client, true))
	s.Advance(time.Minute)
	equal(t, must(s.client.Status(ctx, unread)).State, lts.Failed)
	equal(t, must(s.client.Status(ctx, read)).State, lts.Succeeded)
}

func TestMaxParallelAcrossADeployment(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 1), t.Context()
	slow := lts.Define[int]("shop", "slow", lts.Retries(1), lts.RetryDelay(time.Minute))
	slow.Returns[any]().Handle(s.worker, func(_ context.Context, job *lts.Job[int]) (any, error) {
		if job.RetriesUsed == 0 {
			s.note(fmt.Sprint(job.Payload))
		}
		if job.RetriesUsed == 0 || job.Payload == 1 {
			return nil, errors.New("down")
		}
		return job.Payload, nil
	})
	var parts []lts.Part[lts.NoResult]
	for number := range 5 {
		parts = append(parts, slow.Part(fmt.Sprint(number), number))
	}
	fan := fanOut(s, "fan", 2, parts...)
	// The waiting run must not count, neither for the worker's only slot nor for the group.
	check(s.client.SetGroupLimits(ctx, "shop", lts.GroupLimits{MaxRunning: 1}))
	stop := s.StartWorker(s.worker)
	run := must(fan.Submit(ctx, s.client, struct{}{}))
	s.Settle()
	equal(t, s.sortedEffects(), list("0", "1"))
	stop()
	s.StartWorker(s.worker)
	s.Advance(time.Minute)
	equal(t, s.sortedEffects(), list("2", "3"))
	equal(t, must(s.client.Status(ctx, run)).Parts, lts.PartCounts{Total: 5, Succeeded: 1, Failed: 1})
	s.Advance(2 * time.Minute)
	equal(t, resultOf[[]string](t, s, run), list("1 failed", "0", "down", "2", "3", "4"))
}

func TestPartsHaveTheirGroupAndKey(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	mail, mailer := lts.Define[string]("mails", "mail"), lts.NewWorker(s.client, "mails", lts.WorkerOptions{})
	mail.Returns[any]().Handle(mailer, func(_ context.Context, job *lts.Job[string]) (any, error) {
		return "mailed " + job.Payload, nil
	})
	fan := fanOut(s, "fan", 0, mail.Part("zoë@example.com", "zoë"), Note.Part("near", "keyed", lts.LimitKey("acme")))
	invalid := fanOut(s, "invalid", 0, Note.Part("fine", "must not run"), Note.Part("a\tb", ""))
	s.StartWorker(s.worker)
	s.StartWorker(mailer)
	check(s.client.SetKeyLimits(ctx, "shop", "acme", lts.KeyLimits{Paused: new(true)}))
	run, cancelled := must(fan.Submit(ctx, s.client, struct{}{})), must(fan.Submit(ctx, s.client, struct{}{}))
	refused := must(invalid.Submit(ctx, s.client, struct{}{}))
	s.Settle()
	equal(t, len(s.effects()), 0)
	equal(t, strings.Contains(must(s.client.Status(ctx, refused)).Message, "the name of a part"), true)
	must(s.client.Cancel(ctx, cancelled))
	failure, _ := errors.AsType[*lts.RunError](s.client.Wait(ctx, cancelled))
	equal(t, failure.Status().State, lts.Cancelled)
	check(s.client.SetKeyLimits(ctx, "shop", "acme", lts.KeyLimits{Paused: new(false)}))
	equal(t, resultOf[[]string](t, s, run), list("0 failed", "mailed zoë", "keyed"))
	s.Settle()
	equal(t, s.effects(), list("keyed"))
}

func TestAnAttemptWaitsForThePartsOfAnEarlierOne(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	once := lts.Define[struct{}]("shop", "once")
	once.Handle(s.worker, func(ctx context.Context, job *lts.Job[struct{}]) (err error) {
		if job.Number == 1 {
			_, err = job.RunParts(ctx, "all", partsOf(Note.Part("held", "done", lts.LimitKey("acme"))), lts.PartsOptions{})
		}
		return err
	})
	check(s.client.SetKeyLimits(ctx, "shop", "acme", lts.KeyLimits{Paused: new(true)}))
	stop := s.StartWorker(s.worker)
	run := must(once.Submit(ctx, s.client, struct{}{}))
	s.Settle()
	stop()
	s.StartWorker(s.worker)
	s.Settle()
	check(s.client.SetKeyLimits(ctx, "shop", "acme", lts.KeyLimits{Paused: new(false)}))
	check(s.client.Wait(ctx, run))
	equal(t, s.effects(), list("done"))
}

func TestMoreWaitingRunsThanSlots(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 1), t.Context()
	tree := lts.Define[int]("shop", "tree")
	tree.Handle(s.worker, func(ctx context.Context, job *lts.Job[int]) error {
		if job.Payload == 0 {
			s.note("leaf")
			return nil
		}
		parts := []lts.Part[lts.NoResult]{tree.Part("left", job.Payload-1), tree.Part("right", 0)}
		_, err := job.RunParts(ctx, "halves", slices.Values(parts), lts.PartsOptions{MaxParallel: 1})
		return err
	})
	s.StartWorker(s.worker)
	check(s.client.Wait(ctx, must(tree.Submit(ctx, s.client, 20))))
	equal(t, len(s.effects()), 21)
}

func TestAWorkerDoesNotBeginTheWholeBacklog(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 1), t.Context()
	fan := fanOut(s, "fan", 0, Note.Part("only", "part"))
	s.worker.Use(func(next lts.Handler) lts.Handler {
		return func(ctx context.Context, attempt *lts.Attempt) error {
			s.note(attempt.Type)
			return next(ctx, attempt)
		}
	})
	runs := must(s.client.SubmitMany(ctx, slices.Repeat([]lts.NewJob{fan.Job(struct{}{})}, 30)))
	s.StartWorker(s.worker)
	for _, run := range runs {
		check(s.client.Wait(ctx, run))
	}
	// Parts queue behind the runs, so the first one begins when the worker takes no more runs.
	effects := s.effects()
	equal(t, []int{slices.Index(effects, "note"), len(effects)}, []int{16, 90})
}
