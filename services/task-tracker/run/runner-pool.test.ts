import { expect, it } from 'vitest';
import { silentLogger } from '../../../shared/log/logger.ts';
import { systemClock as clock } from '../../../shared/time/clock.ts';
import { eventually } from '../../../test/kit/eventually.ts';
import { OwnerCalls } from '../parts/owner-calls.ts';
import { ReportBuffer } from '../report/report-buffer.ts';
import { type TaskBatch, TaskBatchWriter } from '../session/task-batch.ts';
import { TaskClaims } from '../session/task-claims.ts';
import type { RawTask } from '../session/work-session.ts';
import { RunnerPool } from './runner-pool.ts';
import { makeRunnerTable } from './runner-table.ts';

function batchOf(...handles: number[]): TaskBatch {
  const writer = new TaskBatchWriter();
  for (const handle of handles) writer.add(handle, { instance_id: `${handle}`, job: Buffer.alloc(0) } as RawTask);
  return writer.finish();
}

it('begins every task in its order when more arrive between two of them', async () => {
  const begun: string[] = [];
  const arriving = [batchOf(3, 4)];
  const pool: RunnerPool = new RunnerPool({
    runners: makeRunnerTable(({ instanceId }) => void begun.push(instanceId), undefined),
    reportBuffer: new ReportBuffer(() => undefined, clock),
    claims: new TaskClaims(),
    slots: 8,
    calls: new OwnerCalls('', clock, undefined),
    mastership: () => ({ master: false, nodeId: '', token: 0 }),
    catchUp: () => arriving.splice(0).forEach((batch) => pool.start(batch)),
    clock,
    log: silentLogger,
  });
  pool.start(batchOf(1, 2));
  await eventually(() => pool.running === 0);
  expect([begun, pool.running]).toEqual([['1', '2', '3', '4'], 0]);
});

it('reports an async runner that has kept the thread before it begins the next', async () => {
  const events: string[] = [];
  const runner = async (): Promise<void> => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    events.push('run');
  };
  const pool = new RunnerPool({
    runners: makeRunnerTable(runner, undefined),
    reportBuffer: new ReportBuffer(({ kind }) => void events.push(kind), clock),
    claims: new TaskClaims(),
    slots: 8,
    calls: new OwnerCalls('', clock, undefined),
    mastership: () => ({ master: false, nodeId: '', token: 0 }),
    catchUp: () => undefined,
    clock,
    log: silentLogger,
  });
  pool.start(batchOf(1, 2));
  pool.start(batchOf(3));
  await eventually(() => pool.running === 0 && events.at(-1) === 'report');
  expect(events).toEqual(['run', 'report', 'run', 'report', 'run', 'report']);
});
