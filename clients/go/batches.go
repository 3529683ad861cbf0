package lts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"light-task-scheduler/lts/internal/journal"
	"light-task-scheduler/lts/internal/ltspb"
)

// maxPartsPerCall is small, because other jobs of the group wait for the commit of a call.
const maxPartsPerCall = 125

// errPartsLost interrupts an attempt whose parts a restored store has lost. They would pass for ended ones.
var errPartsLost = errors.New("the store has lost the parts of the run")

// attemptParts gives the parts of one attempt to the JobTracker, which knows the members of each batch.
type attemptParts struct {
	client *Client
	task   *ltspb.Task
	warn   func(message string, args ...any)
	// onWait frees the slot, and names a type that the run waits for.
	onWait func(awaitedType string)
	stop   context.CancelCauseFunc

	failures journal.Failures

	mutex sync.Mutex
	// lastPart is the id of the newest part, which a restored store loses first.
	lastPart string
	// endCause is the cause that the attempt reports if it fails. The handler may have reworded the error.
	endCause ltspb.EndCause
	// joined has, for each batch, the ids of its parts that a worker of another library had stored without a batch.
	joined map[string]map[string]bool
}

func (p *attemptParts) runBatch(ctx context.Context, batch string, parts iter.Seq[anyPart], maxParallel int) (endedBatch, error) {
	givenLimit := unlessZero(int32(maxParallel))
	// The parts go in turns, each as large as the room that the JobTracker reports. size is 0 while further parts may come.
	give := func(rest []anyPart, size int) error {
		for len(rest) > 0 {
			room := len(rest)
			if maxParallel > 0 {
				reply, err := p.await(ctx, &ltspb.ReadBatchRequest{Batch: batch, MaxParallel: int32(maxParallel), HasMore: true, Size: int32(size)})
				if err != nil {
					return err
				}
				room = min(room, int(reply.Room))
			}
			if err := p.add(ctx, batch, rest[:room], givenLimit); err != nil {
				return err
			}
			rest = rest[room:]
		}
		return nil
	}
	var checked []anyPart
	count := 0
	for part := range parts {
		if err := checkPart(part); err != nil {
			return endedBatch{}, invalidBatch(err)
		}
		if len(checked) == maxParallelParts {
			if err := give(checked, 0); err != nil {
				return endedBatch{}, err
			}
			checked = nil
		}
		// The proxy of each part in another group polls, so their number always has a limit.
		if p.runsElsewhere(part) {
			maxParallel = cmp.Or(maxParallel, maxParallelParts)
		}
		checked = append(checked, part)
		count++
	}
	if err := give(checked, count); err != nil {
		return endedBatch{}, err
	}
	end, err := p.await(ctx, &ltspb.ReadBatchRequest{Batch: batch, MaxParallel: int32(maxParallel)})
	if err == nil {
		err = p.requireStored(ctx)
	}
	if err != nil {
		return endedBatch{}, err
	}
	p.failures.Note(batch, int(end.Failed))
	return endedBatch{failed: int(end.Failed), parts: p, batch: batch, token: end.NextPageToken}, nil
}

func (p *attemptParts) runsElsewhere(part anyPart) bool {
	return part.job.NodeGroup != p.task.Job.NodeGroup
}

// storedJob returns the job of a part. The JobTracker adds what the part inherits from its run.
func (p *attemptParts) storedJob(ctx context.Context, batch string, part anyPart, maxParallel *int32) *ltspb.Job {
	run, job := p.task.Job, proto.CloneOf(part.job)
	// In its run, a workflow with one step stands for a part of another group.
	if p.runsElsewhere(part) {
		job = &ltspb.Job{Type: workflowType, Workflow: &ltspb.Workflow{Steps: []*ltspb.Step{{Name: "lts.part", Job: job}}}}
	}
	job.TaskId, job.NodeGroup = part.name, run.NodeGroup
	injectTrace(ctx, job)
	job.Parent = &ltspb.Parent{
		InstanceId: p.task.InstanceId, FencingToken: p.task.FencingToken, Step: true, WaitNumber: 1, Origin: "batch:" + batch,
		MaxParallel: maxParallel,
	}
	return job
}

// add returns when all these parts are stored.
func (p *attemptParts) add(ctx context.Context, batch string, parts []anyPart, maxParallel *int32) error {
	jobs := make([]*ltspb.Job, len(parts))
	for at, part := range parts {
		jobs[at] = p.storedJob(ctx, batch, part, maxParallel)
	}
	for _, open := range inCalls(jobs, maxPartsPerCall, func(job *ltspb.Job) int { return proto.Size(job) }) {
		for failures := 0; len(open) > 0; failures++ {
			if failures > 0 && !pause(ctx, retryPause(failures)) {
				return ctx.Err()
			}
			var err error
			if open, err = p.send(ctx, batch, open); err != nil {
				return err
			}
		}
	}
	return nil
}

// send makes one call, and returns the parts that were refused for a temporary reason.
func (p *attemptParts) send(ctx context.Context, batch string, jobs []*ltspb.Job) (open []*ltspb.Job, err error) {
	var results []*ltspb.SubmitResult
	// A gateway that stored a part would add it later, when its run may have ended.
	request := &ltspb.SubmitJobsRequest{Jobs: jobs, NoFailStore: true}
	err = throughOutages(ctx, func() (err error) {
		results, err = p.client.submitJobs(ctx, request)
		return err
	})
	if err == nil {
		err = p.requireStored(ctx)
	}
	if err != nil {
		return nil, err
	}
	for at, result := range results {
		switch refusal := refusalOf(result); {
		case refusal == nil:
			p.noteStored(batch, result)
		case isTransient(refusal):
			open = append(open, jobs[at])
		default:
			p.locked(func() { p.endCause = result.GetEndCause() })
			return nil, fmt.Errorf("lts: part %s was refused: %w", jobs[at].TaskId, refusal)
		}
	}
	return open, nil
}

func (p *attemptParts) noteStored(batch string, result *ltspb.SubmitResult) {
	if result.Outcome == ltspb.SubmitOutcome_SUBMIT_OUTCOME_ACCEPTED && result.Message != "" {
		p.warn("lts: " + result.Message)
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.lastPart = result.InstanceId
	if result.Outcome == ltspb.SubmitOutcome_SUBMIT_OUTCOME_DUPLICATE_IGNORED {
		if p.joined[batch] == nil {
			p.joined[batch] = map[string]bool{}
		}
		p.joined[batch][result.InstanceId] = true
	}
}

// await reads a batch until it has room or has ended, whichever the request asks for.
func (p *attemptParts) await(ctx context.Context, request *ltspb.ReadBatchRequest) (*ltspb.ReadBatchResponse, error) {
	for began := time.Now(); ; {
		reply, err := p.read(ctx, request)
		if err != nil || reply.Ended || reply.Room > 0 {
			return reply, err
		}
		if err := p.pauseWait(ctx, reply.AwaitedType, began); err != nil {
			return nil, err
		}
	}
}

// awaitEarlierParts waits for the parts of earlier attempts that this one has not given again. Its end would cancel them.
func (p *attemptParts) awaitEarlierParts(ctx context.Context) error {
	if !p.task.HasParts || isPlainPart(p.task.Job) {
		return nil
	}
	request := &ltspb.ListInstancesRequest{
		NodeGroup: p.task.Job.NodeGroup, Parent: p.task.InstanceId, PageSize: 1,
		States: []ltspb.InstanceState{
			ltspb.InstanceState_INSTANCE_STATE_WAITING, ltspb.InstanceState_INSTANCE_STATE_READY,
			ltspb.InstanceState_INSTANCE_STATE_EXECUTING, ltspb.InstanceState_INSTANCE_STATE_CANCELLING,
		},
	}
	for began := time.Now(); ; {
		var page ltspb.ListInstancesResponse
		if err := p.call(ctx, "/lts.v1.AdminService/ListInstances", request, &page); err != nil {
			return err
		}
		if request.PageToken = ""; len(page.Instances) > 0 {
			if err := p.pauseWait(ctx, page.Instances[0].GetJob().GetType(), began); err != nil {
				return err
			}
		} else if request.PageToken = page.NextPageToken; request.PageToken == "" {
			return nil
		}
	}
}

// pauseWait frees the slot, and sleeps until the next poll of a wait.
func (p *attemptParts) pauseWait(ctx context.Context, awaitedType string, began time.Time) error {
	p.onWait(cmp.Or(awaitedType, "default"))
	pause(ctx, min(max(time.Since(began)/10, 50*time.Millisecond), 2*time.Second))
	return ctx.Err()
}

func (p *attemptParts) read(ctx context.Context, request *ltspb.ReadBatchRequest) (*ltspb.ReadBatchResponse, error) {
	request.InstanceId, request.NodeGroup, request.FencingToken = p.task.InstanceId, p.task.Job.NodeGroup, p.task.FencingToken
	p.locked(func() { request.Joined = int32(len(p.joined[request.Batch])) })
	reply := &ltspb.ReadBatchResponse{}
	if err := p.call(ctx, "/lts.v1.JobService/ReadBatch", request, reply); err != nil {
		return nil, err
	}
	if reply.Refusal != "" {
		p.locked(func() { p.endCause = reply.EndCause })
		return nil, DoNotRetry(errors.New(reply.Refusal))
	}
	return reply, nil
}

func (p *attemptParts) requireStored(ctx context.Context) error {
	last := p.newestPart()
	if last == nil {
		return nil
	}
	request := &ltspb.GetInstanceRequest{InstanceId: *last, NodeGroup: p.task.Job.NodeGroup, WithoutPayload: true}
	err := p.call(ctx, "/lts.v1.AdminService/GetInstance", request, &ltspb.GetInstanceResponse{})
	if errors.Is(err, ErrNotFound) {
		p.stop(errPartsLost)
		return errPartsLost
	}
	return err
}

// newestPart returns nil if the attempt has added no part.
func (p *attemptParts) newestPart() *string {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.lastPart == "" {
		return nil
	}
	return new(p.lastPart)
}

// complete adds to the end of the attempt what the JobTracker must know about its parts.
func (p *attemptParts) complete(end *ltspb.EndTaskRequest) {
	end.LastPart = p.newestPart()
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if isFailure(end) && p.endCause != 0 && end.GetEndCause() == ltspb.EndCause_END_CAUSE_ORDINARY {
		end.EndCause = p.endCause.Enum()
	}
}

func (p *attemptParts) call(ctx context.Context, method string, request, reply proto.Message) error {
	return throughOutages(ctx, func() error { return p.client.call(ctx, method, request, reply) })
}

func (p *attemptParts) locked(change func()) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	change()
}
