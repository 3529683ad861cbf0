// The part of the Go test program that option-cases.ts and operate-cases.ts specify.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"light-task-scheduler/lts"
)

type (
	order struct {
		Order int `json:"order"`
	}
	receipt struct {
		Total int `json:"total"`
	}
)

func billIn(group string) lts.ResultJobType[order, receipt] {
	return lts.Define[order](group, "bill").Returns[receipt]()
}

func inbox() lts.ResultJobType[order, int] {
	return lts.Define[order](options.Group, "inbox").Returns[int]()
}

func handleOperatedTypes(worker *lts.Worker) {
	billIn(options.Group).Handle(worker, func(_ context.Context, job *lts.Job[order]) (receipt, error) {
		job.Logger.Info(fmt.Sprint("charging ", job.Payload.Order))
		if _, err := os.Stat(fmt.Sprint(options.Effects, ".pay-", job.Payload.Order)); err != nil {
			return receipt{}, lts.DoNotRetry(errors.New("declined"))
		}
		return receipt{2 * job.Payload.Order}, nil
	})
	inbox().HandleDurable(worker, func(ctx context.Context, job *lts.Job[order]) (int, error) {
		sum := job.Payload.Order
		for _, name := range []string{"first", "second"} {
			item, err := lts.Receive(ctx, name, 0, "item")
			if err != nil {
				return 0, err
			}
			sum += must(item.Decode[int]())
		}
		note("done", job.Attempt)
		return sum, nil
	})
}

func makeOptions(ctx context.Context) {
	group, newYear := options.Group+"-idle", time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)
	bill := billIn(group)
	for task, given := range map[string][]lts.Option{
		"priority":     {lts.Priority(7)},
		"at":           {lts.At(newYear)},
		"backoff":      {lts.Retries(4), lts.Backoff(time.Second, time.Minute), lts.Jitter(0.25)},
		"retry-delay":  {lts.Retries(1), lts.RetryDelay(5 * time.Second)},
		"timeout":      {lts.Timeout(90 * time.Second)},
		"start-within": {lts.StartWithin(time.Hour)},
		"at-most-once": {lts.AtMostOnce()},
		"max-lost":     {lts.MaxLost(5)},
		"key":          {lts.LimitKey("客户 7")},
		"request-id":   {lts.RequestID("order/7")},
		"texts":        {lts.Title("Rechnung März"), lts.Description("For the tax office")},
		"params":       {lts.Params(map[string]string{"region": "eu"})},
		"replace":      {lts.ReplaceOnExist()},
		"ignore":       {lts.IgnoreOnExist()},
		"debounce":     {lts.Debounce(2 * time.Hour), lts.MaxDebounce(3 * time.Hour)},
		"result-to":    {lts.ResultTo("shop")},
		"tags":         {lts.Tags("gpu")},
		"shards":       {lts.Shards(3)},
		"broadcast":    {lts.Broadcast()},
	} {
		must(bill.Submit(ctx, client, order{1}, append(given, lts.TaskID(task))...))
	}
	for task, given := range map[string][]lts.Option{
		"nightly": {
			lts.Cron("30 1 * * *", "Asia/Shanghai"), lts.Priority(1), lts.DataPeriod(lts.Day), lts.Calendar("work-days", lts.NextOpenDay),
		},
		"fixed-delay": {lts.FixedDelay(time.Hour)},
		"limited":     {lts.Every(time.Hour), lts.StartTime(newYear), lts.EndTime(newYear.Add(24 * time.Hour))},
		"serial":      {lts.Every(time.Hour), lts.Overlap(lts.Serial), lts.Misfire(lts.SkipMissed)},
	} {
		check(client.PutSchedule(ctx, bill.Schedule(task, order{1}, given...)))
	}
	charge := bill.Step("charge", order{1})
	review := lts.ApprovalStep("review", "Ship it?", time.Hour).AfterIf(charge, lts.Above("total", 100))
	paid := lts.SignalStep("paid", "paid", 2*time.Hour).AfterIf(charge, lts.Equals("total", 2))
	pause := lts.PauseStep("pause", time.Minute).After(paid)
	refund := bill.Step("refund", order{1}).AfterFailure(review).Undoes(charge)
	must(lts.DefineWorkflow(group, "sale", charge, review, paid, pause, refund).Submit(ctx, client, lts.TaskID("workflow")))
}

func apply(ctx context.Context, group string, revision int) string {
	yearly := billIn(group).Schedule("yearly", order{1}, lts.Cron("0 0 1 1 *", ""))
	applied := must(client.ApplySchedules(ctx, lts.ApplyOptions{Owner: options.Group, Revision: int64(revision)}, yearly))
	if applied.Superseded {
		return "superseded"
	}
	var lines []string
	for _, change := range applied.Changes {
		lines = append(lines, change.Outcome+" "+change.Group)
	}
	return strings.Join(slices.Sorted(slices.Values(lines)), ",")
}

func operate(ctx context.Context, job *lts.Job[action]) any {
	bill, text := billIn(options.Group), job.Payload.Text
	switch job.Payload.Do {
	case "options":
		makeOptions(ctx)
		return "made"
	case "failed":
		var orders []int
		for run, err := range bill.List(ctx, client, lts.Filter{OpenFailures: true, LimitKey: text}) {
			orders = append(orders, must(run, err).Payload.Order)
		}
		slices.Sort(orders)
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(orders), "[]"), " ", ",")
	case "retry-all":
		return len(must(bill.RetryAll(ctx, client, lts.Filter{LimitKey: text})))
	case "retry":
		return must(client.Result(ctx, must(client.Retry(ctx, bill.Run(text))))).Total
	case "cancel-all":
		return must(bill.CancelAll(ctx, client, lts.Filter{LimitKey: text}))
	case "logs":
		var texts []string
		for line, err := range client.Logs(ctx, bill.Run(text)) {
			texts = append(texts, must(line, err).Text)
		}
		return strings.Join(texts, ",")
	case "rest":
		check(job.RestKey(time.Hour))
		return "rests"
	case "send":
		return must(inbox().SendOrStart(ctx, client, order{100}, lts.Message{Name: "item", Value: job.Payload.Count}, lts.TaskID(text))).ID
	case "trigger":
		return must(client.TriggerPeriod(ctx, options.Group, "monthly", text)).ID
	case "backfill":
		return len(must(client.BackfillSchedule(ctx, options.Group, "monthly", text)))
	}
	return apply(ctx, text, job.Payload.Count)
}
