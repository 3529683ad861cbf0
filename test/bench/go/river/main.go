// For each line "QUEUE JOBS SLOTS", fills that queue of River and drains it. Prints the starts, and the nanoseconds from the
// first to the last. The argument is the URL of an empty database.
package main

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type empty struct{}

func (empty) Kind() string { return "empty" }

var errorLog = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func drain(ctx context.Context, pool *pgxpool.Pool, queue string, jobs, slots int) {
	var starts atomic.Int64
	first, last := make(chan time.Time, 1), make(chan time.Time, 1)
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(context.Context, *river.Job[empty]) error {
		count := starts.Add(1)
		if count == 1 {
			first <- time.Now()
		}
		if count == int64(jobs) {
			last <- time.Now()
		}
		return nil
	}))
	client := must(river.NewClient(riverpgxv5.New(pool), &river.Config{
		// With the default of 100 ms between fetches, each slot would run ten jobs a second.
		FetchCooldown:     river.FetchCooldownMin,
		FetchPollInterval: river.FetchPollIntervalMin,
		Logger:            errorLog,
		Queues:            map[string]river.QueueConfig{queue: {MaxWorkers: slots}},
		Workers:           workers,
	}))
	row := river.InsertManyParams{Args: empty{}, InsertOpts: &river.InsertOpts{Queue: queue}}
	for rows := range slices.Chunk(slices.Repeat([]river.InsertManyParams{row}, jobs), 1_000) {
		must(client.InsertMany(ctx, rows))
	}
	// River's plans depend on current statistics.
	must(pool.Exec(ctx, "VACUUM ANALYZE river_job"))
	must(0, client.Start(ctx))
	took := (<-last).Sub(<-first)
	must(0, client.Stop(ctx))
	// Leaves no vacuum for the turn of another system.
	must(pool.Exec(ctx, "TRUNCATE river_job"))
	fmt.Println(starts.Load(), took.Nanoseconds())
}

func main() {
	ctx := context.Background()
	pool := must(pgxpool.New(ctx, os.Args[1]+"?pool_max_conns=16"))
	migrator := must(rivermigrate.New(riverpgxv5.New(pool), &rivermigrate.Config{Logger: errorLog}))
	must(migrator.Migrate(ctx, rivermigrate.DirectionUp, nil))
	for {
		var queue string
		var jobs, slots int
		must(fmt.Scan(&queue, &jobs, &slots))
		drain(ctx, pool, queue, jobs, slots)
	}
}
