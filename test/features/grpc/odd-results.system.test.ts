import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ResultsAck } from '../../../shared/grpc/generated/lts/v1/ResultsAck.ts';
import type { TaskResult__Output } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import { explainInstance } from '../../../services/job-tracker/operations/status/explain/explain-instance.ts';
import { eventually } from '../../kit/eventually.ts';
import { type FakeWorker, RepairFixture } from '../../harness/tracker/repair-fixture.ts';

/** Mistakes that first versions of workers in other languages make. */
describe('a worker that reports its results with odd values', () => {
  let fixture: RepairFixture;
  let worker: FakeWorker;
  let id: string;
  const acks: ResultsAck[] = [];

  beforeEach(async () => {
    fixture = await RepairFixture.start();
    worker = fixture.worker(1);
    id = await fixture.submit();
    await fixture.until(() => worker.has.has(id), 'it runs');
    acks.length = 0;
    worker.session.ack = (ack) => void acks.push(ack);
  });

  afterEach(() => fixture.stop());

  const report = async (values: Partial<TaskResult__Output>): Promise<void> => {
    const result: TaskResult__Output = {
      instance_id: id,
      attempt: 1,
      incarnation: worker.incarnation,
      outcome: 'ATTEMPT_OUTCOME_SUCCESS',
      message: '',
      truncated: false,
      retry_at: 0,
      started_at: 1,
      ended_at: 2,
      logs: [],
      ...values,
    };
    fixture.parts.results.take(worker.worker, worker.session, {
      sequence: 1,
      results: [result],
      predecessors: [],
      ended: [],
      granted: 0,
    });
    await eventually(() => acks.length === 1);
  };

  it('may leave out its incarnation', async () => {
    await report({ incarnation: '' });
    expect(acks[0]?.refusals).toEqual([]);
    expect((await fixture.store.status.findInstance({ id }))?.state).toBe('SUCCEEDED');
  });

  it('learns that it has named a wrong incarnation, which is also logged', async () => {
    await report({ incarnation: 'worker-7' });
    const message = expect.stringMatching(/^worker .* reports attempt 1 under incarnation "worker-7", but runs as /);
    expect(acks[0]?.refusals).toMatchObject([{ instance_id: id, message }]);
    expect(fixture.lines).toContainEqual(['result.odd', expect.objectContaining({ instanceId: id, message })]);
    const row = await fixture.store.status.findInstance({ id });
    if (row === undefined) throw new Error('it is gone');
    const { parts, store, clock } = fixture;
    const explained = await explainInstance(store, row, parts.groups, parts.directory.ofGroup('g'), [], clock);
    expect(explained.causes).toEqual([{ reason: 'WAIT_REASON_RESULT_REFUSED', message }]);
    // The tracker still accepts the right incarnation.
    acks.length = 0;
    await report({});
    expect((await fixture.store.status.findInstance({ id }))?.state).toBe('SUCCEEDED');
  });

  it('ends a run as an exception that says so when it gives no outcome', async () => {
    await report({ outcome: 'ATTEMPT_OUTCOME_UNSPECIFIED', message: 'done' });
    expect(await fixture.store.status.findInstance({ id })).toMatchObject({
      state: 'FAILED',
      message: 'the worker reported no outcome: set the field outcome of TaskResult; done',
    });
  });
});
