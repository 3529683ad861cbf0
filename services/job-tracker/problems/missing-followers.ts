import { periodRuleOf, unitOfPeriod } from '../../../shared/calendar/data-period.js';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { dayMs } from '../../../shared/schedule/civil-date.js';
import type { Clock } from '../../../shared/time/clock.js';
import { triggerAdvice } from '../schedule/periods/edit-warnings.js';
import { isForPastPeriod, periodOfRow, runPeriodOf } from '../schedule/periods/run-periods.js';
import { SlotSet } from '../schedule/periods/slot-set.js';
import { kindOf } from '../schedule/periods/slots.js';
import { inheritedFrom, parseLedger } from '../schedule/periods/stored-ledger.js';
import type { ScheduleRow } from '../store/schedule-store.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';
import type { Finding, Problem } from './problem.js';
import type { Check } from './rechecks.js';

type Store = WithStatus<'findInstance' | 'findSchedule'>;

/** A follower as `subject`, and the run that should have started it. */
export type Unstarted = Pick<Problem, 'node_group' | 'subject' | 'instance_id'>;

const maxSuspects = 1_000;

/**
 * Reports followers without a schedule until it exists or the leader is corrected; after a plain job, for a day. One
 * that only leaders start must also have run for the period that it has missed.
 */
export class MissingFollowers {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #suspects = new Map<string, Unstarted>();

  constructor(store: Store, clock: Clock) {
    [this.#store, this.#clock] = [store, clock];
  }

  add({ node_group, subject, instance_id }: Unstarted): void {
    const name = `follower ${node_group} ${subject}`;
    if (this.#suspects.size < maxSuspects && !this.#suspects.has(name))
      this.#suspects.set(name, { node_group, subject, instance_id });
  }

  checks(open: readonly Problem[]): [string, Check][] {
    for (const problem of open) if (problem.kind === 'FOLLOWER_MISSING') this.add(problem);
    return Array.from(this.#suspects, ([name, suspect]) => [name, () => this.#check(name, suspect)]);
  }

  async #check(name: string, suspect: Unstarted): Promise<Finding[]> {
    const { status } = this.#store;
    const run = await status.findInstance({ id: suspect.instance_id });
    const follower = run && (await status.findSchedule(suspect.node_group, suspect.subject));
    const advice = run && (follower ? owedPeriod(run, follower) : await this.#missingSchedule(run, suspect.subject));
    if (advice) {
      const cause = `${run.taskId} has succeeded, and could not start it; ${advice}`;
      return [{ kind: 'FOLLOWER_MISSING', ...suspect, cause }];
    }
    this.#suspects.delete(name);
    return [];
  }

  async #missingSchedule(run: InstanceRow, follower: string): Promise<string | undefined> {
    const leader = (await this.#store.status.findSchedule(run.nodeGroup, run.taskId))?.job;
    const now = this.#clock.now();
    const isWanted = leader ? decodeJob(leader).followers.includes(follower) : now - (run.endedAt || now) < dayMs;
    return isWanted ? 'create the schedule, or correct the followers' : undefined;
  }
}

/** Says how to run the period of a leader's run, if the follower has no times of its own and has not run for it. */
function owedPeriod(run: InstanceRow, follower: ScheduleRow): string | undefined {
  const job = decodeJob(follower.job ?? Buffer.alloc(0));
  const rule = periodRuleOf(job);
  const own = runPeriodOf(job, periodOfRow(decodeJob(run.job ?? Buffer.alloc(0)), run).nominal);
  const slot = rule && own.period && isForPastPeriod(job, own) ? unitOfPeriod(rule, own.period) : undefined;
  if (rule === undefined || slot === undefined) return undefined;
  const { ran } = inheritedFrom(parseLedger(follower.periods), kindOf(rule));
  return new SlotSet(ran).has(slot) ? undefined : triggerAdvice(rule, own.nominal);
}
