package lts

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/ltspb"
)

// stringItem is the content type of an item of a list that is a string.
const stringItem = "text/plain; item=string"

// Step is a step for DefineWorkflow. It has the group, key and retries of its type. Each method returns a changed copy.
type Step struct {
	step *ltspb.Step
	err  error
}

// Step returns a step with this payload. Its name is unique in the workflow, and is the key of its result for later steps.
func (t JobType[T]) Step(name string, payload T, options ...Option) Step {
	job, err := t.childJob(&payload, options)
	return Step{&ltspb.Step{Name: name, Job: job}, err}
}

// StepWithInput returns a step that starts after another one, with the result of that as its payload.
func (t JobType[T]) StepWithInput(name string, input Step, options ...Option) Step {
	job, err := t.childJob(nil, options)
	return Step{&ltspb.Step{Name: name, Job: job, Input: input.step.GetName()}, err}.After(input)
}

// StepForEach returns a step that runs once for each item of the list that another step returns, with the item as its
// payload. Its result is the list of their results.
func (t JobType[T]) StepForEach(name string, list Step, options ...Option) Step {
	job, err := t.childJob(nil, options)
	return Step{&ltspb.Step{Name: name, Job: job, ForEach: &ltspb.ForEach{Step: list.step.GetName()}}, err}.After(list)
}

// PauseStep returns a step that waits for a time, without a slot.
func PauseStep(name string, length time.Duration) Step {
	return waitStep(name, &ltspb.Wait{Timeout: milliseconds(length)})
}

// SignalStep returns a step that waits for a signal to its workflow, whose value is its result. It fails after the timeout.
// 0 means 366 days.
func SignalStep(name, signal string, timeout time.Duration) Step {
	return waitStep(name, &ltspb.Wait{Signal: signal, Timeout: milliseconds(timeout)})
}

// ApprovalStep returns a step that waits until a person answers the question, in the console or by Client.Approve. It fails
// after a rejection or the timeout. 0 means 366 days.
func ApprovalStep(name, question string, timeout time.Duration) Step {
	return waitStep(name, &ltspb.Wait{Approval: true, Text: question, Timeout: milliseconds(timeout)})
}

func waitStep(name string, wait *ltspb.Wait) Step {
	return Step{step: &ltspb.Step{Name: name, Job: &ltspb.Job{Type: "lts.wait", Wait: wait}}}
}

// Condition compares a value in the JSON result of a step. Its path is such as "report.rows", or empty for the whole result.
type Condition struct{ condition *ltspb.Condition }

// Equals holds if the value at the path is this one.
func Equals[T ~string | ~bool | ~int | ~int64 | ~float64](path string, value T) Condition {
	text, _ := json.Marshal(value)
	// A string is compared without its quotes.
	plain := string(text)
	_ = json.Unmarshal(text, &plain)
	return Condition{&ltspb.Condition{Path: path, Equals: &plain}}
}

// Above holds if the value at the path is a larger number.
func Above(path string, bound float64) Condition {
	return Condition{&ltspb.Condition{Path: path, Above: &bound}}
}

// Below holds if the value at the path is a smaller number.
func Below(path string, bound float64) Condition {
	return Condition{&ltspb.Condition{Path: path, Below: &bound}}
}

// AfterIf starts the step when another has succeeded with a result for which all conditions hold. Otherwise it is skipped.
func (s Step) AfterIf(other Step, conditions ...Condition) Step {
	return s.After(other).with(func(step *ltspb.Step) {
		edge := step.After[len(step.After)-1]
		for _, each := range conditions {
			edge.Conditions = append(edge.Conditions, each.condition)
		}
	})
}

// Undoes says that the step takes back the work of these steps, or of any earlier ones. A workflow in which it runs fails.
func (s Step) Undoes(steps ...Step) Step {
	return s.with(func(step *ltspb.Step) {
		step.Undoes = new(true)
		for _, each := range steps {
			step.UndoneSteps = append(step.UndoneSteps, each.step.GetName())
		}
	})
}

// UndoesNothing says that a step which handles a failure takes back no work, so that a retry may keep that work.
func (s Step) UndoesNothing() Step {
	return s.with(func(step *ltspb.Step) { step.Undoes, step.UndoneSteps = new(false), nil })
}

// After starts the step when all these steps have succeeded.
func (s Step) After(steps ...Step) Step { return s.after(ltspb.EdgeWhen_EDGE_WHEN_UNSPECIFIED, steps) }

// AfterFailure starts the step when these steps have failed. It then handles their failure.
func (s Step) AfterFailure(steps ...Step) Step {
	return s.after(ltspb.EdgeWhen_EDGE_WHEN_FAILURE, steps)
}

// AfterEnd starts the step when these steps have ended in any way.
func (s Step) AfterEnd(steps ...Step) Step { return s.after(ltspb.EdgeWhen_EDGE_WHEN_ALWAYS, steps) }

// Optional keeps a failure of the step from failing the workflow.
func (s Step) Optional() Step { return s.with(func(step *ltspb.Step) { step.Optional = true }) }

// OnAnyFailure runs the step only if the workflow fails, after all other steps.
func (s Step) OnAnyFailure() Step { return s.with(func(step *ltspb.Step) { step.OnAnyFailure = true }) }

// MaxParallel limits the items of StepForEach that have begun and not ended.
func (s Step) MaxParallel(count int) Step {
	return s.withItems("MaxParallel", func(items *ltspb.ForEach) { items.MaxParallel = int32(count) })
}

// Path names the place of the list of StepForEach in a JSON result, such as "report.files".
func (s Step) Path(path string) Step {
	return s.withItems("Path", func(items *ltspb.ForEach) { items.Path = path })
}

func (s Step) after(when ltspb.EdgeWhen, steps []Step) Step {
	return s.with(func(step *ltspb.Step) {
		for _, each := range steps {
			name := each.step.GetName()
			step.After = slices.DeleteFunc(step.After, func(edge *ltspb.Edge) bool { return edge.Step == name })
			step.After = append(step.After, &ltspb.Edge{Step: name, When: when})
		}
	})
}

func (s Step) withItems(method string, change func(*ltspb.ForEach)) Step {
	if s.step.GetForEach() == nil {
		s.err = cmp.Or(s.err, fmt.Errorf("lts: %s needs StepForEach, which step %s is not", method, s.step.GetName()))
		return s
	}
	return s.with(func(step *ltspb.Step) { change(step.ForEach) })
}

func (s Step) with(change func(*ltspb.Step)) Step {
	step := &ltspb.Step{}
	proto.Merge(step, s.step)
	change(step)
	return Step{step, s.err}
}

// childJob returns the job of a step or part. It drops those defaults of the type that only a whole run can have.
func (t JobType[T]) childJob(payload *T, options []Option) (job *ltspb.Job, err error) {
	if payload != nil {
		job, err = t.job(*payload, nil)
	} else {
		job = applyOptions(&ltspb.Job{NodeGroup: t.group, Type: t.name}, t.defaults)
	}
	clearRunFields(job)
	addOwnOptions(job, options)
	if slices.ContainsFunc(options, isUndoes) {
		err = cmp.Or(err, errUndoesOfJob)
	}
	given := proto.CloneOf(job)
	if clearRunFields(job); !proto.Equal(job, given) {
		err = errors.Join(err, &Error{Reason: "INVALID_ARGUMENT", Message: "a step or part cannot have an id, a delay, " +
			"a schedule or ResultTo; give that option to the whole run"})
	}
	return job, err
}

func clearRunFields(job *ltspb.Job) {
	job.TaskId, job.RequestId, job.SameTypeOnly = "", nil, false
	job.ReplaceOnExist, job.IgnoreOnExist, job.MaxDebounce = false, false, 0
	job.TriggerTime, job.Delay = 0, nil
	job.NeedFeedback, job.SubmitNodeGroup = false, ""
	job.CronExpression, job.TimeZone, job.RepeatInterval, job.RepeatCount = "", "", 0, 0
	job.BlockingPolicy, job.RelyOnPrevCycle, job.MisfirePolicy = nil, nil, nil
	job.RepeatMode, job.StartTime, job.EndTime = 0, 0, 0
	job.Calendar, job.DataPeriod = nil, nil
}
