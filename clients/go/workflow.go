package lts

import (
	"cmp"
	"context"

	"light-task-scheduler/lts/internal/ltspb"
)

const workflowType = "lts.workflow"

// Workflow is a graph of steps, which is submitted and scheduled like a job without a payload. Its result is that of
// its last step. For max_parallel and the other fields of a workflow, use JobFields.
type Workflow struct {
	jobs JobType[[]byte]
	err  error
}

// DefineWorkflow joins steps to a workflow of a group. The name is its title. An invalid step is an error of the submit.
func DefineWorkflow(group, name string, steps ...Step) Workflow {
	var err error
	for _, each := range steps {
		err = cmp.Or(err, each.err)
	}
	withSteps := func(job *ltspb.Job) {
		job.Title, job.Workflow = name, &ltspb.Workflow{}
		for _, each := range steps {
			job.Workflow.Steps = append(job.Workflow.Steps, each.step)
		}
	}
	return Workflow{Define[[]byte](group, workflowType, setting(withSteps)), err}
}

// Submit is like JobType.Submit.
func (w Workflow) Submit(ctx context.Context, c *Client, options ...Option) (Run, error) {
	if w.err != nil {
		return Run{}, w.err
	}
	return w.jobs.Submit(ctx, c, nil, options...)
}

// SubmitTx is like JobType.SubmitTx.
func (w Workflow) SubmitTx(ctx context.Context, tx Tx, options ...Option) (Run, error) {
	if w.err != nil {
		return Run{}, w.err
	}
	return w.jobs.SubmitTx(ctx, tx, nil, options...)
}

// Job is like JobType.Job.
func (w Workflow) Job(options ...Option) NewJob {
	return NewJob{w.jobs.Job(nil, options...).job, w.err}
}

// Schedule is like JobType.Schedule.
func (w Workflow) Schedule(taskID string, options ...Option) Schedule {
	return Schedule{w.jobs.Schedule(taskID, nil, options...).job, w.err}
}

// Run returns the run with a stored id.
func (w Workflow) Run(id string) Run { return w.jobs.Run(id) }

// Approve lets the ApprovalStep with this name succeed. The first decision stays.
func (c *Client) Approve(ctx context.Context, run AnyRun, step, comment string) error {
	return c.decide(ctx, run.run(), ltspb.WorkflowChange_WORKFLOW_CHANGE_APPROVE, step, comment)
}

// Reject lets the ApprovalStep with this name fail. The first decision stays.
func (c *Client) Reject(ctx context.Context, run AnyRun, step, comment string) error {
	return c.decide(ctx, run.run(), ltspb.WorkflowChange_WORKFLOW_CHANGE_REJECT, step, comment)
}

func (c *Client) decide(ctx context.Context, run Run, change ltspb.WorkflowChange, step, comment string) error {
	return c.followingSubmit(ctx, run, func(run Run) error {
		request := &ltspb.ChangeWorkflowRequest{InstanceId: run.ID, NodeGroup: run.group, Change: change, Step: step, Comment: comment}
		return c.call(ctx, "/lts.v1.JobService/ChangeWorkflow", request, &ltspb.ChangeWorkflowResponse{})
	})
}
