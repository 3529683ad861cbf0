// Tests of the typed API, as an application writes them.
package typed

import (
	"context"
	"iter"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"light-task-scheduler/lts"
	"light-task-scheduler/lts/ltstest"
)

const day = 24 * time.Hour

var (
	newYear = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	Note    = lts.Define[string]("shop", "note")
)

// shop is a test server with a worker that is not started yet, and the effects of its jobs.
type shop struct {
	*ltstest.Server
	client *lts.Client
	worker *lts.Worker

	mutex sync.Mutex
	noted []string
}

func newShop(t *testing.T, slots int, options ...ltstest.Option) *shop {
	s := &shop{Server: ltstest.Start(t, append(options, ltstest.StartAt(newYear))...)}
	s.BusyTimeout = 200 * time.Second
	s.client = must(lts.NewClient(s.Address, lts.ClientOptions{Logger: slog.New(slog.DiscardHandler)}))
	t.Cleanup(func() { check(s.client.Close()) })
	s.worker = lts.NewWorker(s.client, "shop", lts.WorkerOptions{Slots: slots, Grace: time.Millisecond})
	Note.Returns[any]().Handle(s.worker, func(_ context.Context, job *lts.Job[string]) (any, error) {
		s.note(job.Payload)
		return job.Payload, nil
	})
	return s
}

func (s *shop) note(effect string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.noted = append(s.noted, effect)
}

// effects returns those since its last call.
func (s *shop) effects() []string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	noted := s.noted
	s.noted = nil
	return noted
}

func (s *shop) sortedEffects() []string { return slices.Sorted(slices.Values(s.effects())) }

func (s *shop) elapsed() string { return s.Now().Sub(newYear).String() }

func resultOf[T any](t *testing.T, s *shop, run lts.Run) T {
	t.Helper()

	result, err := s.client.Result(t.Context(), run.Returns[T]())
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func list(texts ...string) []string { return texts }

func partsOf[R any](parts ...lts.Part[R]) iter.Seq[lts.Part[R]] { return slices.Values(parts) }
