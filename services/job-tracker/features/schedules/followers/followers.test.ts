import { describe, expect, it } from 'vitest';
import type { Job } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../../../shared/ids.ts';
import { silentLogger } from '../../../../../shared/log/logger.ts';
import type { Execution } from '../../../core/queue/owned-groups.ts';
import { RepairLocks } from '../../../core/history/repair-locks.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { InstanceFilter, InstanceRow } from '../../../store/status-store.ts';
import { Followers } from './followers.ts';

/** A store with the runs of a few schedules, newest last, on which followers begin. */
function open(schedules: Record<string, Job>): {
  succeed: (task: string, id?: string) => Promise<void>;
  begun: () => string[];
  runs: InstanceRow[];
} {
  const runs: InstanceRow[] = [];
  const ids = new Set<string>();
  let now = 1_000;
  const begin = (taskId: string, id: string): void => {
    if (!ids.has(id)) runs.push({ id, taskId, state: 'EXECUTING', createdAt: now, endedAt: 0 } as InstanceRow);
    ids.add(id);
  };
  const followers = new Followers({
    store: {
      status: {
        listSchedules: async () => [],
        findInstance: async (target) => runs.find((run) => 'id' in target && run.id === target.id),
        listInstances: async ({ taskId }: InstanceFilter) => ({
          rows: runs.filter((run) => run.taskId === taskId).slice(-1),
          nextBefore: undefined,
        }),
        findJobs: async (wanted) => wanted.map(() => Buffer.alloc(0)),
        listByIds: async () => ({ rows: [], nextBefore: undefined }),
        listPartOutlines: () => Promise.resolve([]),
        listChunks: () => Promise.resolve([]),
        findStates: async () => [],
        listAttempts: async () => [],
        findLastRuns: async () => undefined,
        findPastPeriods: async () => undefined,
        findSchedule: async (nodeGroup, taskId) => {
          const job = schedules[taskId];
          if (job === undefined) return undefined;
          return {
            nodeGroup,
            taskId,
            job: encodeJob({ task_id: taskId, node_group: nodeGroup, ...job }),
          } as ScheduleRow;
        },
      },
    },
    schedules: () => ({
      trigger: async ({ taskId, instanceId }) => {
        begin(taskId, instanceId);
        return { instanceId, waits: false };
      },
    }),
    repairLocks: new RepairLocks(),
    clock: { now: () => now },
    log: silentLogger,
  });
  const succeed = async (task: string, id = newId()): Promise<void> => {
    now++;
    begin(task, id);
    const policy = { followers: schedules[task]?.followers };
    await followers.before({ id, nodeGroup: 'g', policy } as unknown as Execution, async (at) => {
      const run = runs.find((each) => each.id === id);
      if (run !== undefined) Object.assign(run, { state: 'SUCCEEDED', endedAt: at });
    });
  };
  const begun = (): string[] => runs.filter(({ state }) => state === 'EXECUTING').map(({ taskId }) => taskId);
  return { succeed, begun, runs };
}

describe('schedules that follow others', () => {
  it('begin once for each run, also when its result comes again', async () => {
    const { succeed, begun } = open({ load: { followers: ['report', 'gone'] }, report: {} });
    const id = newId();
    await succeed('load', id);
    await succeed('load', id);
    expect(begun()).toEqual(['report']);
    await succeed('load');
    expect(begun()).toEqual(['report', 'report']);
  });

  it('begin after all that they join, each time anew', async () => {
    const follows = { followers: ['report'] };
    const { succeed, begun, runs } = open({ load: follows, bill: follows, report: { follows_all: ['load', 'bill'] } });
    for (let round = 1; round <= 3; round++) {
      await succeed('load');
      await succeed('load');
      expect(begun()).toHaveLength(round - 1);
      await succeed('bill');
      expect(begun()).toHaveLength(round);
    }
    // Both end at the same time.
    await Promise.all([succeed('load'), succeed('bill')]);
    expect(begun()).toHaveLength(4);
    await succeed('load');
    Object.assign(runs.findLast(({ taskId }) => taskId === 'load') ?? {}, { state: 'FAILED' });
    await succeed('bill');
    expect(begun()).toHaveLength(4);
  });
});
