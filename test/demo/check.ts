import type { JobResult } from '../../services/job-client/index.ts';
import type { Instance__Output } from '../../shared/grpc/generated/lts/v1/Instance.ts';
import { addUp, type FileCount, type Totals } from './count.ts';
import { poisonAttempts } from './jobs.ts';
import type { TimedResult } from './runners.ts';

/** Results of the demonstration. */
export interface Seen {
  /** By task_id. */
  results: ReadonlyMap<string, JobResult>;
  /** By task_id. */
  instances: ReadonlyMap<string, Instance__Output>;
  /** Direct counts by path. */
  direct: ReadonlyMap<string, FileCount>;
}

/** Totals of the workers, and all differences. */
export interface Verdict {
  byWorkers: Totals;
  directly: Totals;
  faults: string[];
}

const latestStartMs = 1_000;

/** Compares the results of the workers with direct counts, and checks each special job. */
export function check({ results, instances, direct }: Seen): Verdict {
  const faults: string[] = [];
  const expect = (holds: boolean, fault: string): void => {
    if (!holds) faults.push(fault);
  };
  const count = results.get('count');
  expect(count?.state === 'INSTANCE_STATE_SUCCEEDED', `count ended as ${count?.state}: ${count?.message}`);
  const byWorkers =
    count?.state === 'INSTANCE_STATE_SUCCEEDED' ? (JSON.parse(count.message) as Totals) : addUp(new Map());
  const directly = addUp(direct);
  expect(
    JSON.stringify(byWorkers) === JSON.stringify(directly),
    `the totals differ: ${JSON.stringify(byWorkers)} by the workers, ${JSON.stringify(directly)} directly`,
  );
  checkSpecial(results, expect);
  for (const [taskId, instance] of instances) {
    const state = instance.parent === '' ? results.get(taskId)?.state : 'INSTANCE_STATE_SUCCEEDED';
    expect(state === instance.state, `${taskId} should be ${state} and is ${instance.state}`);
  }
  const expected = results.size + direct.size;
  expect(instances.size === expected, `${instances.size} jobs and parts are in the store, not ${expected}`);
  expect(
    [...instances.values()].some((instance) => instance.lost_times > 0),
    'the killed worker held no job: nothing was requeued',
  );
  return { byWorkers, directly, faults };
}

function checkSpecial(results: ReadonlyMap<string, JobResult>, expect: (holds: boolean, fault: string) => void): void {
  const poison = results.get('poison');
  expect(poison?.state === 'INSTANCE_STATE_FAILED', `poison ended as ${poison?.state}`);
  expect((poison?.attempt ?? 0) >= poisonAttempts, `poison had ${poison?.attempt} attempts, not ${poisonAttempts}`);
  const later = results.get('later');
  expect(
    later?.state === 'INSTANCE_STATE_SUCCEEDED' && later.attempt >= 2,
    `later ended as ${later?.state} after ${later?.attempt} attempts`,
  );
  const timed = results.get('timed');
  if (timed?.state !== 'INSTANCE_STATE_SUCCEEDED') return expect(false, `timed ended as ${timed?.state}`);
  const { dueAt, startedAt } = JSON.parse(timed.message) as TimedResult;
  // A timed job whose worker was killed starts later, with a higher attempt.
  expect(
    startedAt >= dueAt && (startedAt <= dueAt + latestStartMs || timed.attempt > 1),
    `timed was due at ${dueAt} and started at ${startedAt}`,
  );
}
