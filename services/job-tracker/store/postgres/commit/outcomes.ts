/** Reads the result of a commit. Each transition begins with the outcome of having had no effect, and the rows change that. */
import { policyOf } from '../../common/policy-text.ts';
import { runStateOf } from '../../common/run-state-columns.ts';
import { sameJob } from '../../common/same-job.ts';
import { storedTypeClash } from '../../common/type-clash.ts';
import { heldByKeyUntil, type HeldRun } from '../../key-store.ts';
import type { NewlyReady } from '../../queue-rows.ts';
import { firstAnswers } from '../../request-store.ts';
import type { AlterOutcome, Enroll, FireOutcome } from '../../schedule-store.ts';
import type { Admit, CancelOutcome, Outcome, Placement, Transition } from '../../transitions.ts';

/** A row that `own.commit` returns. `ord` is the position of its transition in the batch, from 1. */
export type OutcomeRow = { ord: number } & (
  | ({ kind: 'ready' } & ReadyColumns)
  /** Members of the outcome, by their names. */
  | { kind: 'set' | 'admittedBeside'; members: object }
  /** The same members for the outcomes of several transitions, whose ords are the numbers. */
  | { kind: 'setEach'; members: object; numbers: number[] }
  /** Admits whose id and task were free. The first half of the numbers are their ords, the second half their arrivals. */
  | { kind: 'admitted'; numbers: number[] }
  /** Starts and reassigns that were applied. The numbers are their ords. */
  | { kind: 'handedOut'; numbers: number[] }
  | { kind: 'job'; job: Buffer }
  | { kind: 'runState'; checkpoint: string | null; members: { signals: string | null } }
  | { kind: 'heldByKey'; members: HeldRun }
  /** The task of a submission belongs to the run or schedule with this id. */
  | { kind: 'duplicate'; id: string }
  | { kind: 'otherType'; id: string; type: string }
  /** The id of a submission is stored already. `job` is the stored job, if its bytes differ. */
  | { kind: 'repeated'; members: { answer: number; existingId: string | null }; job: Buffer | null }
  | { kind: 'cancelled'; members: CancelOutcome['cancelled'][number] }
  | { kind: 'cancelling'; members: CancelOutcome['cancelling'][number] }
  | { kind: 'alreadyEnded'; id: string }
  | { kind: 'runsMade'; members: MadeRuns }
);

type FireRun = FireOutcome['runs'][number];

/** The runs of several fires. Each array has one element for each run. */
interface MadeRuns {
  ords: number[];
  seqs: number[];
  placements: FireRun['placement'][];
}

/** A run that has become ready. Its numbers are an array, because JSON would cost three times as much for these many rows. */
interface ReadyColumns {
  numbers: [
    seq: number,
    priority: number,
    dueAt: number,
    attempts: number,
    retryTimes: number,
    lostTimes: number,
    scheduledAt: number,
  ];
  id: string;
  node_group: string;
  type: string;
  policy: string | null;
  job: Buffer | null;
}

/** Whether the id or the task of a submission was in use. */
export function isClash({ kind }: OutcomeRow): boolean {
  return kind === 'admittedBeside' || kind === 'duplicate' || kind === 'otherType' || kind === 'repeated';
}

/** Returns the outcomes of a batch, one for each transition. */
export function outcomesOf(transitions: readonly Transition[], rows: readonly OutcomeRow[]): Outcome[] {
  const outcomes = new Outcomes(transitions);
  for (const row of rows) outcomes.add(row);
  const unanswered = outcomes.all.findIndex(
    (each) => (each.kind === 'admit' || each.kind === 'enroll') && !each.result,
  );
  if (unanswered >= 0) throw new Error(`the store did not answer for transition ${unanswered + 1} of a commit`);
  return outcomes.all;
}

class Outcomes {
  readonly all: Outcome[];
  readonly #transitions: readonly Transition[];

  constructor(transitions: readonly Transition[]) {
    this.#transitions = transitions;
    this.all = transitions.map(withoutEffect) as Outcome[];
  }

  add(row: OutcomeRow): void {
    switch (row.kind) {
      case 'set':
      case 'admittedBeside':
        return this.#set(row.ord, withoutNulls(row.members));
      case 'setEach':
        for (const ord of row.numbers) this.#set(ord, row.members);
        return;
      case 'admitted':
        return this.#addAdmitted(row.numbers);
      case 'handedOut':
        for (const ord of row.numbers) this.#set(ord, this.#outcome(ord).kind === 'start' ? started : applied);
        return;
      case 'job':
        return this.#set(row.ord, { job: row.job });
      case 'runState':
        return this.#set(row.ord, runStateOf({ checkpoint: row.checkpoint, signals: row.members.signals }));
      case 'ready':
        return this.#addReady(row.ord, readyOf(row));
      case 'heldByKey':
        return this.#addHeld(row.ord, row.members);
      case 'duplicate':
        return this.#set(row.ord, { result: 'duplicate', existingId: row.id });
      case 'otherType':
        return this.#set(row.ord, storedTypeClash(this.#submission(row.ord), row));
      case 'repeated': {
        if (row.job !== null && !sameJob(row.job, this.#submission(row.ord).job))
          return this.#set(row.ord, { result: 'conflict' });
        const first = firstAnswers[row.members.answer];
        return this.#set(row.ord, { result: 'again', first, existingId: row.members.existingId ?? '' });
      }
      case 'cancelled':
        this.#outcome<CancelOutcome>(row.ord).cancelled.push(withoutNulls(row.members));
        return;
      case 'cancelling': {
        const outcome = this.#outcome<CancelOutcome | AlterOutcome>(row.ord);
        (outcome.kind === 'alter' ? outcome.running : outcome.cancelling).push(row.members);
        return;
      }
      case 'alreadyEnded':
        this.#outcome<CancelOutcome>(row.ord).ended.push(row.id);
        return;
      case 'runsMade':
        return this.#addRuns(row.members);
      default:
        throw new Error(`the store answered a commit with a row of kind ${(row as OutcomeRow).kind}`);
    }
  }

  #addRuns({ ords, seqs, placements }: MadeRuns): void {
    for (const [at, ord] of ords.entries())
      this.#outcome<FireOutcome>(ord).runs.push({ seq: seqs[at], placement: placements[at] } as FireRun);
  }

  #addAdmitted(numbers: readonly number[]): void {
    const count = numbers.length / 2;
    for (let at = 0; at < count; at++) {
      const ord = numbers[at] as number;
      const seq = numbers[count + at] as number;
      this.all[ord - 1] = { kind: 'admit', result: 'accepted', seq, placement: placementOf(this.#submission(ord)) };
    }
  }

  #addReady(ord: number, ready: NewlyReady): void {
    const outcome = this.#outcome(ord);
    if (outcome.kind === 'promote') outcome.ready.push(ready);
    else this.#set(ord, { ready });
  }

  #addHeld(ord: number, held: HeldRun): void {
    const outcome = this.#outcome(ord);
    if (outcome.kind !== 'promote') return this.#set(ord, { waitingUntil: heldByKeyUntil });
    outcome.held ??= [];
    outcome.held.push(held);
  }

  #set(ord: number, members: object): void {
    Object.assign(this.#outcome(ord), members);
  }

  #outcome<T extends Outcome = Outcome>(ord: number): T {
    return this.all[ord - 1] as T;
  }

  /** An enroll has all members of an admit that are read here. */
  #submission(ord: number): Admit {
    return this.#transitions[ord - 1] as Admit;
  }
}

const started = { started: true };
const applied = { applied: true };

/** SQL has NULL for an optional member that is missing. */
function withoutNulls<T extends object>(members: T): T {
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== null)) as T;
}

/** The outcome of a transition that had no effect. An admit and an enroll always get a row with their result. */
function withoutEffect(t: Transition): Outcome | Pick<Admit | Enroll, 'kind'> {
  switch (t.kind) {
    case 'admit':
    case 'enroll':
      return { kind: t.kind };
    case 'start':
      return { kind: 'start', started: false };
    case 'reassign':
    case 'finish':
    case 'passMessages':
      return { kind: t.kind, applied: false };
    case 'cancel':
      return { kind: 'cancel', cancelled: [], cancelling: [], ended: [] };
    case 'promote':
      return { kind: 'promote', ready: [], nextDueAt: undefined };
    case 'late':
      return { kind: 'late', known: false };
    case 'limit':
    case 'limitKey':
    case 'hurry':
    case 'rest':
    case 'freeKey':
    case 'see':
      return { kind: t.kind };
    case 'save':
      return { kind: 'save', isCurrent: false };
    case 'signal':
    case 'message':
      return { kind: t.kind, result: 'refused' };
    case 'fire':
      return { kind: 'fire', applied: false, again: false, runs: [] };
    case 'alter':
      return { kind: 'alter', result: 'unknown', sched: 0, version: 0, cancelled: [], running: [] };
    case 'endRuns':
      return { kind: 'endRuns', cancelled: [], left: false };
    case 'release':
      return { kind: 'release', ready: undefined };
  }
}

/** The placement of a job whose task was free. A further row corrects it if its key has refused its start. */
function placementOf({ dueAt, createdAt, start, policy }: Admit): Placement {
  if (dueAt > createdAt) return 'waiting';
  if (start !== undefined) return 'started';
  return policy.limitKey === undefined ? 'ready' : 'heldByKey';
}

function readyOf({ numbers, id, node_group, type, policy, job }: ReadyColumns): NewlyReady {
  const [seq, priority, dueAt, attempts, retryTimes, lostTimes, scheduledAt] = numbers;
  return {
    nodeGroup: node_group,
    id,
    seq,
    type,
    priority,
    dueAt,
    scheduledAt,
    attempts,
    retryTimes,
    lostTimes,
    policy: policyOf(policy),
    job: job ?? undefined,
  };
}
