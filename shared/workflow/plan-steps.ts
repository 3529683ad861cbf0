import type { Edge } from '../grpc/generated/lts/v1/Edge.ts';
import { type EndCause, isUnknownEnd } from '../job/ends/end-cause.ts';
import type { Rerun } from '../grpc/generated/lts/v1/Rerun.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../grpc/generated/lts/v1/Workflow.ts';
import { isTruncatedResult } from '../text/truncated.ts';
import { meetsCondition } from './meets-condition.ts';
import { orderSteps } from './order-steps.ts';
import { inputError, resultError } from './step-inputs.ts';
import { timeoutPart } from './changed-steps.ts';
import { readDecision } from './decision.ts';

/** The state of a step whose job has begun. */
export interface BegunStep {
  end: 'SUCCEEDED' | 'FAILED' | undefined;
  result: string;
  cause?: EndCause | undefined;
}

/**
 * The state of a step:
 * - WAITING: a step before it has not ended
 * - READY: its job can begin, or has begun
 * - SUCCEEDED, FAILED: its job has ended so. A step that cannot get the results that it needs has FAILED without a job
 * - ASSUMED: does not run, and counts as succeeded
 * - SKIPPED: does not run, because of how the steps before it have ended, or because a user skipped it
 */
export type StepState = 'WAITING' | 'READY' | 'SUCCEEDED' | 'FAILED' | 'ASSUMED' | 'SKIPPED';

/** The states of the steps of a workflow, and the overall outcome. */
export interface StepPlan {
  /** The states by step name, in topological order. */
  states: ReadonlyMap<string, StepState>;
  /** The steps that have begun or have failed without a job, by name. */
  ends: ReadonlyMap<string, BegunStep>;
  /** Steps whose failure fails the run: it is not optional, and no handler has begun or may still begin. */
  failures: readonly string[];
  /** Whether all steps have ended, or will not run. */
  over: boolean;
  /** Begun steps to cancel: waits on which nothing depends any more, and all steps after the total timeout. */
  needless: readonly string[];
}

/**
 * The verdict of an edge on the preceding step:
 * - OPEN: it has not ended
 * - TAKEN, REFUSED: it has ended as the edge asks, or otherwise
 * - IGNORED: it does not run
 * - UNDECIDABLE: a condition needs its result, which is truncated or missing
 */
type Verdict = 'OPEN' | 'TAKEN' | 'REFUSED' | 'IGNORED' | 'UNDECIDABLE';

/** A set of failed steps, with one bit for each. */
type Failures = bigint;

/** A planned step, as its successors see it. */
interface PlannedStep {
  state: StepState;
  step: Step;
  joined: JoinedEdges;
  /** Its own bit, if it has failed in a way that cuts off the next steps. */
  failure: Failures;
  /** The failures that keep it from running. */
  cutBy: Failures;
  /** The failures of which it is a handler, or follows one. */
  handles: Failures;
  /** Whether it and all steps before it have ended. With `any`, a step can end before those that it follows. */
  isSettled: boolean;
}

/** The edges of a step, taken together. */
interface JoinedEdges {
  verdicts: Verdict[];
  /** The failures that have cut off a step before it, or are that step's own. */
  cutBy: Failures;
  /** The failures that have cut off a step whose success it waits for. */
  missing: Failures;
  /** The failures that it waits for. */
  awaits: Failures;
  /** The failures that the steps before it handle. */
  inherits: Failures;
  /** Whether an edge that takes a failure, or any end, is taken. */
  followsAnyEnd: boolean;
  isSettled: boolean;
}

/** Cache of the step order. A run plans again at each end of a step, and sorting would take most of that time. */
const orderCache = new WeakMap<readonly Step[], readonly Step[]>();

function inOrder(steps: readonly Step[]): readonly Step[] {
  const known = orderCache.get(steps) ?? orderSteps(steps).steps ?? [];
  orderCache.set(steps, known);
  return known;
}

/**
 * Decides which steps can begin, from nothing but how those before them have ended. The order in which steps end makes no
 * difference, except with the action STOP. The table of rules in docs/guides/workflows.md is a test of this.
 */
export function planSteps(
  { steps = [], on_failure: onFailure }: Workflow,
  begun: ReadonlyMap<string, BegunStep>,
  rerun?: Rerun | null,
): StepPlan {
  const limits: Limits = { isStopped: false, needlessWaits: new Set() };
  // Each limit follows from a plan without it.
  for (;;) {
    const planner = new Planner(begun, rerun, limits);
    const plan = planner.plan(steps);
    const waits = planner.furtherNeedlessWaits(onFailure === 'FAILURE_ACTION_HOLD');
    for (const name of waits) limits.needlessWaits.add(name);
    if (waits.length > 0) continue;
    if (limits.isStopped || onFailure !== 'FAILURE_ACTION_STOP' || plan.failures.length === 0) return plan;
    limits.isStopped = true;
  }
}

/** Reasons to leave out steps whose dependencies are met. */
interface Limits {
  isStopped: boolean;
  needlessWaits: Set<string>;
}

/** The steps that can begin: those for which `max_parallel` has room, and those that it holds back. */
export function nextSteps(
  { steps = [], max_parallel: maxParallel }: Workflow,
  { states, ends }: StepPlan,
): { next: Step[]; queued: Step[] } {
  const ready = steps.filter(({ name = '' }) => states.get(name) === 'READY' && !ends.has(name));
  const running = [...ends.values()].filter(({ end }) => end === undefined).length;
  const room = maxParallel ? Math.max(maxParallel - running, 0) : ready.length;
  return { next: ready.slice(0, room), queued: ready.slice(room) };
}

/** The cause of the steps that STOP leaves out. No step handles it. */
const stopFailure: Failures = 1n;

class Planner {
  readonly #planned = new Map<string, PlannedStep>();
  readonly #ends: Map<string, BegunStep>;
  readonly #assumed: ReadonlySet<string>;
  readonly #skipped: ReadonlySet<string>;
  readonly #limits: Limits;
  readonly #isTimedOut: boolean;
  #lastFailure: Failures = stopFailure;
  /** Failures with a handler that has begun or may still begin. */
  #handled: Failures = 0n;

  constructor(begun: ReadonlyMap<string, BegunStep>, rerun: Rerun | null | undefined, limits: Limits) {
    this.#ends = new Map(begun);
    this.#assumed = new Set(rerun?.succeeded_steps);
    this.#skipped = new Set(rerun?.skipped_steps);
    this.#limits = limits;
    this.#isTimedOut = begun.has(timeoutPart);
  }

  plan(steps: readonly Step[]): StepPlan {
    let afterFailure: StepState | undefined;
    for (const step of inOrder(steps)) {
      // Steps for any failure come last, and do not wait for each other.
      if (step.on_any_failure === true) afterFailure ??= this.#stateAfterFailure();
      this.#planned.set(step.name ?? '', this.#planStep(step, afterFailure));
    }
    const planned = [...this.#planned];
    return {
      states: new Map(planned.map(([name, { state }]) => [name, state])),
      ends: this.#ends,
      failures: planned.filter(([, { failure }]) => (failure & ~this.#handled) !== 0n).map(([name]) => name),
      over: planned.every(([, { state }]) => !isOpen(state)),
      needless: planned.filter(([name, each]) => this.#isNeedless(name, each)).map(([name]) => name),
    };
  }

  #isNeedless(name: string, { state, step, joined }: PlannedStep): boolean {
    if (state !== 'READY' || !this.#ends.has(name)) return false;
    return this.#limits.needlessWaits.has(name) || ((this.#isTimedOut || isWait(step)) && this.#stops(step, joined));
  }

  /** Whether STOP or the total timeout keeps a step from running. */
  #stops({ on_any_failure: onAnyFailure }: Step, { followsAnyEnd }: JoinedEdges): boolean {
    return onAnyFailure !== true && (this.#isTimedOut || (this.#limits.isStopped && !followsAnyEnd));
  }

  /**
   * Returns the waits whose next steps are all decided without them. One that has passed its deadline is among them only
   * if it has lost a race, and a rejection never is.
   *
   * @param isRevocable whether a user is expected to take a failure back
   */
  furtherNeedlessWaits(isRevocable: boolean): string[] {
    const isNeeded = new Map<string, boolean>();
    for (const { step, joined } of this.#planned.values())
      for (const [at, { step: name = '' }] of (step.after ?? []).entries()) {
        const wait = this.#planned.get(name);
        if (wait === undefined || !isWait(wait.step) || this.#limits.needlessWaits.has(name)) continue;
        const { verdicts, missing, cutBy } = joined;
        const isCut = verdicts.includes('REFUSED') || (missing & ~this.#handled) !== 0n;
        const isDecided = step.any
          ? verdicts[at] !== 'TAKEN' && verdicts.includes('TAKEN')
          : wait.state === 'READY' && isCut && !(isRevocable && cutBy !== 0n);
        const isExpired = wait.state === 'FAILED' && readDecision(this.#ends.get(name)?.result ?? '') === undefined;
        // The failure that a wait handles depends on it.
        const mayGo = (wait.state === 'READY' || isExpired) && wait.joined.awaits === 0n;
        isNeeded.set(name, isNeeded.get(name) === true || !isDecided || !mayGo);
      }
    return [...isNeeded].flatMap(([name, needed]) => (needed ? [] : [name]));
  }

  /** The state that all other steps give a step for any failure. */
  #stateAfterFailure(): StepState {
    const others = [...this.#planned.values()];
    if (others.some(({ state }) => isOpen(state))) return 'WAITING';
    return this.#isTimedOut || others.some(({ failure }) => (failure & ~this.#handled) !== 0n) ? 'READY' : 'SKIPPED';
  }

  #planStep(step: Step, afterFailure: StepState | undefined): PlannedStep {
    const name = step.name ?? '';
    const isDecided = this.#assumed.has(name) || this.#skipped.has(name);
    if (isDecided && this.#ends.get(name)?.end === 'FAILED') this.#ends.delete(name);
    const joined = this.#join(step);
    // Only a step that runs handles a failure, or one that a user marked as succeeded.
    const isLeftOut = this.#skipped.has(name) || (step.disabled === true && !this.#assumed.has(name));
    const awaits = isLeftOut && !this.#ends.has(name) ? 0n : joined.awaits;
    const handles = awaits | joined.inherits;
    const own = this.#ends.get(name);
    const planned = own === undefined ? this.#stateOf(step, joined, handles, afterFailure) : (own.end ?? 'READY');
    const state = planned === 'STOPPED' ? 'SKIPPED' : planned;
    const hasNoJob = state === 'FAILED' && own === undefined;
    if (state !== 'SKIPPED' && !hasNoJob) this.#handled |= awaits;
    const failure = state === 'FAILED' && (!step.optional || endsInWait(step)) ? (this.#lastFailure <<= 1n) : 0n;
    if (step.optional || this.#limits.needlessWaits.has(name)) this.#handled |= failure;
    return {
      state,
      step,
      joined,
      failure,
      cutBy: planned === 'STOPPED' ? stopFailure : state === 'SKIPPED' ? joined.cutBy : 0n,
      handles: state === 'SKIPPED' ? 0n : hasNoJob ? joined.inherits : handles,
      isSettled: joined.isSettled && !isOpen(state),
    };
  }

  /** The state of a step without a job. Records the error of one that fails. */
  #stateOf(
    step: Step,
    joined: JoinedEdges,
    handles: Failures,
    afterFailure: StepState | undefined,
  ): StepState | 'STOPPED' {
    const { name = '', after = [] } = step;
    const state = afterFailure ?? stateBy(joined, handles, step.any === true);
    if (state === 'WAITING' || state === 'SKIPPED') return state;
    if (this.#skipped.has(name) || this.#limits.needlessWaits.has(name)) return 'SKIPPED';
    if (this.#assumed.has(name) || (step.disabled === true && state === 'READY')) return 'ASSUMED';
    const before = after[joined.verdicts.indexOf('UNDECIDABLE')]?.step ?? '';
    const error = state === 'FAILED' ? resultError('its condition', before, this.#ends) : inputError(step, this.#ends);
    if (error === undefined) return this.#stops(step, joined) ? 'STOPPED' : 'READY';
    this.#ends.set(name, { end: 'FAILED', result: error });
    return 'FAILED';
  }

  #join({ after = [] }: Step): JoinedEdges {
    const joined: JoinedEdges = {
      verdicts: [],
      cutBy: 0n,
      missing: 0n,
      awaits: 0n,
      inherits: 0n,
      followsAnyEnd: false,
      isSettled: true,
    };
    for (const edge of after) {
      const { step: name = '', when } = edge;
      const before = this.#planned.get(name);
      const verdict = before === undefined ? 'OPEN' : judge(edge, before, this.#ends.get(name));
      joined.verdicts.push(verdict);
      joined.isSettled &&= before?.isSettled === true;
      if (before === undefined) continue;
      const takesFailure = when === 'EDGE_WHEN_FAILURE' || when === 'EDGE_WHEN_ALWAYS';
      if (verdict === 'TAKEN') {
        joined.inherits |= before.handles;
        joined.followsAnyEnd ||= takesFailure;
        if (when === 'EDGE_WHEN_FAILURE') joined.awaits |= before.failure;
      } else if (takesFailure) joined.cutBy |= before.cutBy;
      else {
        joined.cutBy |= before.cutBy | before.failure;
        joined.missing |= before.cutBy;
      }
    }
    return joined;
  }
}

function isWait({ job, for_each: each }: Step): boolean {
  return Boolean(job?.wait) && !each;
}

/** Whether the result of a step is that of a wait, also through the last steps of nested workflows. */
function endsInWait({ job }: Step): boolean {
  const steps = job?.workflow?.steps ?? [];
  const followed = new Set(
    steps.flatMap(({ after = [] }) => after.flatMap(({ step, when }) => (when === 'EDGE_WHEN_FAILURE' ? [] : step))),
  );
  const isPause = ({ job: inner }: Step): boolean => Boolean(inner?.wait && !inner.wait.approval && !inner.wait.signal);
  return Boolean(job?.wait) || steps.some((step) => !followed.has(step.name) && !isPause(step) && endsInWait(step));
}

function isOpen(state: StepState): boolean {
  return state === 'WAITING' || state === 'READY';
}

/** The state that the edges of a step give it. FAILED: it depends on a condition that cannot be decided. */
function stateBy({ verdicts, missing, isSettled }: JoinedEdges, handles: Failures, any: boolean): StepState {
  if (verdicts.length === 0 || (any && verdicts.includes('TAKEN'))) return 'READY';
  if (verdicts.includes('OPEN')) return 'WAITING';
  if (!any && verdicts.includes('REFUSED')) return 'SKIPPED';
  // A handler further up may still end.
  if (!any && (missing & ~handles) !== 0n) return isSettled ? 'SKIPPED' : 'WAITING';
  if (verdicts.includes('UNDECIDABLE')) return 'FAILED';
  return verdicts.includes('TAKEN') ? 'READY' : 'SKIPPED';
}

/** Whether the end of a step meets an edge from it. */
export function meetsEdge(edge: Edge, step: Step, begun: BegunStep): boolean {
  return judge(edge, { state: begun.end ?? 'READY', step }, begun) === 'TAKEN';
}

function judge(edge: Edge, { state, step }: Pick<PlannedStep, 'state' | 'step'>, end: BegunStep | undefined): Verdict {
  const { result = '', cause } = end ?? {};
  const { when = 'EDGE_WHEN_UNSPECIFIED', conditions = [] } = edge;
  if (isOpen(state)) return 'OPEN';
  if (state === 'SKIPPED') return when === 'EDGE_WHEN_ALWAYS' ? 'TAKEN' : 'IGNORED';
  // A handler must not make up for work that may be done.
  if (when === 'EDGE_WHEN_FAILURE' && isUnknownEnd(cause)) return 'REFUSED';
  // A plain edge from a wait asks for its signal or approval.
  const isOptional = step.optional === true && state === 'FAILED' && (!endsInWait(step) || conditions.length > 0);
  const takesFailure =
    when === 'EDGE_WHEN_FAILURE' || when === 'EDGE_WHEN_ALWAYS' || (isOptional && when === 'EDGE_WHEN_UNSPECIFIED');
  if (state === 'FAILED' ? !takesFailure : when === 'EDGE_WHEN_FAILURE') return 'REFUSED';
  if (conditions.length === 0) return 'TAKEN';
  if (state === 'ASSUMED' || isTruncatedResult(result)) return 'UNDECIDABLE';
  return conditions.every((condition) => meetsCondition(condition, result)) ? 'TAKEN' : 'REFUSED';
}
