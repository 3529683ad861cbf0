// Tests of the Go module against the servers that go.system.test.ts starts.
package lts_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"light-task-scheduler/lts"
)

// The deadline replaces the 30 s of each call, which a busy machine could exceed.
var ctx, _ = context.WithTimeout(context.Background(), time.Hour)

// The first address is closed, so all tests depend on the failover.
var client = must(lts.NewClient(os.Getenv("CLOSED")+", "+os.Getenv("GATEWAY"), lts.ClientOptions{}))

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal(t *testing.T, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Fatalf("got %v, want %s", got, want)
	}
}

func contains(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Fatalf("got %v, want it to contain %s", got, want)
	}
}

// serve starts a worker in the test's group, and returns its job type and a function that shuts it down.
func serve[T, R any](t *testing.T, o lts.WorkerOptions, h func(context.Context, *lts.Job[T]) (R, error)) (lts.JobType[T], func() error) {
	kind, worker := lts.Define[T](t.Name(), "job"), lts.NewWorker(client, t.Name(), o)
	kind.Returns[R]().Handle(worker, h)
	running, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- worker.Run(running) }()
	return kind, func() error { cancel(); return <-ended }
}

func resultOf(run lts.Run, err error) string {
	text, err := client.Result(ctx, must(run, err).Returns[string]())
	if err != nil {
		return err.Error()
	}
	return text
}

func echo[T any](_ context.Context, job *lts.Job[T]) (any, error) {
	return job.Payload, nil
}

func TestPayloads(t *testing.T) {
	t.Parallel()
	kind, _ := serve(t, lts.WorkerOptions{}, echo[map[string]any])
	run := must(kind.Submit(ctx, client, map[string]any{"Total": json.Number("12345678901234567890.10")}))
	equal(t, must(client.Result(ctx, run.Returns[struct{ Total json.Number }]())).Total, "12345678901234567890.10")
	for _, wrong := range []string{"7", "{} x"} {
		run = must(lts.Define[[]byte](t.Name(), "job", lts.Retries(5)).Submit(ctx, client, []byte(wrong)))
		failed, _ := errors.AsType[*lts.RunError](client.Wait(ctx, run))
		contains(t, failed, "the payload does not fit")
		equal(t, failed.Status().Attempt, "1")
	}
}

func TestResultAtTheLimit(t *testing.T) {
	t.Parallel()
	kind, _ := serve(t, lts.WorkerOptions{}, func(_ context.Context, job *lts.Job[int]) (any, error) {
		return strings.Repeat("x", job.Payload), nil
	})
	var runs []lts.Run
	for range 5 {
		runs = append(runs, must(kind.Submit(ctx, client, 1<<20)))
	}
	for _, run := range runs {
		equal(t, len(resultOf(run, nil)), "1048576")
	}
	contains(t, resultOf(kind.Submit(ctx, client, 1<<20+1)), "has 1048577 bytes")
}

// computed writes a member that it does not read, and leaves out one that it does.
type computed struct{ Net, Tax int }

func (c computed) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"Net": c.Net, "Gross": c.Net + c.Tax})
}

type invoice struct {
	Days   int
	Note   *string
	Sums   map[string][]computed       `json:",omitempty"`
	ByName map[string]struct{ ID int } `json:",omitempty"`
	Extra  json.RawMessage             `json:",omitempty"`
}

func TestMembers(t *testing.T) {
	t.Parallel()
	kind := lts.Define[invoice](t.Name(), "job", lts.Removed("legacy"))
	worker := lts.NewWorker(client, t.Name(), lts.WorkerOptions{})
	kind.Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[invoice]) (any, error) { return "ran", nil })
	go worker.Run(t.Context())
	equal(t, resultOf(kind.Submit(ctx, client, invoice{Sums: map[string][]computed{"a": {{1, 2}}}})), "ran")
	raw := lts.Define[[]byte](t.Name(), "job")
	for text, want := range map[string]string{
		`{"days":1,"source":"webhook"}`:     "ran",
		`{"Note":"a"}`:                      "ran",
		`{"legacy":1}`:                      "ran",
		`{"Extra":{"any":1}}`:               "ran",
		`{"legacy_days":1}`:                 "it lacks Days, and has the unknown legacy_days",
		`{"Days":1,"ByName":{"a":{"N":1}}}`: "it lacks ByName.ID, and has the unknown ByName.N",
	} {
		contains(t, resultOf(raw.Submit(ctx, client, []byte(text))), want)
	}
	whole := lts.JobFields(`{"whole_payload": true}`)
	equal(t, resultOf(raw.Submit(ctx, client, []byte(`{"days":1,"legacy":{"a":1},"Extra":{"any":1}}`), whole)), "ran")
}

type charge struct {
	At     time.Time
	Job    *wrapperspb.StringValue
	cache  string `json:"-"`
	secret string
}

func runStep[T any](ctx context.Context, result T) error {
	_, err := lts.RunStep(ctx, "charge", func(context.Context, string) (T, error) { return result, nil })
	return err
}

func TestUnstorableStep(t *testing.T) {
	t.Parallel()
	message := wrapperspb.String("a")
	proto.Size(message)
	steps := map[string]func(context.Context) error{
		"charged":        func(ctx context.Context) error { return runStep(ctx, charge{time.Now(), message, "cached", ""}) },
		"charge.secret":  func(ctx context.Context) error { return runStep(ctx, map[string][]*charge{"a": {nil, {secret: "s"}}}) },
		"NaN":            func(ctx context.Context) error { return runStep(ctx, math.NaN()) },
		"type: chan int": func(ctx context.Context) error { return runStep(ctx, make(chan int)) },
	}
	kind, worker := lts.Define[string](t.Name(), "job", lts.Retries(1)), lts.NewWorker(client, t.Name(), lts.WorkerOptions{})
	kind.Returns[any]().HandleDurable(worker, func(ctx context.Context, job *lts.Job[string]) (result any, _ error) {
		if result = "charged"; steps[job.Payload](ctx) != nil {
			_, _ = lts.RunStep(ctx, "refund", func(context.Context, string) (int, error) { t.Error("refunded"); return 0, nil })
			result = "refunded"
		}
		return result, nil
	})
	go worker.Run(t.Context())
	for want := range steps {
		contains(t, resultOf(kind.Submit(ctx, client, want)), want)
	}
}

func TestLimitOutOfRange(t *testing.T) {
	for field, limits := range map[string]lts.TypeLimits{
		"MaxRunning": {MaxRunning: lts.NoLimit}, "StartsPerSecond": {StartsPerSecond: math.NaN()}, "Paused": {Paused: new(true)},
	} {
		func() {
			defer func() { contains(t, fmt.Sprint(recover()), field+" is") }()
			lts.Define[string](t.Name(), "bank").Limit(limits)
		}()
	}
}

type retention struct {
	Days int `json:",omitzero"`
}

func (r retention) ValidatePayload() error {
	if r.Days < 1 {
		return errors.New("days must be at least 1")
	}
	return nil
}

// formerlyChecked has a method that applications had before the library knew of validation.
type formerlyChecked struct{ Days *int }

func (formerlyChecked) Validate() error { return errors.New("not for the library") }

// withoutPayload runs a job without a payload on a handler of T, in a group that is named after the test.
func withoutPayload[T any](want string) func(*testing.T) {
	return func(t *testing.T) {
		group := strings.ReplaceAll(t.Name(), "/", "-")
		worker := lts.NewWorker(client, group, lts.WorkerOptions{})
		lts.Define[T](group, "job").Returns[any]().Handle(worker, echo[T])
		go worker.Run(t.Context())
		contains(t, resultOf(lts.Define[[]byte](group, "job").Submit(ctx, client, nil, lts.TaskID("job"))), want)
	}
}

func TestNoPayload(t *testing.T) {
	t.Parallel()
	t.Run("number", withoutPayload[int]("0"))
	t.Run("fields", withoutPayload[invoice]("FAILED: the job has no payload, but lts_test.invoice needs Days"))
	t.Run("optional", withoutPayload[formerlyChecked](`{"Days":null}`))
	t.Run("empty", withoutPayload[struct{}]("{}"))
	t.Run("bytes", withoutPayload[[]byte]("null"))
	t.Run("checked", withoutPayload[retention]("FAILED: the payload is not a valid lts_test.retention: days must be"))
	t.Run("pointer", withoutPayload[*retention]("FAILED: the payload is not a valid *lts_test.retention: it is nil"))
}

func TestValidatePayload(t *testing.T) {
	t.Parallel()
	kind, _ := serve(t, lts.WorkerOptions{}, echo[retention])
	equal(t, resultOf(kind.Submit(ctx, client, retention{Days: 1})), `{"Days":1}`)
	_, err := kind.Submit(ctx, client, retention{})
	contains(t, err, "days must be at least 1")
	_, err = client.ApplySchedules(ctx, lts.ApplyOptions{Owner: t.Name(), Revision: 1}, kind.Schedule("purge", retention{}, lts.Every(time.Hour)))
	contains(t, err, "days must be at least 1")
}

func TestWaitsOfOneRun(t *testing.T) {
	t.Parallel()
	run := must(lts.Define[int](t.Name(), "job").Submit(ctx, client, 7))
	results := make(chan string)
	for _, name := range []lts.Run{run, run, {ID: run.ID}} {
		go func() { results <- resultOf(name, nil) }()
	}
	brief, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
	defer cancel()
	equal(t, client.Wait(brief, run), "context deadline exceeded")
	contains(t, client.Wait(ctx, lts.Run{ID: "0190c3a0-0000-7000-8000-000000000000"}), "INSTANCE_NOT_FOUND")
	contains(t, client.Wait(ctx, lts.Run{ID: "\xff"}), "INVALID_ARGUMENT")
	closing := must(lts.NewClient(os.Getenv("GATEWAY"), lts.ClientOptions{}))
	time.AfterFunc(50*time.Millisecond, func() { closing.Close() })
	contains(t, closing.Wait(ctx, run), "the client is closed")
	serve(t, lts.WorkerOptions{}, echo[int])
	equal(t, []string{<-results, <-results, <-results}, "[7 7 7]")
}

// go.system.test.ts reads the stored jobs.
func TestSubmit(t *testing.T) {
	t.Parallel()
	kind := lts.Define[int](t.Name(), "job", lts.Delay(time.Hour), lts.Priority(7))
	first := must(kind.Submit(ctx, client, 1, lts.TaskID("a"), lts.Priority(0), lts.Title("T")))
	equal(t, must(client.Status(ctx, lts.Run{ID: first.ID})).State, "WAITING")
	second := must(kind.Submit(ctx, client, 2, lts.TaskID("a")))
	equal(t, []bool{first.Duplicate, second.Duplicate, second.ID == first.ID}, "[false true true]")
	_, err := lts.Define[int](t.Name(), "other").Submit(ctx, client, 1, lts.TaskID("a"))
	contains(t, err, "INVALID_ARGUMENT")
	_, err = kind.Submit(ctx, client, 1, lts.TaskID("\xff"))
	contains(t, err, "INVALID_ARGUMENT")
	once := must(kind.Submit(ctx, client, 1, lts.RequestID("r")))
	equal(t, must(kind.Submit(ctx, client, 1, lts.RequestID("r"))).ID, once.ID)
	for _, run := range []lts.Run{once, {ID: first.ID}} {
		equal(t, must(client.Cancel(ctx, run)), "CANCELLED")
	}
	cancelled, _ := errors.AsType[*lts.RunError](client.Wait(ctx, first))
	equal(t, cancelled.Status().State, "CANCELLED")
	must(kind.Submit(ctx, client, 1, lts.TaskID("backoff"), lts.Backoff(time.Minute, time.Hour), lts.RetryDelay(time.Second)))
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	_, err := lts.NewClient("http://"+os.Getenv("GATEWAY"), lts.ClientOptions{})
	contains(t, err, "not the host:port")
	_, err = lts.NewClient(os.Getenv("GATEWAY"), lts.ClientOptions{Token: func(context.Context) (string, error) { return "t", nil }})
	contains(t, err, "transport level security")
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	_, err = must(lts.NewClient(os.Getenv("CLOSED"), lts.ClientOptions{})).Status(short, lts.Run{})
	failure, _ := errors.AsType[*lts.Error](err)
	equal(t, []any{failure.Reason, failure.Transient, errors.Is(err, context.DeadlineExceeded)}, "[UNREACHABLE true true]")
	contains(t, client.ReceiveResults(ctx, "no group", nil), "submit_node_group")
	_, err = lts.Define[int](t.Name(), "job").CancelAll(ctx, client, lts.Filter{LimitKey: ""})
	contains(t, err, "the filter is")
	worker := lts.NewWorker(client, "no group", lts.WorkerOptions{})
	contains(t, worker.Run(ctx), "needs a handler")
	lts.Define[int]("no group", "job").Returns[any]().Handle(worker, echo)
	contains(t, worker.Run(ctx), "INVALID_ARGUMENT")
	defer func() { contains(t, recover(), `belongs to group "other"`) }()
	lts.Define[int]("other", "job").Returns[any]().Handle(worker, echo)
}

func TestOddEnds(t *testing.T) {
	t.Parallel()
	kind, _ := serve(t, lts.WorkerOptions{Slots: 1}, func(_ context.Context, job *lts.Job[string]) (any, error) {
		switch job.Payload {
		case "Goexit":
			runtime.Goexit()
		case "nil pointer":
			return nil, (*os.PathError)(nil)
		case "bad \uFFFD":
			return nil, errors.New("bad \xff")
		}
		return math.Inf(1), lts.DoNotRetry(nil)
	})
	for _, end := range []string{"Goexit", "nil pointer", "bad \uFFFD"} {
		contains(t, resultOf(kind.Submit(ctx, client, end)), end)
	}
	contains(t, resultOf(kind.Submit(ctx, client, "infinity")), "its result cannot be stored")
}

type money struct{ cents int }

type basket struct {
	Parts []basket
	Total *money
}

func TestUnstorableValues(t *testing.T) {
	t.Parallel()
	priced := basket{Parts: []basket{{Total: &money{1990}}}}
	kind, _ := serve(t, lts.WorkerOptions{}, func(_ context.Context, job *lts.Job[string]) (result any, _ error) {
		result = math.NaN()
		switch job.Payload {
		case "money.cents":
			result = priced
		case "replaced":
			result = basket{Total: &money{}}
		case "saved":
			return result, job.Save(priced)
		}
		return result, nil
	})
	for _, want := range []string{"NaN", "money.cents"} {
		failed, _ := errors.AsType[*lts.RunError](client.Wait(ctx, must(kind.Submit(ctx, client, want, lts.Retries(3)))))
		contains(t, failed, "the handler has done its work")
		contains(t, failed, want)
		equal(t, failed.Status().Attempt, "1")
	}
	equal(t, resultOf(kind.Submit(ctx, client, "replaced")), `{"Parts":null,"Total":{}}`)
	contains(t, resultOf(kind.Submit(ctx, client, "saved")), "money.cents would be emptied")
	_, err := lts.Define[basket](t.Name(), "basket").Submit(ctx, client, priced)
	contains(t, err, "money.cents would be emptied")
}

// go.system.test.ts reads the logs of these runs.
func TestNilAfterCancel(t *testing.T) {
	t.Parallel()
	kind, stop := serve(t, lts.WorkerOptions{}, func(running context.Context, job *lts.Job[bool]) (any, error) {
		job.Logger.With("a", 1).WithGroup("g").Info("begun", "b", 2)
		if job.Payload {
			must(client.Cancel(ctx, lts.Run{ID: job.RunID}))
			<-running.Done()
		}
		return context.Cause(running) == lts.ErrCancelled, nil
	})
	contains(t, resultOf(kind.Submit(ctx, client, true, lts.TaskID("cancelled"))), "CANCELLED: the run was cancelled: the handler has returned nil")
	equal(t, resultOf(kind.Submit(ctx, client, false, lts.TaskID("plain"))), "false")
	equal(t, stop(), "<nil>")
}

func TestSaveAtShutdown(t *testing.T) {
	t.Parallel()
	begun := make(chan bool)
	handler := func(ctx context.Context, job *lts.Job[int]) (any, error) {
		if saved, err := job.Checkpoint[[]byte](); saved != nil {
			return string(saved), err
		}
		close(begun)
		<-ctx.Done()
		return nil, lts.DoNotRetry(errors.Join(job.Save([]byte(context.Cause(ctx).Error())), ctx.Err()))
	}
	kind, stop := serve(t, lts.WorkerOptions{Grace: 1}, handler)
	run, err := kind.Submit(ctx, client, 0)
	<-begun
	equal(t, stop(), "<nil>")
	serve(t, lts.WorkerOptions{}, handler)
	equal(t, resultOf(run, err), lts.ErrShutdown.Error())
}

func TestIgnoredContext(t *testing.T) {
	t.Parallel()
	begun, reported := make(chan bool, 2), make(chan error, 2)
	onError := func(_ context.Context, _ *lts.Attempt, err error) { reported <- err }
	kind, stop := serve(t, lts.WorkerOptions{Slots: 1, Grace: 1, StopWait: 4 * time.Second, OnError: onError}, func(context.Context, *lts.Job[int]) (any, error) {
		begun <- true
		select {}
	})
	contains(t, resultOf(kind.Submit(ctx, client, 0, lts.Timeout(time.Millisecond))), "timed out")
	contains(t, <-reported, "ignores its context")
	run := must(kind.Submit(ctx, client, 0))
	_, _ = <-begun, <-begun
	contains(t, stop(), run.ID+" ignores its context")
	equal(t, must(client.Status(ctx, run)).State, "EXECUTING")
}

func TestShardsAndSlots(t *testing.T) {
	t.Parallel()
	var seen sync.Map
	var running, count atomic.Int32
	kind, _ := serve(t, lts.WorkerOptions{Shards: true, Slots: 3}, func(_ context.Context, job *lts.Job[int]) (any, error) {
		defer running.Add(-1)
		if _, twice := seen.Swap(job.Shard.Index, true); running.Add(1) > 3 || twice || job.Shard.Count != 40 {
			return nil, errors.New("too many at once, or a wrong shard")
		}
		time.Sleep(time.Duration(count.Add(1)%7) * time.Millisecond)
		return nil, nil
	})
	equal(t, resultOf(kind.Submit(ctx, client, 0, lts.Shards(40))), "40 of 40 shards succeeded")
	equal(t, count.Load(), "40")
}

type tenantKey struct{}

func TestMiddlewareAndOnError(t *testing.T) {
	t.Parallel()
	seen, reported := make(chan string, 10), make(chan error, 10)
	kind := lts.Define[string](t.Name(), "job")
	worker := lts.NewWorker(client, t.Name(), lts.WorkerOptions{OnError: func(ctx context.Context, _ *lts.Attempt, err error) {
		reported <- fmt.Errorf("%v: %w", ctx.Value(tenantKey{}), err)
	}})
	worker.Use(func(next lts.Handler) lts.Handler {
		return func(ctx context.Context, attempt *lts.Attempt) error {
			err := next(context.WithValue(ctx, tenantKey{}, "acme"), attempt)
			seen <- fmt.Sprintf("%t %.12v", errors.Is(err, lts.ErrSleep), err)
			return err
		}
	})
	kind.Handle(worker, func(_ context.Context, job *lts.Job[string]) error {
		if job.Number == 1 {
			return fmt.Errorf("429: %w", lts.Sleep(time.Millisecond))
		}
		panic("crash")
	})
	go worker.Run(t.Context())
	contains(t, resultOf(kind.Submit(ctx, client, "")), "FAILED: panic: crash")
	equal(t, []string{<-seen, <-seen}, "[true 429: asked t false panic: crash]")
	contains(t, <-reported, "acme: panic: crash")
	equal(t, len(reported), "0")
}

func TestTraces(t *testing.T) {
	t.Parallel()
	kind, _ := serve(t, lts.WorkerOptions{}, func(ctx context.Context, job *lts.Job[int]) (any, error) {
		return trace.SpanContextFromContext(ctx).TraceID().String(), nil
	})
	span := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{7}, SpanID: trace.SpanID{8}})
	equal(t, resultOf(kind.Submit(trace.ContextWithSpanContext(ctx, span), client, 0)), span.TraceID().String())
	linked := span.WithTraceState(must(trace.ParseTraceState("lts=link")))
	equal(t, resultOf(kind.Submit(trace.ContextWithSpanContext(ctx, linked), client, 0)), trace.TraceID{}.String())
}

// go.system.test.ts checks that no result is left.
func TestReceive(t *testing.T) {
	t.Parallel()
	kind, _ := serve(t, lts.WorkerOptions{}, echo[string])
	must(kind.Submit(ctx, client, "paid", lts.ResultTo("receivers")))
	receiving, stop := context.WithCancel(ctx)
	defer stop()
	var got []string
	equal(t, client.ReceiveResults(receiving, "receivers", func(_ context.Context, result lts.RunResult) error {
		if got = append(got, result.Message); len(got) == 1 {
			panic("not now")
		}
		stop()
		return nil
	}), "<nil>")
	equal(t, got, "[paid paid]")
}

func TestApply(t *testing.T) {
	t.Parallel()
	a := lts.Define[int]("apply-a", "job").Schedule("a", 1, lts.Cron("0 3 * * *", "Europe/Berlin"))
	b := lts.Define[int]("apply-b", "job").Schedule("b", 1, lts.Every(time.Hour))
	apply := func(revision int64, schedules ...lts.Schedule) string {
		applied, changes := must(client.ApplySchedules(ctx, lts.ApplyOptions{Owner: "shop", Revision: revision}, schedules...)), []string{}
		for _, each := range applied.Changes {
			changes = append(changes, each.TaskID+"_"+each.Outcome)
		}
		slices.Sort(changes)
		return fmt.Sprint(changes, applied.Superseded)
	}
	equal(t, apply(2, a), "[a_CREATED] false")
	equal(t, apply(1, b), "[] true")
	equal(t, apply(2, a, b), "[a_UNCHANGED b_CREATED] false")
	equal(t, apply(3, b), "[a_DELETED b_UNCHANGED] false")
}

func TestNewTestJob(t *testing.T) {
	job := lts.NewTestJob([]int{7})
	equal(t, job.Save(3), "<nil>")
	equal(t, []any{must(echo(ctx, job)), must(job.Checkpoint[int]()), job.Number, job.Shard.Count}, "[[7] 3 1 1]")
}

func TestStubsLeaveTheContractsNamesFree(t *testing.T) {
	_, err := protoregistry.GlobalFiles.FindFileByPath("lts/v1/job.proto")
	equal(t, []any{err == protoregistry.NotFound, protoregistry.GlobalFiles.NumFilesByPackage("lts.v1")}, "[true 0]")
}

// printingTx prints its statements, which the test that starts this program runs on a database.
type printingTx struct{}

func (printingTx) ExecContext(_ context.Context, query string, args ...any) (sql.Result, error) {
	fmt.Printf("statement %s\n", must(json.Marshal(append([]any{query}, args...))))
	return nil, nil
}

func TestSubmitTx(t *testing.T) {
	if os.Getenv("FIELD_CASES") == "" {
		t.Skip("needs a relay")
	}
	tx := lts.SQL(printingTx{}, lts.SQLite)
	var cases [][2]json.RawMessage
	equal(t, json.Unmarshal([]byte(os.Getenv("FIELD_CASES")), &cases), "<nil>")
	for _, each := range cases {
		_, err := lts.Define[int]("names", "names").SubmitTx(ctx, tx, 7, lts.JobFields(fmt.Sprintf("{%s:%s}", each[0], each[1])))
		if refusal, ok := errors.AsType[*lts.Error](err); ok {
			fmt.Println("verdict", strings.Fields(refusal.Message)[0])
		} else {
			fmt.Println("verdict ok")
		}
	}
	mail, stop := serve(t, lts.WorkerOptions{}, func(_ context.Context, job *lts.Job[string]) (any, error) {
		return "mailed " + job.Payload, nil
	})
	defer stop()
	_, err := mail.SubmitTx(ctx, tx, strings.Repeat("a", 1<<20))
	contains(t, err, "at most 1 MiB")
	first := must(mail.SubmitTx(ctx, tx, "阿达", lts.RequestID("mail-7")))
	again := must(mail.SubmitTx(ctx, tx, "阿达", lts.RequestID("mail-7")))
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	equal(t, client.Wait(short, first), "context deadline exceeded")
	fmt.Println("ready for the commit")
	for _, run := range []lts.Run{first, again} {
		contains(t, resultOf(run, nil), "mailed 阿达")
	}
}
