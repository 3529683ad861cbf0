import type { NewJob } from '../../services/job-client/index.ts';
import { keyedGroupsOf, limitedKeys, orderedKey } from './keys.ts';
import type { Random } from './random.ts';

/** A job of the load, and when it is cancelled. */
export interface PlannedJob {
  job: Pick<NewJob, 'node_group' | 'type'> & Partial<NewJob>;
  /** Time from the ack to the cancel. */
  cancelAfterMs?: number;
}

interface Kind {
  weight: number;
  job: PlannedJob;
}

/**
 * Makes the next job of a mix of mostly quick jobs, which also has every other way in which a job can end. `trueNow` is
 * the wall time in milliseconds.
 */
export function nextJob(random: Random, groups: readonly string[], trueNow: number): PlannedJob {
  const node_group = random.pick(groups);
  const need_feedback = random.next() < 0.8;
  const base = { node_group, need_feedback };
  const slow = { ...base, type: 'slow', payload: `${random.whole(50, 1_000)}` };
  const kinds: Kind[] = [
    { weight: 64, job: { job: { ...base, type: 'quick' } } },
    { weight: 8, job: { job: slow } },
    {
      weight: 6,
      job: { job: { ...base, type: 'quick', trigger_time: Math.round(trueNow) + random.whole(500, 5_000) } },
    },
    {
      weight: 6,
      job: {
        job: {
          ...base,
          type: 'fail',
          payload: `${random.whole(1, 2)}`,
          max_retry_times: random.whole(1, 2),
          retry_policy: { delay: random.whole(1, 1_000), jitter: 0.5 },
        },
      },
    },
    { weight: 4, job: { job: { ...base, type: 'later', max_retry_times: 1 } } },
    { weight: 3, job: { job: { ...base, type: 'map', payload: `${random.whole(1, 8)}`, max_lost: 1_000 } } },
    {
      weight: 3,
      job: {
        job: { ...base, type: 'cut', payload: 'all', sharding: { count: random.whole(1, 6) }, max_lost: 1_000 },
      },
    },
    { weight: 1, job: { job: { ...base, type: 'cut', sharding: { broadcast: true } } } },
    { weight: 2, job: { job: { ...slow, placement: { order: 'HASH', key: `${random.whole(1, 9)}`, wait: true } } } },
    { weight: 2, job: { job: { ...slow, placement: { order: 'TURN', key: 'turn', max_per_node: 3 } } } },
    { weight: 2, job: { job: { ...slow, placement: { resources: { cpu: random.pick([0.5, 1, 4]) } } } } },
    { weight: 7, job: { job: { ...slow, on_worker_loss: 'FAIL' } } },
    { weight: 3, job: { job: { ...base, type: 'slow', payload: '1500' }, cancelAfterMs: random.whole(0, 1_000) } },
    {
      weight: 2,
      job: {
        job: { ...base, type: 'fail', payload: '9', max_retry_times: 9, retry_policy: { delay: 300 } },
        cancelAfterMs: random.whole(0, 2_000),
      },
    },
  ];
  return random.weighted([...kinds, ...keyedKinds(random, groups, need_feedback)]).job;
}

/** Jobs with keys. They go to few groups, so that they meet their limits. */
function keyedKinds(random: Random, groups: readonly string[], need_feedback: boolean): Kind[] {
  const base = { node_group: random.pick(keyedGroupsOf(groups)), need_feedback };
  const slow = { ...base, type: 'slow', payload: `${random.whole(300, 900)}` };
  const retried = { ...base, type: 'fail', payload: '1', max_retry_times: 1, retry_policy: { delay: 500 } };
  return [
    { limit_key: random.pick(limitedKeys), weight: 4 },
    { limit_key: orderedKey, weight: 1 },
  ].flatMap(({ limit_key, weight }) => [
    { weight: 0.7 * weight, job: { job: { ...slow, limit_key } } },
    { weight: 0.2 * weight, job: { job: { ...retried, limit_key } } },
    { weight: 0.1 * weight, job: { job: { ...slow, limit_key }, cancelAfterMs: random.whole(0, 1_000) } },
  ]);
}
