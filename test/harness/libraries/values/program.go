// The test program of suite.ts for the Go module.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"uuid"

	"light-task-scheduler/lts"
)

var (
	ctx    = context.Background()
	client = must(lts.NewClient(os.Args[1], lts.ClientOptions{}))
	// stops has the function that stops each worker.
	stops = map[string]func(){}
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func start(node string, worker *lts.Worker) {
	running, cancel := context.WithCancel(ctx)
	go func() { must(0, worker.Run(running)) }()
	stops[node] = cancel
}

type box[T any] struct {
	Value T `json:"value"`
}

// carrier adds the handlers for one value to a worker, and returns the function that carries it.
type carrier func(worker *lts.Worker, group, name string) func() []string

func row[T any](value T) carrier {
	return func(worker *lts.Worker, group, name string) func() []string {
		var seen sync.Map
		see := func(place string, got T, err error) {
			if err == nil && reflect.DeepEqual(got, value) {
				seen.Store(place, place)
			} else {
				seen.Store(place, fmt.Sprintf("%s: %v %.200s", place, err, fmt.Sprint(got)))
			}
		}
		define := func(suffix string) lts.JobType[box[T]] { return lts.Define[box[T]](group, name+"-"+suffix) }
		carry, echo, pass, last := define("carry"), define("echo"), define("pass"), define("last")
		carry.Returns[any]().HandleDurable(worker, func(ctx context.Context, job *lts.Job[box[T]]) (any, error) {
			see("payload", job.Payload.Value, nil)
			kept, err := lts.RunStep(ctx, "keep", func(context.Context, string) (T, error) { return job.Payload.Value, nil })
			see(map[bool]string{true: "step", false: "replay"}[job.Number == 1], kept, err)
			if err := lts.SleepFor(ctx, "replay", 2*time.Second); err != nil {
				return nil, err
			}
			ended, err := job.RunParts(ctx, "echo", slices.Values([]lts.Part[T]{echo.Returns[T]().Part("echo", job.Payload)}), lts.PartsOptions{})
			if err != nil {
				return nil, err
			}
			for part, err := range ended.Results(ctx) {
				got, err := must(part, err).Decode()
				see("part", got, err)
			}
			return job.Payload.Value, nil
		})
		echo.Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[box[T]]) (any, error) { return job.Payload.Value, nil })
		pass.Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[box[T]]) (any, error) { return job.Payload, nil })
		last.Handle(worker, func(_ context.Context, job *lts.Job[box[T]]) error { see("input", job.Payload.Value, nil); return nil })
		return func() (places []string) {
			got, err := client.Result(ctx, must(carry.Returns[T]().Submit(ctx, client, box[T]{value})))
			see("result", got, err)
			first := pass.Step("pass", box[T]{value})
			workflow := lts.DefineWorkflow(group, name, first, last.StepWithInput("last", first))
			if err := client.Wait(ctx, must(workflow.Submit(ctx, client))); err != nil {
				return []string{err.Error()}
			}
			for _, place := range []string{"payload", "step", "replay", "part", "result", "input"} {
				if text, ok := seen.Load(place); ok {
					places = append(places, text.(string))
				}
			}
			return places
		}
	}
}

type (
	plan string
	line struct {
		SKU   string
		Count int
	}
	order struct {
		Customer struct{ Name string }
		Lines    []line
		Note     *string
	}
	// event has one of its members, as Go has no subtypes.
	event struct {
		Paid    *struct{ Cents int }    `json:",omitzero"`
		Shipped *struct{ At time.Time } `json:",omitzero"`
	}
)

func rows() map[string]carrier {
	var csv strings.Builder
	for at := range 5_000 {
		fmt.Fprintf(&csv, "%d,张伟,\"Müller, Anna\",100.00,2026-01-01\n", at)
	}
	var bytes []byte
	for at := range 256 {
		bytes = append(bytes, byte(at))
	}
	embeddings := make([][]float64, 3)
	for at := range 3 * 1_536 {
		embeddings[at%3] = append(embeddings[at%3], math.Sin(float64(at)))
	}
	return map[string]carrier{
		"empty text":        row(""),
		"Chinese name":      row("张伟"),
		"emoji":             row("👨‍👩‍👧 🇯🇵"),
		"Windows path":      row(`C:\new\table "x".csv`),
		"URL":               row("https://example.com/a%20b?q=1&r=<2>#top"),
		"lines":             row("a\r\n\tb\u2028  "),
		"digits as text":    row("007"),
		"JSON as text":      row(`{"a": 1.0}`),
		"null as text":      row("null"),
		"CSV of 5,000 rows": row(csv.String()),
		"text of 900 KB":    row(strings.Repeat("日", 300_000)),
		"zero":              row(0),
		"negative":          row(-42),
		"id of 64 bits":     row(int64(2064875200729235458)),
		"amount":            row(json.Number("100.00")),
		"tiny amount":       row(json.Number("0.00000010")),
		"float":             row(0.30000000000000004),
		"huge float":        row(math.MaxFloat64),
		"false":             row(false),
		"instant":           row(time.Date(2026, 3, 29, 1, 30, 0, 123e6, time.UTC)),
		"day":               row(time.Date(2028, 2, 29, 0, 0, 0, 0, time.UTC)),
		"UUID":              row(uuid.MustParse("0190a6f2-7c1e-7b3a-9f4d-2e5c8a1b6d70")),
		"bytes":             row(bytes),
		"enum":              row(plan("pro")),
		"empty list":        row([]string{}),
		"list with a gap":   row([]*int{new(1), nil, new(3)}),
		"map":               row(map[string]int{"b": 1, "a.b": 2, "": 3, "键": 4}),
		"nested record":     row(order{Customer: struct{ Name string }{"张伟"}, Lines: []line{{"A-1", 2}, {"B-2", 0}}}),
		"subtypes":          row([]event{{Paid: &struct{ Cents int }{1}}, {Shipped: &struct{ At time.Time }{time.Unix(0, 0).UTC()}}}),
		"embeddings":        row(embeddings),
	}
}

func carryValues(group string) string {
	worker, runs := lts.NewWorker(client, group, lts.WorkerOptions{}), map[string]func() []string{}
	for name, add := range rows() {
		runs[name] = add(worker, group, fmt.Sprint("v", len(runs)))
	}
	start(group, worker)
	places := map[string]*[]string{}
	var all sync.WaitGroup
	for name, run := range runs {
		found := new([]string)
		places[name] = found
		all.Go(func() { *found = run() })
	}
	all.Wait()
	return string(must(json.Marshal(places)))
}

func returnLarge(group string) string {
	large, worker := lts.Define[struct{}](group, "large", lts.Retries(3)), lts.NewWorker(client, group, lts.WorkerOptions{})
	large.Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[struct{}]) (any, error) {
		return strings.Repeat("x", 1_100_000), nil
	})
	start(group, worker)
	return fmt.Sprint(client.Wait(ctx, must(large.Submit(ctx, client, struct{}{}))))
}

type (
	first struct {
		Days int `json:"days"`
	}
	added struct {
		first
		DryRun bool `json:"dry_run,omitzero"`
	}
	required struct {
		first
		Region string `json:"region"`
	}
	renamed struct {
		KeepDays int `json:"keep_days"`
	}
	both struct {
		KeepDays int `json:"keep_days,omitzero"`
		Days     int `json:"days,omitzero"`
	}
	list[T any] struct {
		Rows []T `json:"rows"`
	}
	id struct {
		ID int `json:"id"`
	}
	noted struct {
		id
		Note string `json:"note"`
	}
)

func (p required) ValidatePayload() error {
	if p.Region == "" {
		return errors.New("the region is missing")
	}
	return nil
}

func (p first) String() string    { return fmt.Sprint(p.Days) }
func (p added) String() string    { return fmt.Sprint(p.Days, p.DryRun) }
func (p required) String() string { return fmt.Sprint(p.Days, " ", p.Region) }
func (p renamed) String() string  { return fmt.Sprint(p.KeepDays) }
func (p both) String() string     { return fmt.Sprint(p.KeepDays + p.Days) }
func (p list[T]) String() string  { return fmt.Sprint(len(p.Rows)) }

// purge returns the function that runs the commands start and submit for a release.
func purge[T fmt.Stringer](payload T, options ...lts.Option) func(command, group, name, release string) {
	return func(command, group, name, release string) {
		jobs := lts.Define[T](group, "purge", options...)
		if command == "submit" {
			must(jobs.Submit(ctx, client, payload, lts.TaskID(name)))
			return
		}
		worker := lts.NewWorker(client, group, lts.WorkerOptions{NodeID: name, Slots: 1})
		jobs.Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[T]) (any, error) {
			return release + " " + job.Payload.String(), nil
		})
		start(name, worker)
	}
}

var releases = map[string]func(command, group, name, release string){
	"first":    purge(first{3650}),
	"added":    purge(added{first{3650}, true}),
	"required": purge(required{first{3650}, "eu"}),
	"removed":  purge(first{3650}, lts.Removed("dry_run")),
	"partial":  purge(first{3650}, lts.PartialPayload()),
	"renamed":  purge(renamed{3650}),
	"both":     purge(both{KeepDays: 3650}),
	"rows":     purge(list[id]{[]id{{1}}}),
	"notes":    purge(list[noted]{[]noted{{id{1}, "x"}}}),
	"unnoted":  purge(list[id]{[]id{{1}}}, lts.Removed("rows.note")),
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		answer := "ok"
		switch words := strings.Fields(lines.Text()); words[0] {
		case "values":
			answer = carryValues(words[1])
		case "large":
			answer = returnLarge(words[1])
		case "stop":
			stops[words[1]]()
		default:
			releases[words[3]](words[0], words[1], words[2], words[3])
		}
		fmt.Println("=", answer)
	}
}
