import { expect, it } from 'vitest';
import { checkJob } from '../../../../../shared/job/check-job.ts';
import { type Logger, silentLogger } from '../../../../../shared/log/logger.ts';
import { planOf, planToText } from '../../../../../shared/schedule/schedule-plan.ts';
import { followCommits } from '../../../../../test/kit/follow-commits.ts';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import { Backlog } from '../../../core/queue/backlog.ts';
import type { CommitPipeline, Settle } from '../../../core/queue/commit-pipeline.ts';
import { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { Fire, FireRun, ScheduleRow } from '../../../store/schedule-store.ts';
import { runKey } from '../../../store/task-key.ts';
import { Firing } from './firing.ts';
import { GuardedRuns } from './guarded-runs.ts';
import { PlanCache } from './plan-cache.ts';
import { UnguardedRuns } from './unguarded-runs.ts';

const clock = new VirtualClock();
const lines: unknown[] = [];
const log: Logger = { ...silentLogger, warn: (event, fields) => void lines.push([event, fields]) };
const policy = { maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false };
const scheduled = { cron_expression: '* * * * *' };

/** A due schedule while a run by hand is being committed. The outcomes of fires wait for the test. */
function fixture(isManual = true) {
  const plan = planOf(checkJob({ task_id: 't', node_group: 'g', ...scheduled }), clock.now());
  if (plan === undefined) throw new Error('no plan');
  const groups = new OwnedGroups(100);
  const load = (): void => {
    groups.adopt(
      { partition: 0, epoch: 1 },
      { groups: [], executing: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
    );
  };
  load();
  const owned = groups.partitions.get(0);
  if (owned === undefined) throw new Error('not owned');
  const stored: { fire: Fire; settle: Settle<Fire> }[] = [];
  const pipeline = {
    add: (fire: Fire, settle: Settle<Fire>) => void stored.push({ fire, settle }),
  } as unknown as CommitPipeline;
  const dispatcher = {
    expectedPolicy: (_: unknown, { policy }: { policy: object }) => policy,
    reserve: () => undefined,
    enter: () => undefined,
  } as never;
  const guarded = new GuardedRuns(() => undefined);
  const firing = new Firing({
    periods: undefined as never,
    groups,
    pipeline,
    dispatcher,
    follow: followCommits(groups),
    guarded,
    unguarded: new UnguardedRuns({ groups, guarded, store: {} as never, clock, log }),
    plans: new PlanCache(),
    calendars: {} as never,
    backlog: new Backlog(1_000),
    clock,
    newId: () => 'by-time',
    log,
  });
  const row: ScheduleRow & { nextAt: number } = {
    sched: 1,
    version: 1,
    id: 's',
    nodeGroup: 'g',
    taskId: 't',
    type: 'default',
    priority: 100,
    needFeedback: false,
    submitNodeGroup: '',
    policy,
    plan: planToText(plan),
    state: 'ACTIVE',
    nextAt: clock.now(),
    fires: 0,
    lastAt: undefined,
    createdAt: 0,
    updatedAt: 0,
    job: undefined,
  };
  const run: FireRun = {
    id: 'by-hand',
    taskKey: runKey('t', true, 'by-hand'),
    scheduledAt: clock.now(),
    held: false,
    counts: false,
  };
  if (isManual)
    firing.store(
      owned,
      row,
      1,
      {
        kind: 'fire',
        partition: 0,
        nodeGroup: 'g',
        sched: 1,
        version: 1,
        from: undefined,
        nextAt: undefined,
        over: false,
        at: clock.now(),
        runs: [run],
        passed: [],
      },
      () => undefined,
    );
  const fired: unknown[] = [];
  if (isManual) firing.fire(owned, row, (...all) => fired.push(all));
  return {
    stored,
    fired,
    load,
    firing,
    owned,
    row,
    settle: (applied: boolean) =>
      stored[0]?.settle(
        { kind: 'fire', applied, again: false, runs: applied ? [{ seq: 9, placement: 'ready' }] : [] },
        undefined,
      ),
  };
}

it('waits for the outcome of an uncommitted run, so that no time is discarded for a run that never lived', () => {
  const { stored, settle } = fixture();
  expect(stored).toHaveLength(1);
  settle(false);
  expect(stored[1]?.fire).toMatchObject({ runs: [{ id: 'by-time' }], passed: [] });
});

it('discards the time when that run was stored', () => {
  const { stored, settle } = fixture();
  settle(true);
  expect(stored[1]?.fire).toMatchObject({
    runs: [],
    passed: [{ state: 'DISCARDED', message: 'run by-hand still waits for a worker' }],
  });
});

it('leaves the fire to the next load when the partition was loaded again meanwhile', () => {
  const { stored, fired, load, settle } = fixture();
  load();
  settle(false);
  expect(stored).toHaveLength(1);
  expect(fired).toEqual([[undefined, undefined, undefined]]);
});

it('logs missed times in one line once they are stored', () => {
  const { firing, owned, row, stored } = fixture(false);
  clock.stand(10 * 60_000);
  const from = row.nextAt;
  firing.fire(owned, row, () => undefined);
  expect(lines).toEqual([]);
  stored
    .at(-1)
    ?.settle({ kind: 'fire', applied: true, again: false, runs: [{ seq: 10, placement: 'ready' }] }, undefined);
  const to = stored.at(-1)?.fire.passed.at(-1)?.scheduledAt ?? 0;
  expect(lines).toEqual([
    [
      'schedule.missed',
      {
        group: 'g',
        task: 't',
        times: stored.at(-1)?.fire.passed.length,
        from: new Date(from).toISOString(),
        to: new Date(to).toISOString(),
      },
    ],
  ]);
});
