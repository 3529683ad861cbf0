import { expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { GroupWorkers } from '../../core/dispatch/group-workers.ts';
import { Worker } from '../../core/dispatch/worker.ts';
import { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { policyOf } from '../../store/common/policy-text.ts';
import type { TypeLimits } from '../../store/group-limits.ts';
import { queueFindings } from './group-problems.ts';

/** Returns the problems of a group whose ready jobs are an hour old. The type `bank` has the limits, and has just started a job. */
function problemsOf(limits: TypeLimits, readyTypes: string[], workerTypes: string[], hasStalled = false): string[] {
  const clock = new VirtualClock();
  const group = new OwnedGroups(100).group('shop', 0);
  group.types.update(new Map(), { types: [['bank', limits]] });
  group.types.reachedLimit('bank', clock);
  group.types.count('bank', 1);
  group.types.limited.get('bank')?.begin();
  const times = { dueAt: clock.now() - 3_600_000, scheduledAt: 0, attempts: 0, retryTimes: 0, lostTimes: 0 };
  for (const [seq, type] of readyTypes.entries())
    group.ready.insert({ seq, id: type, type, priority: 100, policy: policyOf(null), ...times });
  const workers = new GroupWorkers(clock);
  const worker = new Worker({ nodeId: 'w', incarnation: 'i' }, 'shop', 0);
  workers.add(Object.assign(worker, { types: new Set(workerTypes), confirmed: true }));
  return queueFindings(group, workers, clock, [], hasStalled).map(
    ({ kind, instance_id: id, subject }) => `${kind} ${id ?? subject}`,
  );
}

it.each<TypeLimits>([{ maxRunning: 1 }, { startsPerSecond: 1 }])(
  'jobs that wait for the limit %j of their type are no problem, and hide none of another type',
  (limits) => {
    expect(problemsOf(limits, ['bank'], ['bank'])).toEqual([]);
    expect(problemsOf(limits, ['bank', 'mail'], ['bank'])).toEqual(['BACKLOG_OLD mail', 'NO_WORKER mail']);
  },
);

it('a limited type is a problem without a worker, without a free slot, or if its jobs hang', () => {
  expect(problemsOf({ maxRunning: 1 }, ['bank'], ['mail'])).toEqual(['BACKLOG_OLD bank', 'NO_WORKER bank']);
  expect(problemsOf({ maxRunning: 2 }, ['bank'], ['bank'])).toEqual(['BACKLOG_OLD bank']);
  expect(problemsOf({ maxRunning: 1 }, ['bank'], ['bank'], true)).toEqual(['BACKLOG_OLD bank']);
});

it('a paused type is listed only while jobs wait for it', () => {
  expect(problemsOf({ isPaused: true }, ['bank'], ['mail'])).toEqual(['TYPE_PAUSED bank']);
  expect(problemsOf({ isPaused: true }, [], ['bank'])).toEqual([]);
});
