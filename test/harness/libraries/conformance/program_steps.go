// The job type `steps` of the Go test program, as step-script.ts specifies it.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"light-task-scheduler/lts"
)

type script struct{ Script []operation }

type operation struct {
	Op, Name, Text, Number   string
	Size, Fails, Retries     int
	Refuses, Holds, Rethrows bool
	Undoes                   bool
	Ms, Timeout              time.Duration
	Names                    []string
	Parts                    map[string]action
	Ops, Handler             []operation
}

// scriptRun is one attempt of a script.
type scriptRun struct {
	*lts.Job[script]
	kept *lts.EndedParts[lts.NoResult]
}

func runScript(ctx context.Context, job *lts.Job[script]) (any, error) {
	operations := job.Payload
	if deployed, err := os.ReadFile(options.Effects + "." + job.TaskID + ".script"); err == nil {
		operations = script{}
		check(json.Unmarshal(deployed, &operations))
	}
	outputs, err := scriptRun{job, &lts.EndedParts[lts.NoResult]{}}.performAll(ctx, operations.Script)
	return strings.Join(slices.DeleteFunc(outputs, func(output string) bool { return output == "" }), ","), err
}

func (r scriptRun) performAll(ctx context.Context, operations []operation) (outputs []string, err error) {
	for _, each := range operations {
		more, err := r.perform(ctx, each)
		if err != nil {
			return nil, err
		}
		outputs = append(outputs, more...)
	}
	return outputs, nil
}

func (r scriptRun) perform(ctx context.Context, op operation) ([]string, error) {
	switch op.Op {
	case "step":
		output, err := r.step(ctx, op)
		return []string{output}, err
	case "sleep":
		return nil, lts.SleepFor(ctx, op.Name, op.Ms*time.Millisecond)
	case "signal", "message":
		wait := lts.WaitFor
		if op.Op == "message" {
			wait = lts.Receive
		}
		got, err := wait(ctx, op.Name, op.Ms*time.Millisecond, op.Names...)
		if got.TimedOut {
			return []string{"timeout"}, err
		}
		return []string{got.Name + "=" + got.Value}, err
	case "failed":
		return []string{fmt.Sprint(r.kept.Failed(), " failed")}, nil
	case "emit":
		return nil, r.Emit(ctx, op.Text)
	case "part":
		result, err := r.RunPart(ctx, obeyIn(options.Group).Part(op.Name, action{Do: op.Text, Text: "41"}))
		return []string{result}, err
	case "parts", "unread":
		return r.runParts(ctx, op)
	case "try":
		return r.try(ctx, op)
	case "parallel":
		return r.inParallel(ctx, op.Ops)
	case "log":
		r.Logger.Info(op.Text)
		return nil, nil
	}
	return nil, errors.New("outside")
}

func (r scriptRun) try(ctx context.Context, op operation) ([]string, error) {
	outputs, caught := r.performAll(ctx, op.Ops)
	if caught == nil {
		return outputs, nil
	}
	outputs, err := r.performAll(ctx, op.Handler)
	if err == nil && op.Rethrows {
		err = caught
	}
	if failed, ok := errors.AsType[*lts.StepError](caught); ok && failed.Code != "" {
		return append([]string{"caught " + failed.Code}, outputs...), err
	}
	return append([]string{"caught"}, outputs...), err
}

// inParallel works like an errgroup: the first error cancels the other operations.
func (r scriptRun) inParallel(ctx context.Context, operations []operation) ([]string, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	outputs := make([][]string, len(operations))
	var group sync.WaitGroup
	for at, each := range operations {
		group.Go(func() {
			var err error
			if outputs[at], err = r.perform(ctx, each); err != nil {
				cancel(err)
			}
		})
	}
	group.Wait()
	return slices.Concat(outputs...), context.Cause(ctx)
}

func (r scriptRun) runParts(ctx context.Context, op operation) ([]string, error) {
	var parts []lts.Part[lts.NoResult]
	for name, payload := range op.Parts {
		parts = append(parts, lts.Define[action](options.Group, "obey").Part(name, payload))
	}
	ended, err := r.RunParts(ctx, op.Name, slices.Values(parts), lts.PartsOptions{})
	if err != nil {
		return nil, err
	}
	if op.Op == "unread" {
		*r.kept = ended
		return nil, nil
	}
	if ended.Failed() > 0 {
		return nil, errors.New("a part has failed")
	}
	var outputs []string
	for part, err := range ended.Results(ctx) {
		if err != nil {
			return nil, err
		}
		outputs = append(outputs, part.Name+"="+part.Message)
	}
	slices.Sort(outputs)
	return []string{strings.Join(outputs, "+")}, err
}

func (r scriptRun) step(ctx context.Context, op operation) (string, error) {
	settings := []lts.Option{lts.Retries(op.Retries), lts.Timeout(op.Timeout * time.Millisecond)}
	if op.Undoes {
		settings = append(settings, lts.Undoes())
	}
	if op.Number != "" {
		number, err := lts.RunStep(ctx, op.Name, func(ctx context.Context, key string) (int64, error) {
			number, err := strconv.ParseInt(op.Number, 10, 64)
			return number, errors.Join(err, r.work(ctx, op, key))
		}, settings...)
		return fmt.Sprint(number), err
	}
	text, err := lts.RunStep(ctx, op.Name, func(ctx context.Context, key string) (string, error) {
		if op.Size > 0 {
			return strings.Repeat("x", op.Size), r.work(ctx, op, key)
		}
		return op.Text, r.work(ctx, op, key)
	}, settings...)
	if op.Size > 0 {
		text = fmt.Sprint(len(text))
	}
	return text, err
}

func (r scriptRun) work(ctx context.Context, op operation, key string) error {
	file, err := os.OpenFile(options.Effects+".steps", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	check(err)
	defer file.Close()
	lineStart := r.TaskID + "\t" + op.Name + "\t"
	fmt.Fprintln(file, lineStart+key)
	for ; op.Holds; time.Sleep(50 * time.Millisecond) {
		if _, err := os.Stat(options.Effects + "." + r.TaskID); err == nil {
			break
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if _, err := r.performAll(ctx, op.Ops); err != nil {
		return err
	}
	if op.Refuses {
		return lts.DoNotRetry(errors.New("never"))
	}
	if tries, _ := os.ReadFile(file.Name()); strings.Count(string(tries), lineStart) <= op.Fails {
		return errors.New("boom")
	}
	return nil
}
