// The test program of the Go module, as suite.ts specifies it.
package main

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"light-task-scheduler/lts"
)

var cutText = "Vielen Dank für alles " + "👍"[:2]

var options struct {
	Address, Group, Effects, Access string
	Slots                           int
	Lease, Grace                    time.Duration
}

var client *lts.Client

type action struct {
	Do    string `json:"do"`
	Text  string `json:"text,omitzero"`
	Count int    `json:"count,omitzero"`
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func obeyIn(group string) lts.ResultJobType[action, string] {
	return lts.Define[action](group, "obey").Returns[string]()
}

func partsOf[R any](parts ...lts.Part[R]) iter.Seq[lts.Part[R]] { return slices.Values(parts) }

func note(event string, attempt *lts.Attempt) {
	file, err := os.OpenFile(options.Effects, os.O_APPEND|os.O_WRONLY, 0)
	check(err)
	defer file.Close()
	fmt.Fprintln(file, event, attempt.TaskID, attempt.Number)
}

func hold(ctx context.Context, attempt *lts.Attempt, beforeTick func()) (string, error) {
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if _, err := os.Stat(options.Effects + "." + attempt.TaskID); err == nil {
			return "released", nil
		}
		beforeTick()
		note("tick", attempt)
	}
	return "", ctx.Err()
}

func handleVMs(worker *lts.Worker) {
	vm := lts.Define[action](options.Group, "vm")
	vm.Returns[any]().HandleDurable(worker, func(ctx context.Context, job *lts.Job[action]) (any, error) {
		_, err := lts.RunStep(ctx, "create", func(context.Context, string) (int64, error) { return 9007199254740993, nil })
		switch {
		case err != nil:
			return nil, err
		case job.Payload.Do == "sleep":
			return nil, lts.SleepFor(ctx, "trial", time.Hour)
		case job.Payload.Do == "fail":
			return nil, lts.DoNotRetry(errors.New(job.Payload.Text))
		}
		return job.Payload.Text, nil
	})
	cleanUp := func(ctx context.Context, job *lts.Job[action], ended *lts.EndedRun) error {
		created, _, err := ended.DecodeStep[int64]("create")
		check(err)
		attached, _, err := ended.DecodeStep[string]("attach")
		check(err)
		file, err := os.OpenFile(options.Effects+"."+ended.RunID, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		check(err)
		_, err = fmt.Fprintln(file, ended.State, ended.TaskID, job.Payload.Text, created, cmp.Or(attached, "none"))
		check(errors.Join(err, file.Close()))
		_, err = hold(ctx, job.Attempt, func() {})
		return err
	}
	vm.OnCancel(worker, cleanUp)
	vm.OnFailure(worker, cleanUp, lts.FailureOptions{Undoes: new(true)})
}

func follow(ctx context.Context, job *lts.Job[action]) (result string, err error) {
	run := obeyIn(options.Group + "-idle").Run(job.Payload.Text)
	note("tick", job.Attempt)
	switch job.Payload.Count {
	case 1:
		var status lts.RunStatus
		status, err = client.Status(ctx, run)
		result = status.RunID
	case 2:
		_, err = client.Cancel(ctx, run)
		result = "true"
	default:
		result, err = client.Result(ctx, run)
	}
	if refusal, ok := errors.AsType[*lts.Error](err); ok {
		return refusal.Reason, nil
	}
	return result, err
}

func emit(ctx context.Context, job *lts.Job[action]) (string, error) {
	for number := range job.Payload.Count {
		if err := job.Emit(ctx, fmt.Sprintf("%d %s", number, job.Payload.Text)); err != nil {
			return "", err
		}
	}
	result, err := obey(ctx, &lts.Job[action]{Payload: action{Do: "hold"}, Attempt: job.Attempt})
	return result, errors.Join(err, job.Emit(ctx, "last"))
}

func readFeed(ctx context.Context, job *lts.Job[action]) (string, error) {
	id, after, _ := strings.Cut(job.Payload.Text, " ")
	note("tick", job.Attempt)
	var texts []string
	for item, err := range client.Feed(ctx, lts.Run{ID: id}, after) {
		if err != nil {
			return "", err
		}
		text := fmt.Sprint(item.Kind, " ", item.Attempt)
		switch item.Kind {
		case lts.FeedValue:
			text = must(item.Decode[string]())
		case lts.FeedEnd:
			text = "end " + string(item.State)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ","), nil
}

func waitForMany(ctx context.Context, job *lts.Job[action]) (string, error) {
	idle := options.Group + "-idle"
	var submits, waits sync.WaitGroup
	var rightResults atomic.Int64
	for number := range job.Payload.Count {
		text := strconv.Itoa(number)
		taskID := lts.TaskID(job.TaskID + "-" + text)
		submits.Add(1)
		waits.Go(func() {
			run, err := obeyIn(idle).Submit(ctx, client, action{Do: "return", Text: text}, taskID)
			check(err)
			submits.Done()
			if result, err := client.Result(ctx, run); err == nil && result == text {
				rightResults.Add(1)
			}
		})
		if number%100 == 99 {
			submits.Wait()
		}
	}
	submits.Wait()
	times, err := os.OpenFile(options.Effects+".submits", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	check(err)
	defer times.Close()
	_, err = hold(ctx, job.Attempt, func() {
		start := time.Now()
		_, err := lts.Define[[]byte](idle, "echo").Submit(ctx, client, nil)
		check(err)
		fmt.Fprintln(times, time.Since(start).Microseconds())
	})
	waits.Wait()
	return fmt.Sprint(rightResults.Load()), err
}

func runBatches(ctx context.Context, job *lts.Job[action]) (string, error) {
	var lines []string
	for at, name := range strings.Split(job.Payload.Text, "\n") {
		part := lts.Define[action](options.Group, "obey").Part(fmt.Sprint("member-", at), action{Do: "return", Text: name})
		ended, err := job.RunParts(ctx, name, partsOf(part), lts.PartsOptions{})
		if err != nil {
			return "", err
		}
		for part, err := range ended.Results(ctx) {
			if err != nil {
				return "", err
			}
			lines = append(lines, part.Message)
		}
	}
	return strings.Join(lines, "\n"), nil
}

func callPart(ctx context.Context, job *lts.Job[action]) (string, error) {
	part := obeyIn(options.Group).Returns[int]().Part(job.TaskID+"-part", action{Do: job.Payload.Text, Text: "41"})
	number, err := job.RunPart(ctx, part)
	if failed, ok := errors.AsType[*lts.PartError](err); ok && job.Payload.Count == 1 {
		return "caught " + failed.Part, nil
	}
	return strconv.Itoa(number + 1), err
}

func runKeyed(ctx context.Context, job *lts.Job[action]) (string, error) {
	var parts []lts.Part[lts.NoResult]
	for at, key := range strings.Split(job.Payload.Text, "\n") {
		parts = append(parts, lts.Define[action](options.Group, "obey").Part(fmt.Sprint("keyed-", at), action{Do: "hold"}, lts.LimitKey(key)))
	}
	_, err := job.RunParts(ctx, "keyed", slices.Values(parts), lts.PartsOptions{MaxParallel: job.Payload.Count})
	return "ended", err
}

func retriedType() lts.JobType[action] {
	return lts.Define[action](options.Group, "retried", lts.Retries(2), lts.RetryDelay(time.Millisecond), lts.Timeout(time.Hour), lts.MaxLost(5))
}

func submitOverrides(ctx context.Context, job *lts.Job[action]) (string, error) {
	throws := action{Do: "throw", Text: "down", Count: 1}
	for task, own := range map[string][]lts.Option{
		"own-zero": {lts.Retries(0), lts.Timeout(0)}, "own-once": {lts.AtMostOnce()}, "own-both": {lts.Retries(2), lts.AtMostOnce()}, "own-none": nil,
	} {
		_, err := retriedType().Submit(ctx, client, throws, append(own, lts.TaskID(task))...)
		check(err)
	}
	ended, err := job.RunParts(ctx, "own", partsOf(retriedType().Part("own-part", throws, lts.Retries(0))), lts.PartsOptions{})
	if err != nil || ended.Failed() != 1 {
		return "the part has not failed", err
	}
	return "submitted", nil
}

func obey(ctx context.Context, job *lts.Job[action]) (string, error) {
	switch text := job.Payload.Text; job.Payload.Do {
	case "return":
		return text, nil
	case "throw":
		return "", errors.New(strings.Repeat(text, job.Payload.Count))
	case "fail":
		return "", fmt.Errorf("wrapped: %w", lts.DoNotRetry(errors.New(text)))
	case "later":
		if job.Number == 1 {
			return "", lts.RetryAfter(time.Millisecond, nil)
		}
		return "again", nil
	case "save":
		if saved := must(job.Checkpoint[string]()); saved != "" {
			return saved, nil
		}
		check(job.Save(text))
		return "", lts.Sleep(time.Millisecond)
	case "input":
		return job.DecodeInput[string](text)
	case "cut":
		return cutText, nil
	case "signals":
		var values []string
		for name := range strings.SplitSeq(text, "\n") {
			values = append(values, job.Signals[name])
		}
		return strings.Join(values, ","), nil
	case "period":
		period := job.Period
		return fmt.Sprintf("%d %d %s", period.From.UnixMilli(), period.Until.UnixMilli(), period.Date), nil
	case "log":
		for number := range job.Payload.Count {
			job.Logger.Info(fmt.Sprintf("%d %s", number, text))
		}
		job.Progress(0.5, "")
	case "burst":
		for number := range job.Payload.Count {
			write := job.Logger.Info
			if number%10 == 0 {
				write = job.Logger.Warn
			} else if number%1000 == 999 {
				write = job.Logger.Error
			}
			write(fmt.Sprintf("%d %s", number, text))
		}
		job.Progress(0.5, "")
	case "emit":
		return emit(ctx, job)
	case "read":
		return readFeed(ctx, job)
	case "call":
		return callPart(ctx, job)
	case "keyed":
		return runKeyed(ctx, job)
	case "overrides":
		return submitOverrides(ctx, job)
	case "edit":
		limits := lts.TypeLimits{MaxRunning: cmp.Or(job.Payload.Count, lts.NoLimit), Paused: new(job.Payload.Count > 0)}
		return "edited", client.SetTypeLimits(ctx, options.Group, text, limits)
	case "batches":
		return runBatches(ctx, job)
	case "skip":
		_, err := client.CancelWithoutHandlers(ctx, lts.Define[action](options.Group, "vm").Run(job.Payload.Text))
		return "skipped", err
	case "follow":
		return follow(ctx, job)
	case "waits":
		return waitForMany(ctx, job)
	case "swallow":
		if result, err := hold(ctx, job.Attempt, func() {}); err == nil {
			return result, nil
		}
		if text == "done" {
			job.MarkDone()
		}
		return "stopped", nil
	case "block":
		ctx = context.Background()
	case "options", "failed", "retry-all", "retry", "cancel-all", "logs", "rest", "send", "trigger", "backfill", "apply":
		return fmt.Sprint(operate(ctx, job)), nil
	case "crash":
		panic("crash")
	}
	return hold(ctx, job.Attempt, func() {})
}

func submitNames(ctx context.Context, names []string) (report []string) {
	submit := func(group, text string, fields ...lts.Option) lts.Run {
		run, err := lts.Define[action](group, "obey").Submit(ctx, client, action{Do: "return", Text: text}, fields...)
		if refusal, ok := errors.AsType[*lts.Error](err); ok {
			report = append(report, "refused "+refusal.Reason+": "+refusal.Message)
		}
		return run
	}
	params := map[string]string{"name": cutText}
	submit(options.Group, "ok", lts.TaskID("cut"), lts.Title(cutText), lts.Params(params))
	if params["name"] != cutText {
		log.Fatal("the submit has changed the caller's map")
	}
	submit(options.Group, "ok", lts.TaskID("healthy"))
	submit(options.Group, "ok", lts.TaskID(cutText))
	submit(options.Group, "ok", lts.LimitKey(cutText))
	submit(options.Group, "ok", lts.RequestID(cutText))
	var idle []lts.Run
	for _, name := range names {
		submit(options.Group, name, lts.TaskID(name))
		idle = append(idle, submit(options.Group+"-idle", name, lts.TaskID(name)))
	}
	for at, run := range idle {
		status, err := client.Status(ctx, run)
		check(err)
		report = append(report, "found "+status.TaskID)
		if at%2 == 0 {
			_, err = client.Cancel(ctx, run)
			check(err)
		}
	}
	return report
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	check(json.Unmarshal([]byte(os.Args[2]), &options))
	var err error
	client, err = lts.NewClient(options.Address, lts.ClientOptions{Access: options.Access})
	check(err)
	echo := lts.Define[[]byte](options.Group, "echo")
	if os.Args[1] == "submit" {
		var job map[string]string
		check(json.NewDecoder(os.Stdin).Decode(&job))
		_, err := echo.Submit(ctx, client, []byte(job["payload"]), lts.TaskID(job["task_id"]))
		if refusal, ok := errors.AsType[*lts.Error](err); ok && !refusal.Transient {
			fmt.Println("refused " + refusal.Reason + ": " + refusal.Message)
			os.Exit(3)
		}
		check(err)
		return
	}
	if os.Args[1] == "names" {
		var names []string
		check(json.NewDecoder(os.Stdin).Decode(&names))
		check(os.WriteFile(options.Effects+".report", []byte(strings.Join(submitNames(ctx, names), "\n")), 0o600))
		return
	}
	worker := lts.NewWorker(client, options.Group, lts.WorkerOptions{
		Slots: options.Slots, Lease: options.Lease * time.Millisecond, Grace: max(options.Grace, 1) * time.Millisecond,
	})
	worker.Use(func(next lts.Handler) lts.Handler {
		return func(ctx context.Context, attempt *lts.Attempt) error {
			note("start", attempt)
			err := next(ctx, attempt)
			// The inbox notes its own end, because middleware also gets nil at each of its waits.
			if err == nil && attempt.Type != "inbox" {
				note("done", attempt)
			}
			return err
		}
	})
	echo.Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[[]byte]) (any, error) {
		return hex.EncodeToString(job.Payload), nil
	})
	for _, each := range []lts.JobType[action]{
		lts.Define[action](options.Group, "obey"),
		retriedType(),
		lts.Define[action](options.Group, "once", lts.AtMostOnce(), lts.LimitKey("acme")),
		lts.Define[action](options.Group, "limited").Limit(lts.TypeLimits{MaxRunning: 1, StartsPerSecond: 50}),
	} {
		each.Returns[any]().Handle(worker, func(ctx context.Context, job *lts.Job[action]) (any, error) {
			result, err := obey(ctx, job)
			return result, err
		})
	}
	lts.Define[action](options.Group, "count").Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[action]) (any, error) {
		return "counted", nil
	})
	lts.Define[script](options.Group, "steps").Returns[any]().HandleDurable(worker, runScript, lts.RetryDelay(time.Millisecond))
	handleVMs(worker)
	handleOperatedTypes(worker)
	check(worker.Run(ctx))
}
