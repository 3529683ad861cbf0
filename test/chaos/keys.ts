import { JobClient } from '../../services/job-client/index.ts';
import type { Attempt__Output } from '../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { Admin } from '../harness/cluster/admin.ts';
import { eventually } from '../kit/eventually.ts';

/** Keys under the limits for each key. */
export const limitedKeys = ['customer-1', 'customer-2'];
/** The key whose jobs run one after the other. */
export const orderedKey = 'account';
const keyMaxRunning = 2;
const keyStartsPerSecond = 5;

/** The faults set clocks wrong by this much, and a tracker on SQLite stores the times of its own clock. */
const clockErrorMs = 3_600_000;
/** Overlap that does not count, since a tracker corrects its clock by that of the store. Keyed jobs run longer. */
const clockToleranceMs = 200;

/** Returns the groups that get jobs with keys. */
export const keyedGroupsOf = (groups: readonly string[]): string[] => groups.slice(0, 4);

/** Sets the limits of the keys. Call this before the first job. */
export async function limitKeys(trackers: string[], groups: readonly string[]): Promise<void> {
  const client = new JobClient({ trackers });
  const ofEach = { key_max_running: keyMaxRunning, key_starts_per_second: keyStartsPerSecond };
  try {
    for (const node_group of keyedGroupsOf(groups)) {
      await eventually(() => client.limits.setGroup({ node_group, ...ofEach }));
      await eventually(() => client.limits.setKey({ node_group, limit_key: orderedKey, in_order: true }));
    }
  } finally {
    await client.close();
  }
}

/** A stored run of a key. */
export interface KeyedRun {
  id: string;
  attempts: Pick<Attempt__Output, 'attempt' | 'fencing_token' | 'assigned_at' | 'ended_at'>[];
}

/** Result of the check of one key. */
export interface KeyVerdict {
  violations: string[];
  starts: number;
  /** Number of starts that took the last place of the key. */
  startsAtLimit: number;
}

/**
 * Checks the stored attempts of a key against its limit and its order. `runs` are in the order of their acceptance.
 * Fencing tokens give the order of the starts, so the stored times only have to tell which attempts had ended by then.
 */
export function judgeKey(runs: readonly KeyedRun[], maxRunning: number, inOrder: boolean): KeyVerdict {
  const starts = runs
    .flatMap(({ id, attempts }, place) => attempts.map((each) => ({ ...each, place, name: `${id}#${each.attempt}` })))
    .sort((a, b) => a.fencing_token - b.fencing_token);
  const verdict: KeyVerdict = { violations: [], starts: starts.length, startsAtLimit: 0 };
  let running: typeof starts = [];
  for (const [index, start] of starts.entries()) {
    running = running.filter((earlier) => wasRunningAt(earlier, start.assigned_at));
    if (running.length >= maxRunning)
      verdict.violations.push(`${start.name} began beside ${running.map(({ name }) => name).join(', ')}`);
    if (running.push(start) === maxRunning) verdict.startsAtLimit += 1;
    const previous = starts[index - 1];
    if (inOrder && previous !== undefined && previous.place > start.place)
      verdict.violations.push(`${previous.name} began before ${start.name}, which was accepted earlier`);
  }
  return verdict;
}

/** An end that is further ahead than the attempt has lasted lies in the past, by more than half an error of a clock. */
function wasRunningAt({ assigned_at: begin, ended_at: end }: KeyedRun['attempts'][number], time: number): boolean {
  const leftMs = leadMs(end, time);
  return end === 0 || (leftMs > clockToleranceMs && leftMs <= leadMs(end, begin) + clockToleranceMs);
}

/** Returns by how much a time is later than another, without whole errors of a clock. */
function leadMs(time: number, other: number): number {
  return time - other - Math.round((time - other) / clockErrorMs) * clockErrorMs;
}

/** Reads the attempts of all keyed runs, and checks each key. A key that never ran is a violation, too. */
export async function checkKeys(
  admin: Admin,
  groups: readonly string[],
): Promise<{ violations: string[]; summary: string }> {
  const all: KeyVerdict = { violations: [], starts: 0, startsAtLimit: 0 };
  for (const group of keyedGroupsOf(groups)) {
    const accepted = (await admin.instances({ node_group: group, with_jobs: true })).toReversed();
    for (const key of [...limitedKeys, orderedKey]) {
      const runs: KeyedRun[] = [];
      for (const { instance_id: id, job } of accepted)
        if (job?.limit_key === key) runs.push({ id, attempts: await admin.attempts(id) });
      const inOrder = key === orderedKey;
      const { violations, starts, startsAtLimit } = judgeKey(runs, inOrder ? 1 : keyMaxRunning, inOrder);
      if (starts === 0) violations.push('no job has run');
      all.violations.push(...violations.map((text) => `key ${key} of ${group}: ${text}`));
      all.starts += starts;
      if (!inOrder) all.startsAtLimit += startsAtLimit;
    }
  }
  const summary = `checked ${all.starts} starts of jobs with keys; ${all.startsAtLimit} reached the limit of ${keyMaxRunning}`;
  return { violations: all.violations, summary };
}
