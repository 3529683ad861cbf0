// The handlers of rows.ts in Go. Arguments: the address of the gateway, and the folder of the records.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"light-task-scheduler/lts"
)

var (
	customers = []string{"ann", "bob", "cy"}
	meter     = lts.Define[string]("shop", "meter")
	charge    = lts.Define[string]("shop", "charge")
	receipt   = lts.Define[string]("shop", "receipt")
)

// billing is an attempt of a run or of one of its parts. After its first error it does nothing more.
type billing struct {
	*lts.Attempt
	ctx context.Context
	err error
}

func (b *billing) path(suffix string) string {
	return filepath.Join(os.Args[2], cmp.Or(b.Params["run"], b.TaskID)+suffix)
}

func (b *billing) write(suffix, text string) {
	if b.err != nil {
		return
	}
	var file *os.File
	if file, b.err = os.OpenFile(b.path(suffix), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600); b.err == nil {
		_, err := file.WriteString(text)
		b.err = errors.Join(err, file.Close())
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (b *billing) batch(name string, kind lts.JobType[string], items []string) (results []string) {
	var parts []lts.Part[lts.NoResult]
	for _, item := range items {
		parts = append(parts, kind.Part(kind.Name()+"-"+strings.Fields(item)[0], item, lts.Params(map[string]string{"run": b.TaskID})))
	}
	if b.write(".waiting", ""); b.err != nil {
		return nil
	}
	var ended lts.EndedParts[lts.NoResult]
	if ended, b.err = b.RunParts(b.ctx, name, slices.Values(parts), lts.PartsOptions{}); ended.Failed() > 0 {
		b.err = lts.DoNotRetry(errors.New("a part has failed"))
	}
	if b.err != nil {
		return nil
	}
	for part, err := range ended.Results(b.ctx) {
		b.err = err
		results = append(results, part.Message)
	}
	return results
}

func (b *billing) measure() []string              { return b.batch("meter", meter, customers) }
func (b *billing) charge(items []string) []string { return b.batch("charge", charge, items) }
func (b *billing) total(items []string)           { b.write("", fmt.Sprintf("total %d\n", len(items))) }

func (b *billing) save(value any) {
	if b.err == nil {
		b.err = b.Save(value)
	}
}

func (b *billing) unpaid(items []string) (open []string) {
	for _, item := range items {
		if !exists(b.path(".charge-" + item)) {
			open = append(open, item)
		}
	}
	return open
}

var styles = map[string]func(*billing){
	"replaysAll": func(b *billing) { b.charge(b.measure()) },
	"givesOpen":  func(b *billing) { b.total(b.charge(b.unpaid(b.measure()))) },
	"marksAsTaken": func(b *billing) {
		taken := customers
		if exists(b.path(".taken")) {
			taken = nil
		}
		b.write(".taken", "")
		b.total(b.charge(taken))
	},
	"savesCursor": func(b *billing) {
		var at int
		at, b.err = b.Checkpoint[int]()
		for items := b.measure(); at < len(items); at++ {
			b.batch(fmt.Sprint("page ", at), charge, items[at:at+1])
			b.save(at + 1)
		}
	},
	"sleeps": func(b *billing) {
		var hasSlept bool
		hasSlept, b.err = b.Checkpoint[bool]()
		items := b.charge(b.measure())
		if hasSlept {
			b.batch("receipt", receipt, items)
		} else if b.save(true); b.err == nil {
			b.err = lts.Sleep(time.Millisecond)
		}
	},
	"outlastsRestore": func(b *billing) {
		b.write(".began", "")
		for !exists(b.path(".backedUp")) {
			time.Sleep(50 * time.Millisecond)
		}
		b.total(b.charge(customers))
	},
	"stampsPayloads": func(b *billing) {
		var stamped []string
		for _, name := range customers {
			stamped = append(stamped, fmt.Sprint(name, " ", time.Now().UnixNano()))
		}
		b.charge(stamped)
	},
}

func book(ctx context.Context, job *lts.Job[string]) (result any, _ error) {
	b, customer := &billing{Attempt: job.Attempt, ctx: ctx}, strings.Fields(job.Payload)[0]
	if customer == "bob" && !exists(filepath.Join(os.Args[2], "bank.open")) {
		if exists(filepath.Join(os.Args[2], "bank.declines")) {
			return result, lts.DoNotRetry(errors.New("declined"))
		}
		b.write(".charging", "")
		<-ctx.Done()
		return result, ctx.Err()
	}
	b.write("", job.Type+" "+customer+"\n")
	b.write("."+job.TaskID, "")
	result = customer + " 4711"
	job.MarkDone()
	return result, b.err
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	client, err := lts.NewClient(os.Args[1], lts.ClientOptions{})
	if err != nil {
		panic(err)
	}
	worker := lts.NewWorker(client, "shop", lts.WorkerOptions{Slots: 64, Grace: 100 * time.Millisecond, Lease: 15 * time.Second})
	for name, style := range styles {
		lts.Define[struct{}]("shop", name).Handle(worker, func(ctx context.Context, job *lts.Job[struct{}]) error {
			b := &billing{Attempt: job.Attempt, ctx: ctx}
			style(b)
			return b.err
		})
	}
	meter.Returns[any]().Handle(worker, func(_ context.Context, job *lts.Job[string]) (any, error) {
		return job.Payload, nil
	})
	charge.Returns[any]().Handle(worker, book)
	receipt.Returns[any]().Handle(worker, book)
	if err := worker.Run(ctx); err != nil {
		panic(err)
	}
}
