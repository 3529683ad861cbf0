import type { InstanceState } from '../grpc/generated/lts/v1/InstanceState.ts';
import { endCauseOf, type ReportedEnd } from '../job/ends/end-cause.ts';
import type { Rerun } from '../grpc/generated/lts/v1/Rerun.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { BegunStep } from './plan-steps.ts';
import { rejectionText } from './decision.ts';

/*
 * Changes by users to a running workflow are stored as parts of its run, beside its steps. The names of these parts
 * have a mark that no name of a step has:
 *
 *   check              the step
 *   check@2            the step runs again, for the second time
 *   check@succeeded    the step counts as succeeded
 *   check@skipped@2    the step does not run: the second decision about it, which replaces the first
 *   check@undecided@3  the decisions are taken back
 *   @hold1             no step begins until this part has ended
 *
 * The worker of the workflow adds two more:
 *
 *   check@failed       the step keeps its failure from the run that this one repeats. It is cancelled with that error
 *   @timeout           the total_timeout has passed
 *
 * Only the first two do any work. The others wait for their time, or for the end of the run.
 */
const mark = '@';
const hold = `${mark}hold`;

/** Name of the part that records the total timeout. Among the begun steps it is one that has failed. */
export const timeoutPart = `${mark}timeout`;

export const lastValidTime = 253_402_300_799_999;

/** Returns a part that only waits. When it is due, any worker that runs workflows ends it at once. */
export function waitingPart(name: string, until: number = lastValidTime): Job {
  const steps = [{ name: 'nothing', job: {}, disabled: true }];
  return { task_id: name, type: 'lts.workflow', workflow: { steps }, trigger_time: until };
}

/** Name of the part that keeps the failure of a step. */
export function failurePart(step: string): string {
  return `${step}${mark}failed`;
}

/** A user's decision about a step. */
export type Decision = (typeof decisions)[number];
const decisions = ['succeeded', 'skipped', 'undecided'] as const;

/** Name of the part that runs a step again, after `earlier` runs. */
export function repeatPart(step: string, earlier: number): string {
  return `${step}${mark}${earlier + 1}`;
}

/** Name of the part that stores a decision about a step, after `earlier` decisions. */
export function decisionPart(step: string, decision: Decision, earlier: number): string {
  return [step, decision, ...(earlier === 0 ? [] : [earlier + 1])].join(mark);
}

/** The step to which a part belongs. */
export function stepOfPart(name: string): string {
  return name.split(mark)[0] ?? '';
}

/** Whether a part holds its run, so that a cancel of it releases the run. */
export function isHoldPart(name: string): boolean {
  return name.startsWith(hold);
}

/** Name of the part that holds a run, after `earlier` holds. */
export function holdPart(earlier: number): string {
  return `${hold}${earlier + 1}`;
}

/** The steps of a run, as its parts have them. */
export interface StoredSteps<Part> {
  /** The newest run of each step, by the name of the step. */
  parts: ReadonlyMap<string, Part>;
  /** Like `parts`, but including failed runs that a decision has replaced, with the number of starts of each step. */
  newest: ReadonlyMap<string, { part: Part; count: number }>;
  /** Number of user decisions about each step in this run. */
  decisionCounts: ReadonlyMap<string, number>;
  begun: ReadonlyMap<string, BegunStep>;
  /** The decisions of users, in this run and before it. */
  rerun: Required<Pick<Rerun, 'succeeded_steps' | 'skipped_steps'>>;
  /** The rejection of each step that a user has marked or skipped all the same. */
  overruled: Record<string, string>;
  /** Parts that hold the run, or have held it. */
  holds: readonly Part[];
  isHeld: boolean;
}

/** The state of a part, from its instance. */
export interface PartState {
  state: InstanceState;
  message: string;
  end_cause?: ReportedEnd['end_cause'];
  ended_at: number;
  job: { task_id: string } | null;
}

/** Reads the parts of a run, in any order. */
export function readSteps<P extends PartState>(parts: Iterable<P>, before?: Rerun | null): StoredSteps<P> {
  const newest = new Map<string, { part: P; count: number }>();
  const decided = new Map<string, { decision: string; count: number }>();
  for (const step of before?.succeeded_steps ?? []) decided.set(step, { decision: 'succeeded', count: 0 });
  for (const step of before?.skipped_steps ?? []) decided.set(step, { decision: 'skipped', count: 0 });
  const holds: P[] = [];
  const recorded = new Map<string, BegunStep>();
  for (const part of parts) {
    const name = part.job?.task_id ?? '';
    const [step = '', change = '1', number = '1'] = name.split(mark);
    if (name.startsWith(hold)) holds.push(part);
    else if (name === timeoutPart) recorded.set(name, { end: 'FAILED', result: '' });
    else if (name === failurePart(step) && Number(part.ended_at) > 0) recorded.set(step, begunStep(part));
    else if (decisions.includes(change as Decision)) {
      // Trackers before 0.15.0 store two decisions under the first number, of which the skip counts.
      const rank = Number(number) - (decided.get(step)?.count ?? 0);
      if (rank > 0 || (rank === 0 && change === 'skipped'))
        decided.set(step, { decision: change, count: Number(number) });
    } else if (Number(change) > (newest.get(step)?.count ?? 0)) newest.set(step, { part, count: Number(change) });
  }
  const stepsWith = (wanted: Decision): string[] =>
    [...decided].filter(([, { decision }]) => decision === wanted).map(([step]) => step);
  const rerun = { succeeded_steps: stepsWith('succeeded'), skipped_steps: stepsWith('skipped') };
  const replaced = new Set([...rerun.succeeded_steps, ...rerun.skipped_steps]);
  // A decision replaces a failure. A step that began at the moment of the decision counts as any other.
  const found = [...newest]
    .map(([step, { part }]) => [step, part] as const)
    .filter(([, part]) => !isSkippedWait(part))
    .filter(([step, part]) => !replaced.has(step) || begunStep(part).end !== 'FAILED');
  const rejections = new Map(Object.entries(before?.overruled ?? {}));
  for (const [step, { part }] of newest) {
    const text = replaced.has(step) ? rejectionText(part.message) : undefined;
    if (text !== undefined) rejections.set(step, text);
  }
  return {
    overruled: Object.fromEntries([...rejections].filter(([step]) => replaced.has(step))),
    parts: new Map(found),
    begun: new Map([...recorded, ...found.map(([step, part]) => [step, begunStep(part)] as const)]),
    rerun,
    newest,
    decisionCounts: new Map([...decided].map(([step, { count }]) => [step, count])),
    holds,
    isHeld: holds.some(({ ended_at: endedAt }) => Number(endedAt) === 0),
  };
}

/** Returns the state of a step from its run. */
export function begunStep(run: Omit<PartState, 'job'>): BegunStep {
  if (Number(run.ended_at) === 0) return { end: undefined, result: '' };
  if (run.state === 'INSTANCE_STATE_SUCCEEDED') return { end: 'SUCCEEDED', result: run.message };
  return { end: 'FAILED', result: run.message, cause: endCauseOf(run) };
}

/** Whether a part is a wait that its workflow has cancelled. It counts as not begun. */
export function isSkippedWait(part: PartState): boolean {
  return part.state === 'INSTANCE_STATE_CANCELLED' && endCauseOf(part) === 'END_CAUSE_WAIT_NOT_NEEDED';
}
