import { describe, expect, it } from 'vitest';
import { GroupWorkers } from '../../../core/dispatch/group-workers.ts';
import type { Worker } from '../../../core/dispatch/worker.ts';
import { ruleOf, type StoredRule } from '../../../store/placement-rule.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import { explain } from './explain.ts';
import { explainSchedule } from './explain-instance.ts';

const held = {
  id: 'b',
  nodeGroup: 'g',
  taskId: 't',
  state: 'WAITING',
  blocked: false,
  waitsFor: 'run',
  attempts: 0,
} as InstanceRow;
const about = (unheldRuns: string[]): unknown =>
  explain({ instance: held, workers: {} as GroupWorkers, before: 0, unheldRuns, now: 5 });

describe('explain', () => {
  it('names the run for which a run of a schedule waits', () => {
    expect(about(['a'])).toEqual([
      { reason: 'WAIT_REASON_SAME_TASK_RUNNING', message: 'it waits until run a of task t has ended' },
    ]);
    expect(about(['a', 'x', 'y'])).toEqual([
      {
        reason: 'WAIT_REASON_SAME_TASK_RUNNING',
        message: 'it waits until run a of task t has ended, or one of 2 others',
      },
    ]);
    expect(about([])).toEqual([
      { reason: 'WAIT_REASON_SAME_TASK_RUNNING', message: 'an earlier run of task t has not ended' },
    ]);
  });

  it.each([
    [
      'no Inventory',
      { confirmed: false },
      'WAIT_REASON_NO_WORKER',
      'w1 of group g is connected, but no Inventory has come',
    ],
    ['no Slots', { granted: 0 }, 'WAIT_REASON_NO_FREE_SLOT', 'the connected worker has granted no slots yet'],
    [
      'free slots as granted',
      { granted: 4 },
      'WAIT_REASON_NO_FREE_SLOT',
      'Slots.granted counts all slots since the stream',
    ],
    ['a running task', { granted: 4, running: 1 }, 'WAIT_REASON_NO_FREE_SLOT', 'are taken (1 task runs)'],
  ])('says what is missing from a worker with %s', (_name, given, reason, message) => {
    const {
      confirmed = true,
      granted = 0,
      running = 0,
    } = given as { confirmed?: boolean; granted?: number; running?: number };
    const worker = {
      identity: { nodeId: 'w1' },
      leaving: false,
      available: confirmed,
      runs: () => true,
      confirmed,
      session: { granted },
      executions: Object.assign(new Set(Array.from({ length: running }, (_, i) => i)), { ahead: 0 }),
    };
    const workers = { all: new Set([worker]), canRun: () => true, peek: () => undefined } as unknown as GroupWorkers;
    const instance = { ...held, state: 'READY' } as InstanceRow;
    expect(explain({ instance, workers, before: 0, unheldRuns: [], now: 5 })).toEqual([
      { reason, message: expect.stringContaining(message) },
    ]);
  });

  it('names the nodes for which a job waits, and what none of them has', () => {
    const workers = new GroupWorkers();
    for (const [nodeId, credits] of [
      ['a', 0],
      ['b', 1],
    ] as const)
      workers.add({
        identity: { nodeId, incarnation: nodeId },
        info: { workThreads: 1 },
        tags: new Set(['gpu']),
        types: new Set(),
        declared: new Map(),
        offer: new Map(),
        runs: () => true,
        available: true,
        confirmed: true,
        credits,
        executions: new Set(),
      } as unknown as Worker);
    const instance = { ...held, type: 'x', state: 'READY' } as InstanceRow;
    const causes = (rule: StoredRule) =>
      explain({ instance, placement: ruleOf(JSON.stringify(rule)), workers, before: 0, unheldRuns: [], now: 5 }).map(
        ({ reason, message }) => `${reason} ${message}`,
      );
    expect(causes({ order: 'FIRST' })).toEqual([]);
    expect(causes({ order: 'FIRST', wait: true })).toEqual([
      'WAIT_REASON_NODE_BUSY the job waits for node a, which comes first and has no free slot',
    ]);
    expect(causes({ nodes: ['a'], onlyNodes: true })).toEqual([
      'WAIT_REASON_NODE_BUSY a has no free slot, and no other connected worker may run the job',
    ]);
    expect(causes({ nodes: ['c'], onlyNodes: true })).toEqual([
      'WAIT_REASON_NO_NODE_FITS the job may only run on c, which is not connected, or has no runner for its type',
    ]);
    expect(causes({ tags: ['gpu', 'tpu'] })).toEqual([
      'WAIT_REASON_NO_NODE_FITS no connected worker that may run the job has all of the tags gpu, tpu; start one with --tags gpu,tpu',
    ]);
    expect(causes({ tags: ['fpga', 'lts.can:secrets', 'lts.secret:pay'] })).toEqual([
      expect.stringMatching(/has the tag fpga; start one with --tags fpga$/),
    ]);
    expect(causes({ tags: ['lts.can:secrets'] })).toEqual([expect.stringMatching(/; update the workers$/)]);
    expect(causes({ shards: true })).toEqual([
      'WAIT_REASON_NO_NODE_FITS no connected worker that may run the job can run shards; set shards_only in Hello, or update the library of the workers',
    ]);
    expect(causes({ notNodes: ['a', 'b'] })).toEqual([
      'WAIT_REASON_NO_NODE_FITS the job excludes all connected workers of group g that run its type: a, b',
    ]);
  });

  it.each([
    [
      'suspended',
      { state: 'SUSPENDED', nextAt: undefined },
      { reason: 'WAIT_REASON_SUSPENDED', message: expect.stringContaining('lts schedule resume') },
    ],
    [
      'active',
      { state: 'ACTIVE', nextAt: 1_005 },
      { reason: 'WAIT_REASON_NOT_DUE', message: expect.stringContaining('fires next in 1 s'), until: 1_005 },
    ],
    [
      'resting',
      { state: 'ACTIVE', nextAt: undefined },
      { reason: 'WAIT_REASON_SAME_TASK_RUNNING', message: expect.stringContaining('end of its current run') },
    ],
  ] as const)('says why a schedule does not run that is %s', (_name, fields, cause) => {
    const row = { id: 's', nodeGroup: 'g', taskId: 't', ...fields } as ScheduleRow;
    expect(explainSchedule(row, 5)).toEqual({ instance_id: 's', state: 'INSTANCE_STATE_WAITING', causes: [cause] });
  });
});
