// For each line "GROUP JOBS SLOTS", drains that queue, and prints the starts and the nanoseconds from the first to the last.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"sync/atomic"
	"time"

	"light-task-scheduler/lts"
)

func drain(client *lts.Client, group string, jobs int64, slots int) error {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var starts atomic.Int64
	var first, last time.Time
	worker := lts.NewWorker(client, group, lts.WorkerOptions{Slots: slots})
	lts.Define[struct{}](group, "default").Handle(worker, func(context.Context, *lts.Job[struct{}]) error {
		count := starts.Add(1)
		if count == 1 {
			first = time.Now()
		}
		if count == jobs {
			last = time.Now()
			stop()
		}
		return nil
	})
	err := worker.Run(ctx)
	fmt.Println(starts.Load(), last.Sub(first).Nanoseconds())
	return err
}

func main() {
	client, err := lts.NewClient(os.Args[1], lts.ClientOptions{})
	for err == nil {
		var group string
		var jobs, slots int
		if _, err = fmt.Scan(&group, &jobs, &slots); err == nil {
			err = drain(client, group, int64(jobs), slots)
		}
	}
	log.Fatal(err)
}
