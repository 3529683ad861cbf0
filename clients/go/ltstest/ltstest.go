// Package ltstest starts a real scheduler for a test. Its time stands still until the test moves it.
//
//	server := ltstest.Start(t)
//	server.StartWorker(newWorker(server.Client))
//	run, err := Remind.Submit(ctx, server.Client, order, lts.Delay(72*time.Hour))
//	server.Advance(72 * time.Hour)
package ltstest

import (
	"context"
	"log/slog"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"light-task-scheduler/lts"
	"light-task-scheduler/lts/internal/testclock"
)

const workerStartTimeout = time.Minute

// Option changes the server that Start starts.
type Option func(*settings)

type settings struct {
	now    time.Time
	outbox string
}

// StartAt sets the time at which the server starts. The default is now.
func StartAt(now time.Time) Option { return func(s *settings) { s.now = now } }

// Outbox relays the table lts_submit of the database at this URL, for jobs from SubmitTx. SubmitTx has no client that
// could name its server, so such a test cannot be parallel.
func Outbox(url string) Option { return func(s *settings) { s.outbox = url } }

// Server is the scheduler of one test. Its methods fail the test after an error, so call them from its goroutine.
type Server struct {
	// Client calls the server.
	Client *lts.Client
	// Address is the host:port for clients of your own. In this process, they have the server's time too.
	Address string
	// BusyTimeout is the real time for which Settle and Advance wait for running jobs. The default is 10 s.
	BusyTimeout time.Duration
	// WhileRunning lets Settle and Advance go on without waiting for the end of attempts.
	WhileRunning bool

	t       testing.TB
	process *process
}

// Start starts an empty scheduler, which ends with the test. It needs the program lts, in LTS_BIN or on the PATH.
func Start(t testing.TB, options ...Option) *Server {
	t.Helper()
	var chosen settings
	for _, option := range options {
		option(&chosen)
	}
	var flags []string
	if !chosen.now.IsZero() {
		flags = append(flags, "--now", chosen.now.UTC().Format("2006-01-02T15:04:05.000Z"))
	}
	if chosen.outbox != "" {
		// Setenv is how a test tells the package testing that it cannot be parallel.
		t.Setenv("LTSTEST_OUTBOX", t.Name())
		flags = append(flags, "--outbox", chosen.outbox)
	}
	s := &Server{t: t, BusyTimeout: 10 * time.Second}
	var err error
	s.process, err = startProcess(flags, t.Output())
	s.check(err)
	t.Cleanup(func() { s.check(s.process.stop()) })
	s.Address = s.process.Address
	t.Cleanup(testclock.Register(s.Address, s.Now))
	if chosen.outbox != "" {
		t.Cleanup(testclock.Register(testclock.Outbox, s.Now))
	}
	s.Client, err = lts.NewClient(s.Address, lts.ClientOptions{Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	s.check(err)
	t.Cleanup(func() { s.check(s.Client.Close()) })
	return s
}

// Now returns the time of the server. time.Now does not follow it. Handlers may call it too.
func (s *Server) Now() time.Time {
	text, err := os.ReadFile(s.process.ClockFile)
	if err != nil {
		s.t.Errorf("ltstest: %v", err)
	}
	milliseconds, _ := strconv.ParseInt(string(text), 10, 64)
	return time.UnixMilli(milliseconds)
}

// StartWorker runs a worker until the test ends, or until stop is called. It returns when the worker has connected.
func (s *Server) StartWorker(worker *lts.Worker) (stop func()) {
	s.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := worker.Run(ctx); err != nil {
			s.t.Errorf("ltstest: the worker has ended: %v", err)
		}
		cancel()
	}()
	stop = sync.OnceFunc(func() {
		cancel()
		<-ended
	})
	s.t.Cleanup(stop)
	starting, release := context.WithTimeout(ctx, workerStartTimeout)
	defer release()
	s.check(worker.WaitUntilConnected(starting))
	return stop
}

// Settle returns when all that is due has run, also the rows of the outbox.
func (s *Server) Settle() {
	s.t.Helper()
	s.play(map[string]any{"call": "settle"})
}

// Advance moves the time. All that becomes due on the way runs at its own time.
func (s *Server) Advance(by time.Duration) {
	s.t.Helper()
	s.play(map[string]any{"call": "advance", "by": by.Milliseconds()})
}

// AdvanceTo is like Advance, up to a time.
func (s *Server) AdvanceTo(to time.Time) {
	s.t.Helper()
	s.play(map[string]any{"call": "advance", "to": to.UnixMilli()})
}

func (s *Server) play(request map[string]any) {
	s.t.Helper()
	request["while_running"], request["busy_timeout_ms"] = s.WhileRunning, s.BusyTimeout.Milliseconds()
	s.check(s.process.call(request))
}

func (s *Server) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("ltstest: %v", err)
	}
}
