import {
  nameOfPeriod,
  type PeriodRule,
  periodRuleOf,
  unitOfPeriod,
  zonesDisagree,
} from '../../../../shared/calendar/data-period.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { timeOfId } from '../../../../shared/ids.ts';
import { dayMs } from '../../../../shared/schedule/civil-date.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { join, type JoinStore, keptOf } from '../../features/schedules/followers/join.ts';
import { triggerAdvice } from '../../features/schedules/periods/edit-warnings.ts';
import { type Periods, type RanSlots, ranSlotsOf } from '../../features/schedules/periods/periods.ts';
import { followedTime, type LastRun, type RunPeriod, runPeriodOf, withPeriods } from '../../core/reads/run-periods.ts';
import { newestRuns } from '../../store/find-runs.ts';
import type { ScheduleRow } from '../../store/schedule-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { Finding, Problem } from './problem.ts';
import type { Check } from './rechecks.ts';
import { misnamedSchedule } from '../../features/schedules/followers/misnamed-schedules.ts';

export interface FollowerCheckDeps {
  store: JoinStore & WithStatus<'findInstance'>;
  scheduler: { periods: Pick<Periods, 'find'> };
  clock: Clock;
}

/**
 * A follower as `subject`, and the run that should have started it. Without a run, the leader has changed, and may
 * have run while it did not name the follower.
 */
export interface Unstarted extends Pick<Problem, 'node_group' | 'subject' | 'instance_id'> {
  leader: string;
}

/** A success of a leader, and what is wrong. */
interface Miss {
  id: string;
  cause: string;
}

type Success = LastRun & RunPeriod;

const maxSuspects = 1_000;
/** Maximum successes of a leader that are compared with the periods of its follower. */
const maxComparedRuns = 200;
/** Age up to which a success counts beyond the retention. An older period may have been done in another way. */
const keptSuccessMs = 62 * dayMs;

/**
 * Reports followers without a schedule until it exists or the leader is corrected; after a plain job, for a day. One
 * that runs each period once must also have run for the periods that it has missed.
 */
export class MissingFollowers {
  readonly #deps: FollowerCheckDeps;
  readonly #suspects = new Map<string, Unstarted>();

  constructor(deps: FollowerCheckDeps) {
    this.#deps = deps;
  }

  add({ node_group, subject, instance_id, leader }: Unstarted): void {
    const name = `follower ${node_group} ${subject} ${leader}`;
    // Changed leaders leave room for known misses, and give way to them.
    if (this.#suspects.size >= (instance_id ? maxSuspects : maxSuspects / 2)) return;
    if (!this.#suspects.get(name)?.instance_id) this.#suspects.set(name, { node_group, subject, instance_id, leader });
  }

  checks(open: readonly Problem[]): [string, Check][] {
    for (const problem of open)
      if (problem.kind === 'FOLLOWER_MISSING') this.add({ ...problem, leader: problem.values['leader'] ?? '' });
    return Array.from(this.#suspects, ([name, suspect]) => [name, () => this.#check(name, suspect)]);
  }

  async #check(name: string, suspect: Unstarted): Promise<Finding[]> {
    const { node_group, subject, leader } = suspect;
    const miss = await this.#find(suspect);
    if (this.#suspects.get(name) === suspect) this.#suspects.delete(name);
    if (miss === undefined) return [];
    const found = { node_group, subject, instance_id: miss.id };
    this.add({ ...found, leader });
    return [{ kind: 'FOLLOWER_MISSING', ...found, values: { leader }, cause: `${leader} has succeeded${miss.cause}` }];
  }

  async #find(suspect: Unstarted): Promise<Miss | undefined> {
    const { node_group: group, subject, instance_id: id } = suspect;
    const { store, clock } = this.#deps;
    const follower = await store.status.findSchedule(group, subject);
    if (follower === undefined && id === '') return undefined;
    const leader = await store.status.findSchedule(group, suspect.leader);
    const job = leader?.job && decodeJob(leader.job);
    const joined = follower?.job ? decodeJob(follower.job).follows_all : [];
    const misjoined = id && (await misnamedSchedule(store, group, joined));
    if (misjoined) return unstarted(id, `follows_all ${misjoined}`);
    if (follower) return this.#missedPeriod(suspect, follower, leader, job);
    const isWanted = job
      ? job.followers.includes(subject)
      : clock.now() - ((await store.status.findInstance({ id }))?.endedAt ?? -Infinity) < dayMs;
    const misnamed = await misnamedSchedule(store, group, [subject]);
    if (isWanted)
      return unstarted(
        id,
        misnamed ? `followers ${misnamed}` : 'create the schedule, or correct its name in followers',
      );
    // A corrected name may be among them.
    for (const each of job?.followers ?? []) this.add({ ...suspect, subject: each });
    return undefined;
  }

  /** Finds the oldest success of a leader for whose period the follower has had no run, and will have none. */
  async #missedPeriod(
    { node_group: nodeGroup, instance_id: id, leader: taskId }: Unstarted,
    follower: ScheduleRow,
    leader: ScheduleRow | undefined,
    leaderJob: Job__Output | undefined,
  ): Promise<Miss | undefined> {
    const { store, scheduler, clock } = this.#deps;
    const facts = await scheduler.periods.find(follower);
    const record = facts && ranSlotsOf(follower, facts, clock.now());
    if (facts === undefined || record === undefined) return undefined;
    const [job, { rule, ran, ledger }] = [decodeJob(facts.job), record];
    const successes = await this.#successes({ nodeGroup, taskId, sched: leader?.sched });
    const isFollowed = leaderJob?.followers.includes(follower.taskId);
    const displaced = isFollowed && displacedRun(successes.at(-1), periodRuleOf(leaderJob ?? {}), rule);
    if (displaced) return displaced;
    // Without a known miss, only periods after its first one count. Own times may have skipped some on purpose.
    const firstSlot = id ? -Infinity : ((ledger ? undefined : ran.ranges[0]?.[0]) ?? Infinity);
    // A tracker may have died before it has reported an earlier miss.
    const since = id ? Math.min(timeOfId(id), leader && isFollowed ? leader.createdAt : Infinity) : 0;
    for (const run of successes.filter(({ endedAt }) => endedAt >= since)) {
      const { period } = runPeriodOf(job, followedTime(rule, run));
      const slot = period && unitOfPeriod(rule, period);
      if (slot === undefined || slot < firstSlot || !isOwed(record, slot, follower)) continue;
      const all = job.follows_all;
      if (all.length === 0 || (await join(store, { ...run, taskId, isManual: false }, follower, all, rule)))
        return unstarted(run.id, triggerAdvice(rule, [slot]));
    }
    return undefined;
  }

  /** Reads the last successes of a leader, oldest first. */
  async #successes(leader: Parameters<typeof keptOf>[1]): Promise<Success[]> {
    const { store, clock } = this.#deps;
    const { nodeGroup, taskId } = leader;
    const rows = await newestRuns(store, { nodeGroup, taskId, states: ['SUCCEEDED'] }, maxComparedRuns, 3);
    const kept = (await keptOf(store, leader)).filter(
      ({ state, endedAt }) => state === 'SUCCEEDED' && clock.now() - endedAt < keptSuccessMs,
    );
    return [...kept, ...(await withPeriods(store, rows))].toSorted((a, b) => a.endedAt - b.endedAt);
  }
}

function unstarted(id: string, advice: string): Miss {
  return { id, cause: `, but could not start this downstream schedule; ${advice}` };
}

function isOwed({ ran, ledger }: RanSlots, slot: number, { createdAt }: ScheduleRow): boolean {
  const time = ledger?.times.firstFrom(slot);
  return !ran.has(slot) && (ledger === undefined || (time?.slot === slot && time.at < createdAt));
}

/** Reports a follower that its zone puts a period behind its leader, or ahead. */
function displacedRun(run: Success | undefined, leader: PeriodRule | undefined, own: PeriodRule): Miss | undefined {
  if (run === undefined || leader === undefined || !zonesDisagree(leader, own, run.nominal)) return undefined;
  const [done, started] = [leader, own].map((rule) => nameOfPeriod(rule, run.nominal));
  return {
    id: run.id,
    cause: ` for the period of ${done}, but starts this downstream schedule for ${started}; give both schedules the same time_zone`,
  };
}
