import { maxResultBytes } from '../../../shared/text/result-size.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { type EndCause, isForDeletedRun } from '../../../shared/job/ends/end-cause.ts';
import { noteCause } from '../run/noted-cause.ts';
import type { Job, Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../../../shared/grpc/generated/lts/v1/Workflow.ts';
import type { RootRun } from '../../../shared/grpc/generated/lts/v1/RootRun.ts';
import type { Rerun } from '../../../shared/grpc/generated/lts/v1/Rerun.ts';
import { namedBy } from '../../../shared/job/job-tree.ts';
import {
  begunStep,
  failurePart,
  isSkippedWait,
  readSteps,
  repeatPart,
  stepOfPart,
  timeoutPart,
  waitingPart,
} from '../../../shared/workflow/changed-steps.ts';
import { type BegunStep, nextSteps, planSteps, type StepPlan } from '../../../shared/workflow/plan-steps.ts';
import { forEachOfRun, listAt, withItemSteps } from '../../../shared/workflow/step-items.ts';
import type { FixedPeriod } from '../../../shared/calendar/data-period.ts';
import { earlierRunGone } from '../../../shared/job/repeats.ts';
import { unknownEnd } from '../../../shared/workflow/step-elsewhere.ts';
import { findInstance } from '../parts/find-instance.ts';
import { NewsWatch } from '../parts/news-watch.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import type { NewStep, RunParts } from '../parts/run-parts.ts';
import { Outcome } from '../run/outcome.ts';
import type { RunnerContext } from '../run/runner.ts';
import { type Item, jobOfStep } from './step-job.ts';
import { runElsewhere, stepToPassOn } from './run-elsewhere.ts';
import { type EarlierWork, partsOf, readEarlierWork } from './earlier-work.ts';
import { LargeResults } from './large-results.ts';
import { isUndone, resultOf, resultOfItems } from './workflow-result.ts';
import type { Timer } from '../../../shared/time/clock.ts';
import { suffixesOf } from '../../../shared/workflow/item-signals.ts';
import { planWorkflowRerun } from '../../../shared/rerun/plan-workflow.ts';

/** Pause between polls for each run that waits on this worker, so that its workflows poll ten times a second together. */
const pollPausePerRunMs = 100;

const needlessMessage = 'skipped, because no step depends on this wait any more';

/** The context of a runner, extended for workflows. */
export interface WorkflowContext extends RunnerContext {
  readonly parts: RunParts;
  readonly calls: OwnerCalls;
  idleWhen(isIdle: () => boolean): void;
  /** The outermost run, which may be this one. */
  readonly root: RootRun;
  readonly fixedPeriod?: FixedPeriod | undefined;
  /** The time at which this run itself was first due, in milliseconds since 1970 UTC. */
  readonly dueAt: number;
}

/**
 * Runs the steps of a workflow. Each is a part of the run, and its rows in the store are the whole state: an attempt
 * that follows a lost worker reads them and continues.
 *
 *   decide which steps can begin (planSteps) → add them → wait for the end of one → decide again
 *
 * The tracker reports ends as they are committed. A report can be lost with its stream, so all steps are also polled
 * after each connection, and periodically.
 */
export async function runWorkflow(context: WorkflowContext, job: Job__Output): Promise<unknown> {
  context.parts.needsNoSlot();
  return runSteps(context, job).catch((error: unknown) => explainRefusal(job, error));
}

/**
 * Explains a refused submit. A worker's usual token may not submit, so the result names the command for one that may.
 * Rethrows other errors.
 */
function explainRefusal(job: Job__Output, error: unknown): Outcome {
  if (!(error instanceof LtsError) || error.reason !== 'NOT_PERMITTED') throw error;
  const roles = new Set([
    `work:${job.node_group}`,
    ...submittedTo(job, job.node_group).map((name) => `submit:${name}`),
  ]);
  const options = Array.from(roles, (role) => `--role ${role}`).join(' ');
  return Outcome.failed(
    `${error.message}; make the workers' access folder with "lts token create --name worker ${options} --out FOLDER"`,
  );
}

/**
 * Returns the groups to which a group's workers submit steps. Below a step in another group, their own group is among
 * them.
 */
function submittedTo({ workflow }: Job, own: string): string[] {
  return (workflow?.steps ?? []).flatMap(({ job }) =>
    (job?.node_group || own) === own ? submittedTo(job ?? {}, own) : namedBy(job ?? {}).groups.map(({ name }) => name),
  );
}

async function runSteps(context: WorkflowContext, job: Job__Output): Promise<unknown> {
  const elsewhere = await stepToPassOn(context, job);
  if (elsewhere !== undefined) return runElsewhere(context, job, elsewhere);
  const each = forEachOfRun(job.workflow ?? {});
  const items = each && itemsOf(job, each.signal_suffix);
  // An item run can be retried by itself, with another payload.
  if (items?.length !== each?.count) return Outcome.failed(`its payload is no JSON list of ${each?.count} items`);
  // The job inherits its empty fields, so a copy would lack them.
  const withItems = Object.assign(Object.create(job) as Job__Output, {
    workflow: job.workflow && withItemSteps(job.workflow),
  });
  const steps = new WorkflowSteps(context, withItems, items);
  try {
    const plan = await steps.run();
    if (plan.failures.some((name) => isForDeletedRun(plan.ends.get(name)?.cause)))
      noteCause(context.signal, 'END_CAUSE_EARLIER_RUN_DELETED');
    else if (items === undefined && isUndone(plan, job)) noteCause(context.signal, 'END_CAUSE_UNDONE');
    return items === undefined ? resultOf(plan, job) : resultOfItems(plan);
  } finally {
    steps.close();
  }
}

/** Returns the items of an item run. Undefined if its payload is no list. */
function itemsOf({ payload, workflow }: Job__Output, suffix: string | undefined): Item[] | undefined {
  const values = listAt(Buffer.from(payload).toString());
  const suffixes = values && suffix ? suffixesOf(workflow?.steps[0]?.job ?? {}, suffix, values) : [];
  return values?.map((json, index) => ({ json, signalSuffix: suffixes[index] }));
}

class WorkflowSteps {
  readonly #begun = new Map<string, BegunStep>();
  readonly #context: WorkflowContext;
  readonly #job: Job__Output;
  /** The items of the steps, if this is an item run. */
  readonly #items: readonly Item[] | undefined;
  /** Step names by run id. */
  readonly #names = new Map<string, string>();
  /** Reported ends, by run id of the step. A report can arrive before the answer that names the run. */
  readonly #ends = new Map<string, BegunStep>();
  readonly #watch: NewsWatch;
  readonly #results: LargeResults;
  /** Decisions of users about steps. */
  #decided: Rerun;
  #isHeld = false;
  #mustPoll: boolean;
  /** Number of runs of each wait that was skipped, and may be needed again. */
  #starts = new Map<string, number>();
  /** Ids of the steps that this attempt has cancelled. */
  readonly #cancelled = new Set<string>();
  /** Time of the first step, from which the total timeout counts. */
  #beganAt: number;
  #timeout: Timer | undefined;

  constructor(context: WorkflowContext, job: Job__Output, items: readonly Item[] | undefined) {
    this.#context = context;
    this.#items = items;
    this.#results = new LargeResults(context, items === undefined ? Infinity : maxResultBytes);
    this.#job = job;
    this.#decided = job.rerun ?? {};
    this.#mustPoll = context.attempt > 1;
    this.#beganAt = context.calls.clock.now();
    this.#watch = new NewsWatch(context.calls, context, (step) => {
      if (step === undefined) this.#mustPoll = true;
      else this.#ends.set(step.instance_id, begunStep({ ...step, message: this.#results.keep(step), ended_at: 1 }));
    });
  }

  close(): void {
    this.#watch.close();
    this.#timeout?.cancel();
  }

  /**
   * Runs the steps and resolves with the last plan. Rejects with the reason of the signal, or an error from adding a
   * step.
   */
  async run(): Promise<StepPlan> {
    const workflow: Workflow = this.#job.workflow ?? {};
    const earlier = await readEarlierWork(this.#context, this.#job);
    for (;;) {
      if (this.#mustPoll) await this.#poll();
      this.#takeEnds();
      const plan = planSteps(workflow, this.#begun, this.#decided);
      const { next, queued } = nextSteps(workflow, plan);
      const isTimedOut = this.#begun.has(timeoutPart);
      const waitsForUser = workflow.on_failure === 'FAILURE_ACTION_HOLD' && plan.failures.length > 0 && !isTimedOut;
      if (!isTimedOut && (!plan.over || waitsForUser) && this.#isLate()) await this.#record(timeoutPart);
      else if (plan.needless.length > 0 && (await this.#cancel(plan.needless, isTimedOut))) this.#mustPoll = true;
      else if (next.length > 0 && (!this.#isHeld || isTimedOut))
        await this.#begin([...next, ...queued], next.length, plan, earlier);
      else if (plan.over && !waitsForUser) return plan;
      else if (!(await this.#watch.next(undefined, this.#context.calls.news.size * pollPausePerRunMs)))
        this.#mustPoll = true;
    }
  }

  /** Whether the total timeout has passed. If not, the run wakes when it does. */
  #isLate(): boolean {
    const limitMs = this.#job.workflow?.total_timeout;
    if (!limitMs) return false;
    const { clock } = this.#context.calls;
    const leftMs = this.#beganAt + limitMs - clock.now();
    this.#timeout?.cancel();
    if (leftMs > 0) this.#timeout = clock.after(leftMs, () => this.#watch.wake(), { exact: true });
    return leftMs <= 0;
  }

  /** Stores a fact as a part that never runs, and ends that with the message. */
  async #record(name: string, message = 'the total_timeout has passed', cause?: EndCause): Promise<void> {
    const { parts } = this.#context;
    const job = { ...waitingPart(name), node_group: this.#job.node_group };
    const ids = await parts.addSteps([{ job, repeats: '', repeatsParts: '' }]);
    await parts.cancel(ids.get(name) ?? '', message, cause);
    this.#mustPoll = true;
  }

  /** Cancels steps. Returns false if that was done before. */
  async #cancel(names: readonly string[], isTimedOut: boolean): Promise<boolean> {
    const open = [...this.#names].filter(([id, name]) => !this.#cancelled.has(id) && names.includes(name));
    for (const [id] of open) {
      await this.#context.parts.cancel(id, isTimedOut ? undefined : needlessMessage, 'END_CAUSE_WAIT_NOT_NEEDED');
      this.#cancelled.add(id);
    }
    return open.length > 0;
  }

  /** Begins `count` of the ready steps. Kept ones come first, so that the retention cannot delete their results. */
  async #begin(ready: readonly Step[], count: number, plan: StepPlan, work: EarlierWork): Promise<void> {
    const { steps: earlier, unknown } = work;
    const { workflow, rerun } = this.#job;
    const again = planWorkflowRerun(workflow?.steps ?? [], earlier, rerun, this.#begun.keys());
    const added: NewStep[] = [];
    const rank = ({ name = '' }: Step): number => (again.get(name) === 'KEEP' ? 0 : 1);
    const stored = new Map<string, boolean>([['', true]]);
    for (const step of ready.toSorted((a, b) => rank(a) - rank(b)).slice(0, count)) {
      const { name = '' } = step;
      const before = again.get(name) === 'WHOLE' ? undefined : earlier.get(name);
      const isKept = again.get(name) === 'KEEP';
      if (isKept && before?.end === 'FAILED') {
        await this.#record(failurePart(name), before.result, before.cause);
        continue;
      }
      const { parent = '', instance_id: id = '' } = before?.part ?? {};
      if (!stored.has(parent)) stored.set(parent, await this.#isStored(parent));
      if (unknown.has(name) || !stored.get(parent)) {
        await this.#record(failurePart(name), `${unknownEnd}: ${earlierRunGone}`, 'END_CAUSE_EARLIER_STEP_DELETED');
        continue;
      }
      const job = jobOfStep(this.#job, step, plan, this.#items?.[Number(name)]);
      // A new result would make the tracker run a join with `any` again.
      if (isKept && step.any && step.after?.length)
        job.inputs = Object.fromEntries(
          Object.entries(job.inputs ?? {}).filter(([from]) => again.get(from) === 'KEEP'),
        );
      const starts = this.#starts.get(name);
      if (starts !== undefined) job.task_id = repeatPart(name, starts);
      added.push({ job, repeats: isKept ? parent : '', repeatsParts: id });
    }
    for (const [part, id] of await this.#context.parts.addSteps(added)) {
      this.#names.set(id, stepOfPart(part));
      this.#begun.set(stepOfPart(part), { end: undefined, result: '' });
    }
  }

  async #isStored(runId: string): Promise<boolean> {
    const { calls, signal } = this.#context;
    return (await findInstance(calls, signal, { instance_id: runId, node_group: this.#job.node_group })) !== undefined;
  }

  #takeEnds(): void {
    for (const [id, end] of this.#ends) {
      const name = this.#names.get(id);
      if (name === undefined) continue;
      this.#begun.set(name, end);
      this.#ends.delete(id);
    }
    const done = [...this.#begun].filter(([name, { end }]) => end !== undefined && name !== timeoutPart).length;
    const all = this.#job.workflow?.steps.length ?? 1;
    const held = this.#isHeld ? '; held' : '';
    this.#context.progress(done / all, `${done} of ${all} ${this.#items ? 'items' : 'steps'} have ended${held}`);
  }

  /** Reads all steps that have begun, and the decisions of users. */
  async #poll(): Promise<void> {
    this.#mustPoll = false;
    const all = await this.#results.complete(await partsOf(this.#context, this.#context.instanceId));
    const { parts, newest, begun, rerun, isHeld } = readSteps(all, this.#job.rerun);
    this.#beganAt = all.reduce((first, part) => Math.min(first, part.created_at), this.#beganAt);
    // Any other step keeps its name, so that it cannot be added twice.
    const skipped = [...newest].filter(([, { part }]) => isSkippedWait(part));
    this.#starts = new Map(skipped.map(([name, { count }]) => [name, count]));
    this.#decided = rerun;
    this.#isHeld = isHeld;
    this.#begun.clear();
    this.#names.clear();
    for (const [name, step] of begun) this.#begun.set(name, step);
    for (const [name, part] of parts) this.#names.set(part.instance_id, name);
  }
}
