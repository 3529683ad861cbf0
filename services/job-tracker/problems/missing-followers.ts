import { decodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { dayMs } from '../../../shared/schedule/civil-date.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { WithStatus } from '../store/status-store.js';
import type { Finding, Problem } from './problem.js';
import type { Check } from './rechecks.js';

type Store = WithStatus<'findInstance' | 'findSchedule'>;

/** A follower as `subject`, and the run that should have started it. */
export type Unstarted = Pick<Problem, 'node_group' | 'subject' | 'instance_id'>;

const maxSuspects = 1_000;

/** Reports followers without a schedule until it exists or the leader is corrected; after a plain job, for a day. */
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
    const { node_group: group, subject, instance_id: id } = suspect;
    const { status } = this.#store;
    const run = (await status.findSchedule(group, subject)) ? undefined : await status.findInstance({ id });
    const leader = run && (await status.findSchedule(group, run.taskId))?.job;
    const now = this.#clock.now();
    if (run && (leader ? decodeJob(leader).followers.includes(subject) : now - (run.endedAt || now) < dayMs)) {
      const cause = `${run.taskId} has succeeded, and could not start it; create the schedule, or correct the followers`;
      return [{ kind: 'FOLLOWER_MISSING', ...suspect, cause }];
    }
    this.#suspects.delete(name);
    return [];
  }
}
