import { checkHistory, type Violation } from '../checker/check-history.ts';
import { epochOf, type Event } from '../checker/history.ts';
import type { AttemptOutcome } from '../../services/job-tracker/store/instance-state.ts';
import type { CommitBatch } from '../../services/job-tracker/store/queue-store.ts';
import type { Finish, Outcome } from '../../services/job-tracker/store/transitions.ts';
import { isManual } from '../../services/job-tracker/store/task-key.ts';
import { AheadChecks } from './ahead-checks.ts';
import { KeyChecks } from './key-checks.ts';
import { LeaseChecks } from './lease-checks.ts';
import { LimitChecks } from './limit-checks.ts';
import { PlacementChecks } from './placements.ts';
import { RefusalChecks } from './refusal-checks.ts';
import { wrongWorkflows } from './sim-workflows.ts';
import type { Tables } from './store/rows.ts';

/** Maximum number of recorded violations in one run. */
const max = 20;

/** Records the events of a run and finds broken promises. These have the numbers of docs/reference/guarantees.md. */
export class History {
  readonly violations: Violation[] = [];
  /** Called at once with each violation. */
  onViolation: (violation: Violation) => void = () => undefined;
  readonly #events: Event[] = [];
  /** The first answer to each id. */
  readonly #answers = new Map<string, string>();
  /** When the cancel of an instance was acked. */
  readonly #cancelAckedAt = new Map<string, number>();
  /** By instance and attempt: when its task was last sent. */
  readonly #sentAt = new Map<string, number>();
  /** By instance and attempt: the outcome of its run. */
  readonly #outcomes = new Map<string, string>();
  /** By partition: the highest epoch of a commit, and the tracker that made it. */
  readonly #commits = new Map<number, { epoch: number; by: string }>();
  readonly #acked = new Set<string>();
  /** When the last start of each group was committed. */
  readonly startedAt = new Map<string, number>();

  /** By group and token: the process that was master. */
  readonly #masters = new Map<string, string>();
  readonly refusals = new RefusalChecks((message) => this.violate(1, message));
  readonly limits = new LimitChecks((message) => this.violate(0, message));
  readonly keys = new KeyChecks((message) => this.violate(0, message));
  readonly leases = new LeaseChecks((promise, message) => this.violate(promise, message));
  readonly ahead = new AheadChecks((promise, message) => this.violate(promise, message));
  readonly #placements = new PlacementChecks((message) => this.violate(0, message));

  readonly #graceMs: number;
  /** Whether a process of a worker lives. */
  readonly #isAlive: (incarnation: string) => boolean;
  /** When each partition was last taken. */
  readonly #takenAt = new Map<number, number>();

  constructor(graceMs: number, isAlive: (incarnation: string) => boolean) {
    this.#graceMs = graceMs;
    this.#isAlive = isAlive;
  }

  taken(partition: number, now: number): void {
    this.#takenAt.set(partition, now);
  }

  violate(promise: number, message: string): void {
    if (this.violations.length >= max) return;
    this.violations.push({ promise, message });
    this.onViolation({ promise, message });
  }

  get acked(): ReadonlySet<string> {
    return this.#acked;
  }

  record(event: Event): void {
    this.#events.push(event);
  }

  /**
   * A submission was answered. Checks promise 2: the same id always gets the same answer. A schedule is not expected to
   * end.
   */
  answered(id: string, outcome: string, job: { atMostOnce: boolean; needFeedback: boolean } | undefined): void {
    const first = this.#answers.get(id);
    if (first !== undefined && first !== outcome) this.violate(2, `${id} was answered ${first} and then ${outcome}`);
    this.#answers.set(id, outcome);
    if (
      job === undefined ||
      first !== undefined ||
      (outcome !== 'SUBMIT_OUTCOME_ACCEPTED' && outcome !== 'SUBMIT_OUTCOME_REPLACED')
    )
      return;
    this.#acked.add(id);
    this.record({ kind: 'acked', id, atMostOnce: job.atMostOnce, needFeedback: job.needFeedback });
  }

  /** A run of a schedule was stored, which is a promise like an acknowledged job. */
  owed(id: string, schedule: { atMostOnce: boolean; needFeedback: boolean } | undefined): void {
    if (schedule !== undefined)
      this.record({ kind: 'acked', id, atMostOnce: schedule.atMostOnce, needFeedback: schedule.needFeedback });
  }

  cancelAcked(ids: readonly string[], now: number): void {
    for (const id of ids) if (!this.#cancelAckedAt.has(id)) this.#cancelAckedAt.set(id, now);
  }

  /**
   * An owner of this epoch has written a task to a stream. An attempt that an earlier owner had stored is sent again.
   */
  taskSent({ id, attempt, fence }: { id: string; attempt: number; fence: number }, epoch: number, now: number): void {
    this.#sentAt.set(`${id}/${attempt}`, now);
    if (epoch > epochOf(fence)) this.record({ kind: 'resent', id, attempt });
  }

  /**
   * A run has begun. Checks promise 10: its task was not sent after the cancel was acknowledged.
   *
   * @param waits whether it waits for parts, without a slot
   */
  began(id: string, attempt: number, fence: number, worker: number, waits: boolean): void {
    this.record({ kind: 'start', id, attempt, fence, pid: worker, waits });
    this.ahead.began(id, fence);
    const ackedAt = this.#cancelAckedAt.get(id) ?? Number.POSITIVE_INFINITY;
    if ((this.#sentAt.get(`${id}/${attempt}`) ?? 0) > ackedAt)
      this.violate(10, `attempt ${attempt} of ${id} was sent after its cancel was acked, and ran`);
  }

  /** A run has ended with this outcome. */
  ended(id: string, attempt: number, outcome: string, worker: number, waits: boolean, message = outcome): void {
    this.record({ kind: 'end', id, attempt, pid: worker, waits, result: outcome === 'SUCCESS' ? message : undefined });
    this.#outcomes.set(`${id}/${attempt}`, outcome);
  }

  /** A node acts as master of its group. Each token belongs to one node. */
  master(nodeGroup: string, token: number, incarnation: string): void {
    const name = `${nodeGroup}/${token}`;
    const first = this.#masters.get(name);
    if (first !== undefined && first !== incarnation)
      this.violate(0, `${first} and ${incarnation} were masters of ${nodeGroup} under the token ${token}`);
    this.#masters.set(name, incarnation);
  }

  /**
   * A commit has taken effect. Checks promises 3 and 4 (owners follow one another) and 10 (nothing starts after an
   * acknowledged cancel).
   */
  committed(
    by: string,
    { epochs, transitions }: CommitBatch,
    outcomes: readonly Outcome[],
    tables: Tables,
    now: number,
  ): void {
    for (const { partition, epoch } of epochs) {
      const last = this.#commits.get(partition);
      if (last !== undefined && epoch < last.epoch)
        this.violate(
          3,
          `${by} committed to partition ${partition} under epoch ${epoch} after ${last.by} did under ${last.epoch}`,
        );
      if (last !== undefined && epoch === last.epoch && by !== last.by)
        this.violate(4, `${by} and ${last.by} both committed to partition ${partition} under epoch ${epoch}`);
      if (last === undefined || epoch >= last.epoch) this.#commits.set(partition, { epoch, by });
    }
    this.refusals.committed(transitions, outcomes);
    this.limits.committed({ epochs, transitions }, outcomes, tables, now);
    this.keys.committed(tables);
    this.ahead.committed(transitions, outcomes, tables);
    this.#placements.committed({ epochs, transitions }, outcomes, tables);
    for (const [i, outcome] of outcomes.entries()) {
      const t = transitions[i];
      if (outcome.kind === 'admit' && t?.kind === 'admit' && 'placement' in outcome && outcome.placement === 'started')
        this.startedAt.set(t.nodeGroup, now);
      if (outcome.kind === 'finish' && t?.kind === 'finish' && outcome.applied && t.end.outcome === 'LOST')
        this.#checkLoss(t, tables, now);
      if (outcome.kind !== 'start' || t?.kind !== 'start' || !outcome.started) continue;
      const row = tables.rows.get(t.seq);
      if (row === undefined) continue;
      this.startedAt.set(row.nodeGroup, now);
      const { parent = '', startWithinMs = Infinity } = row.policy;
      if (t.attempt === 1 && !isManual(row.key) && t.at > row.scheduledAt + startWithinMs + 1)
        this.violate(0, `${row.id} was started after its start_within`);
      if (this.#cancelAckedAt.has(parent))
        this.violate(10, `part ${row.id} was started after the cancel of its run ${parent} was acked`);
      if (this.#cancelAckedAt.has(row.id))
        this.violate(10, `attempt ${t.attempt} of ${row.id} was committed after its cancel was acked`);
    }
  }

  /**
   * Compares the whole history with the stored data at the end. If `finished` is false, jobs may still be live, and
   * only rules that hold at any moment are checked.
   */
  check(tables: Tables, finished: boolean): void {
    const parts = new Set<string>();
    for (const row of tables.rows.values()) {
      if (row.state === 'IGNORED') continue;
      if (row.policy.parent !== undefined && parts.has(row.key)) this.violate(2, `part ${row.key} is stored twice`);
      parts.add(row.key);
      const running =
        row.state === 'EXECUTING' || row.state === 'CANCELLING'
          ? [{ attempt: row.attempts, fence: row.fence, outcome: '' }]
          : [];
      // An attempt that never began has the success that an earlier one reported late.
      const late = row.records.findLast(({ lateOutcome }) => lateOutcome === 'SUCCESS');
      const author = (row.records.at(-1)?.startedAt === 0 && late?.attempt) || row.attempts;
      for (const { attempt, outcome } of row.records)
        this.#checkOutcome(row.id, outcome === 'SUCCESS' ? author : attempt, outcome);
      const attempts = row.records.map(({ attempt, fence, outcome = '' }) => ({ attempt, fence, outcome }));
      this.record({
        kind: 'stored',
        id: row.id,
        state: row.state === 'BLOCKED' ? 'WAITING' : row.state,
        ...(row.state === 'SUCCEEDED' && { success: { attempt: author, result: row.message } }),
        attempts: [...attempts, ...running],
      });
    }
    for (const wrong of wrongWorkflows(tables)) this.violate(0, wrong);
    for (const violation of checkHistory(this.#events)) {
      const needsEnd = violation.promise === 14 || violation.message.includes(' is still ');
      if (finished || !needsEnd) this.violate(violation.promise, violation.message);
    }
  }

  /** Checks promise 5: a new owner declares no attempt lost before its living worker had the time to report it. */
  #checkLoss({ partition, seq, attempt }: Finish, tables: Tables, now: number): void {
    const { id, records } = tables.rows.get(seq) ?? { id: '', records: [] };
    const incarnation = records.at(-1)?.incarnation ?? '';
    this.leases.lost(id, attempt, incarnation, now);
    const waitedMs = now - (this.#takenAt.get(partition) ?? 0);
    if (this.#isAlive(incarnation) && waitedMs < this.#graceMs * 0.99)
      this.violate(
        5,
        `attempt ${attempt} of ${id} was declared lost ${Math.round(waitedMs)} ms after the takeover, but its worker lives`,
      );
  }

  /** Checks promise 7: the stored outcome of an attempt is that of its own run. */
  #checkOutcome(id: string, attempt: number, outcome: AttemptOutcome | undefined): void {
    if (outcome !== 'SUCCESS' && outcome !== 'FAILED' && outcome !== 'LATER' && outcome !== 'SLEEPS') return;
    const said = this.#outcomes.get(`${id}/${attempt}`) ?? 'nothing';
    if (said !== outcome) this.violate(7, `attempt ${attempt} of ${id} is stored as ${outcome}, its run said ${said}`);
  }
}
