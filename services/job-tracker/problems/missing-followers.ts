import { periodRuleOf, unitOfPeriod } from '../../../shared/calendar/data-period.js';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { dayMs } from '../../../shared/schedule/civil-date.js';
import type { Clock } from '../../../shared/time/clock.js';
import { join, type JoinStore } from '../complete/join.js';
import { triggerAdvice } from '../schedule/periods/edit-warnings.js';
import { followsPastPeriods } from '../schedule/periods/periods.js';
import { followedTime, runPeriodOf, withPeriods } from '../schedule/periods/run-periods.js';
import { SlotSet } from '../schedule/periods/slot-set.js';
import { kindOf } from '../schedule/periods/slots.js';
import { inheritedFrom, parseLedger } from '../schedule/periods/stored-ledger.js';
import { newestRuns } from '../store/find-runs.js';
import type { ScheduleRow } from '../store/schedule-store.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import type { Finding, Problem } from './problem.js';
import type { Check } from './rechecks.js';

type Store = JoinStore & WithStatus<'findInstance'>;

/** A follower as `subject`, and the run that should have started it. */
export interface Unstarted extends Pick<Problem, 'node_group' | 'subject' | 'instance_id'> {
  /** Instead of a run: a changed schedule, which may have run while it did not name the follower. */
  leader?: string;
}

/** A success of a leader, and what to do about the follower. */
interface Miss {
  run: InstanceRow;
  advice: string;
}

const maxSuspects = 1_000;
/** Maximum successes of a leader that are compared with the periods of its follower. */
const maxComparedRuns = 200;

/**
 * Reports followers without a schedule until it exists or the leader is corrected; after a plain job, for a day. One
 * that only leaders start must also have run for the periods that it has missed.
 */
export class MissingFollowers {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #suspects = new Map<string, Unstarted>();

  constructor(store: Store, clock: Clock) {
    [this.#store, this.#clock] = [store, clock];
  }

  add({ node_group, subject, instance_id, leader }: Unstarted): void {
    const name = `follower ${node_group} ${subject}`;
    // Changed leaders leave room for known misses, and give way to them.
    if (this.#suspects.size >= (leader ? maxSuspects / 2 : maxSuspects)) return;
    if (!this.#suspects.get(name)?.instance_id)
      this.#suspects.set(name, { node_group, subject, instance_id, ...(leader && { leader }) });
  }

  checks(open: readonly Problem[]): [string, Check][] {
    for (const problem of open) if (problem.kind === 'FOLLOWER_MISSING') this.add(problem);
    return Array.from(this.#suspects, ([name, suspect]) => [name, () => this.#check(name, suspect)]);
  }

  async #check(name: string, suspect: Unstarted): Promise<Finding[]> {
    const miss = await this.#find(suspect);
    if (this.#suspects.get(name) === suspect) this.#suspects.delete(name);
    if (miss === undefined) return [];
    const found = { node_group: suspect.node_group, subject: suspect.subject, instance_id: miss.run.id };
    this.add(found);
    const cause = `${miss.run.taskId} has succeeded, and could not start it; ${miss.advice}`;
    return [{ kind: 'FOLLOWER_MISSING', ...found, cause }];
  }

  async #find({ node_group: group, subject, instance_id: id, leader }: Unstarted): Promise<Miss | undefined> {
    const { status } = this.#store;
    const follower = await status.findSchedule(group, subject);
    if (leader) return follower && firstOwed(this.#store, follower, leader);
    const run = await status.findInstance({ id });
    if (run === undefined) return undefined;
    if (follower) return firstOwed(this.#store, follower, run.taskId, run.seq);
    const job = (await status.findSchedule(group, run.taskId))?.job;
    const now = this.#clock.now();
    const isWanted = job ? decodeJob(job).followers.includes(subject) : now - (run.endedAt || now) < dayMs;
    return isWanted ? { run, advice: 'create the schedule, or correct the followers' } : undefined;
  }
}

/**
 * Finds the oldest success of a leader for whose period a follower without times has had no run.
 *
 * @param fromSeq the first run that counts. Default: those after the follower's first period
 */
async function firstOwed(
  store: Store,
  follower: ScheduleRow,
  leader: string,
  fromSeq?: number,
): Promise<Miss | undefined> {
  const { nodeGroup, job: bytes = Buffer.alloc(0) } = follower;
  const job = decodeJob(bytes);
  const rule = periodRuleOf(job);
  if (rule === undefined || !followsPastPeriods(bytes, follower.createdAt)) return undefined;
  const ran = new SlotSet(inheritedFrom(parseLedger(follower.periods), kindOf(rule)).ran);
  const firstSlot = fromSeq === undefined ? (ran.ranges[0]?.[0] ?? Infinity) : -Infinity;
  const successes = await newestRuns(store, { nodeGroup, taskId: leader, states: ['SUCCEEDED'] }, maxComparedRuns, 3);
  for (const run of await withPeriods(store, successes.filter(({ seq }) => seq >= (fromSeq ?? 0)).toReversed())) {
    const { period } = runPeriodOf(job, followedTime(rule, run));
    const slot = period && unitOfPeriod(rule, period);
    if (slot === undefined || slot < firstSlot || ran.has(slot)) continue;
    const all = job.follows_all;
    if (all.length === 0 || (await join(store, { ...run, isManual: false }, follower, all, rule)))
      return { run, advice: triggerAdvice(rule, [slot]) };
  }
  return undefined;
}
