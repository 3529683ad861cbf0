package typed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"light-task-scheduler/lts"
	"light-task-scheduler/lts/ltstest"
)

func TestDelayRetryAndCancel(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	remind := lts.Define[int]("shop", "remind", lts.Retries(1), lts.RetryDelay(time.Hour), lts.Delay(3*day))
	remind.Handle(s.worker, func(ctx context.Context, job *lts.Job[int]) error {
		s.note(fmt.Sprint(job.Payload, " at ", s.elapsed()))
		if job.RetriesLeft > 0 {
			return errors.New("down")
		}
		_, err := Note.Submit(ctx, s.client, "a day later", lts.Delay(day))
		return err
	})
	s.StartWorker(s.worker)
	kept, cancelled := must(remind.Submit(ctx, s.client, 7)), must(remind.Submit(ctx, s.client, 8))
	s.Advance(2 * day)
	equal(t, must(s.client.Cancel(ctx, cancelled)), lts.OutcomeCancelled)
	s.Advance(2 * day)
	equal(t, s.effects(), list("7 at 72h0m0s", "7 at 73h0m0s"))
	s.Advance(time.Hour)
	equal(t, s.effects(), list("a day later"))
	equal(t, must(s.client.Status(ctx, kept)).RetriesUsed, 1)
	failure, _ := errors.AsType[*lts.RunError](s.client.Wait(ctx, cancelled))
	equal(t, failure.Status().State, lts.Cancelled)
}

func TestBackoffAndDebounce(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 8), t.Context()
	call := lts.Define[struct{}]("shop", "call", lts.Retries(4), lts.Backoff(10*time.Second, 50*time.Second))
	call.Handle(s.worker, func(_ context.Context, job *lts.Job[struct{}]) error {
		if job.Number < 3 {
			return lts.Sleep(time.Second)
		}
		s.note(fmt.Sprint(s.elapsed(), " ", job.RetriesUsed, job.RetriesLeft))
		return errors.New("down")
	})
	s.StartWorker(s.worker)
	must(call.Submit(ctx, s.client, struct{}{}))
	s.Advance(time.Hour)
	equal(t, s.effects(), list("2s 0 4", "12s 1 3", "32s 2 2", "1m12s 3 1", "2m2s 4 0"))

	for number := range 5 {
		must(Note.Submit(ctx, s.client, fmt.Sprint(number), lts.TaskID("index"), lts.Debounce(30*time.Second), lts.MaxDebounce(70*time.Second)))
		s.Advance(20 * time.Second)
	}
	equal(t, s.effects(), list("3"))
	s.Advance(10 * time.Second)
	equal(t, s.effects(), list("4"))
}

func TestSubmitMany(t *testing.T) {
	t.Parallel()
	s, ctx := newShop(t, 1), t.Context()
	expired := must(Note.Submit(ctx, s.client, "expired", lts.StartWithin(time.Minute)))
	s.Advance(2 * time.Minute)
	twice := Note.Job("last", lts.Priority(30))
	runs, err := s.client.SubmitMany(ctx, []lts.NewJob{
		twice, Note.Job("refused", lts.Retries(5_000)), Note.Job("first", lts.Priority(10), lts.TaskID("a")),
		Note.Job("duplicate", lts.TaskID("a")), Note.Job(strings.Repeat("x", 5<<20)), twice,
	})
	failure, _ := errors.AsType[*lts.BatchError](err)
	for at, err := range failure.Errors {
		equal(t, err != nil, at == 1 || at == 4)
	}
	equal(t, runs[3].Duplicate && runs[3].ID == runs[2].ID, true)
	s.StartWorker(s.worker)
	s.Settle()
	equal(t, s.effects(), list("first", "last", "last"))
	equal(t, must(s.client.Status(ctx, expired)).State, lts.Failed)

	var many []lts.NewJob
	for number := range 1_001 {
		many = append(many, Note.Job("later", lts.TaskID(fmt.Sprint(number)), lts.Delay(day)))
	}
	last := must(s.client.Status(ctx, must(s.client.SubmitMany(ctx, many))[1_000]))
	equal(t, last.TaskID == "1000" && last.DueAt.Equal(s.Now().Add(day)), true)
}

func TestRunFromStoredID(t *testing.T) {
	t.Parallel()
	type invoice struct{ Total string }
	s, ctx, mayGoOn := newShop(t, 8), t.Context(), make(chan struct{})
	bill := lts.Define[int]("shop", "bill", lts.ResultTo("api"))
	bill.Returns[any]().Handle(s.worker, func(_ context.Context, job *lts.Job[int]) (any, error) {
		total, ok := job.Signals["total"]
		if !ok {
			return nil, lts.Sleep(30 * day)
		}
		job.Progress(0.5, "half")
		<-mayGoOn
		return invoice{total}, nil
	})
	s.StartWorker(s.worker)
	run := bill.Run(must(bill.Submit(ctx, s.client, 7, lts.TaskID("订单 7"))).ID)
	s.Settle()
	check(s.client.Send(ctx, run, lts.Message{Name: "item", Value: invoice{"1"}}))
	check(s.client.Signal(ctx, run, "total", 19.5))
	var status lts.RunStatus
	for ; status.Progress == 0; time.Sleep(100 * time.Millisecond) {
		status = must(s.client.Status(ctx, run))
	}
	close(mayGoOn)
	equal(t, fmt.Sprint(status.State, " ", status.Progress, " ", status.ProgressText), "EXECUTING 0.5 half")
	equal(t, resultOf[invoice](t, s, must(bill.Find(ctx, s.client, "订单 7"))), invoice{"19.5"})
	_, err := bill.Find(ctx, s.client, "unknown")
	equal(t, errors.Is(err, lts.ErrNotFound), true)
	equal(t, s.client.Send(ctx, run, lts.Message{Name: "too late"}) != nil, true)

	receiving, stop := context.WithCancel(ctx)
	var received invoice
	check(s.client.ReceiveResults(receiving, "api", func(_ context.Context, result lts.RunResult) (err error) {
		defer stop()
		s.note(result.Type + " " + string(result.State))
		received, err = result.Decode[invoice]()
		return err
	}))
	equal(t, append(s.effects(), received.Total), list("bill SUCCEEDED", "19.5"))
}

func TestSubmitTx(t *testing.T) {
	s, ctx := newShop(t, 8, ltstest.Outbox(os.Getenv("DATABASE_URL"))), t.Context()
	db := must(pgx.Connect(ctx, os.Getenv("DATABASE_URL")))
	defer db.Close(ctx)
	s.StartWorker(s.worker)
	s.Advance(10 * day)
	tx := must(db.Begin(ctx))
	must(Note.SubmitTx(ctx, lts.Pgx(tx), "rolled back"))
	check(tx.Rollback(ctx))
	tx = must(db.Begin(ctx))
	must(lts.DefineWorkflow("shop", "flow", Note.Step("only", "at once")).SubmitTx(ctx, lts.Pgx(tx)))
	must(Note.SubmitTx(ctx, lts.Pgx(tx), "later", lts.Delay(3*day)))
	dropped := must(Note.SubmitTx(ctx, lts.Pgx(tx), "cancelled while in the table", lts.Delay(day)))
	check(tx.Commit(ctx))
	equal(t, must(s.client.Cancel(ctx, Note.Run(dropped.ID))), lts.OutcomeCancelled)
	s.Advance(71 * time.Hour)
	equal(t, s.effects(), list("at once"))
	s.Advance(time.Hour)
	equal(t, s.effects(), list("later"))
}

func TestHandlerWithoutItsRunner(t *testing.T) {
	t.Parallel()
	s := newShop(t, 1)
	trial := lts.Define[int]("shop", "unhandled")
	trial.OnCancel(s.worker, func(context.Context, *lts.Job[int], *lts.EndedRun) error { return nil })
	equal(t, strings.Contains(fmt.Sprint(s.worker.Run(t.Context())), "must also Handle it"), true)
}
