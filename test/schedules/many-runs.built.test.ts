import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.js';
import { checkJob } from '../../shared/job/check-job.js';
import { CommitPipeline } from '../../services/job-tracker/queue/commit-pipeline.js';
import type { LoadedPartition } from '../../services/job-tracker/store/queue-store.js';
import { ScheduleBench } from './schedule-fixture.js';

const slots = 8;
const waiting = 2_500;

/** Delays the end of the remaining runs until the returned function is called. */
function holdEnds(): () => void {
  const held: (() => void)[] = [];
  const add = Reflect.get(CommitPipeline.prototype, 'add') as CommitPipeline['add'];
  const spy = vi.spyOn(CommitPipeline.prototype, 'add').mockImplementation(function (this: CommitPipeline, ...args) {
    if (args[0].kind === 'endRuns') held.push(() => add.apply(this, args));
    else add.apply(this, args);
  });
  return () => {
    spy.mockRestore();
    for (const end of held) end();
  };
}

describe('a schedule of which very many runs wait', () => {
  let bench: ScheduleBench;
  /** Runs that are running when the schedule is ended. */
  let begun: string[];

  beforeEach(async () => {
    bench = await ScheduleBench.start();
    // The schedule does not fire during the test.
    await bench.repeat({
      rely_on_prev_cycle: false,
      trigger_time: bench.now + 86_400_000,
      max_retry_times: 3,
      retry_policy: { delay: 1_000 },
    });
    await bench.crowd(slots + waiting);
    await bench.got(slots);
    begun = [...bench.worker.got];
  });

  afterEach(async () => {
    await bench.stop();
  });

  const group = () => bench.bench.parts.groups.group('g', 0);
  const cancelledRuns = async () => {
    let [count, before]: [number, number | undefined] = [0, undefined];
    do {
      const page = await bench.bench.store.status.listInstances({
        nodeGroup: 'g',
        taskId: 'task',
        states: ['CANCELLED'],
        before,
        limit: 1_000,
      });
      count += page.rows.length;
      before = page.nextBefore;
    } while (before !== undefined);
    return count;
  };
  const allEnded = () => bench.until(() => group().readyCount + group().waiting === 0, 'all have ended');
  /** Returns the run that ends last. */
  const waitingRun = async () => {
    const rows = await bench.bench.store.readReady('g', undefined, 1_000);
    return rows.find(({ taskId }) => taskId === 'task')?.id ?? '';
  };
  const another = async (nodeGroup: string, fields: object = {}) => {
    const [result] = await bench.bench.parts.admission.submit(
      [encodeJob(checkJob({ task_id: `of ${nodeGroup}`, node_group: nodeGroup, ...fields }))],
      false,
    );
    return result !== undefined && 'instance_id' in result ? (result.instance_id ?? '') : '';
  };

  it('is deleted at once, and its waiting runs end in parts: none of them starts in the meantime, but other jobs do', async () => {
    const elsewhere = bench.bench.worker(1, 'h');
    const { cancelled, running, more } = await bench.control.remove(bench.name);
    expect([cancelled.length, running.toSorted(), more]).toEqual([1_000, begun.toSorted(), true]);
    // Frees slots, in which neither a retry nor a waiting run may start.
    bench.worker.finish(begun.slice(0, 4), 'EXCEPTION');
    const other = await another('h');
    await bench.until(() => elsewhere.got.includes(other), 'the job of another group runs');
    await allEnded();
    expect(await cancelledRuns()).toBe(waiting);
    expect(bench.worker.got).toEqual(begun);
    expect((await bench.instance(begun[0] ?? '')).state).toBe('FAILED');
    // The group continues.
    const after = await another('g');
    expect(await bench.got(slots + 1)).toBe(after);
  });

  it('is deleted while all other jobs of its group continue, also new ones and those behind its runs', async () => {
    const goOn = holdEnds();
    const behind = await another('g');
    const due = await another('g', { task_id: 'due', trigger_time: bench.now + 1_000 });
    await bench.control.remove(bench.name);
    const after = await another('g', { task_id: 'after' });
    const { explain } = bench;
    expect(await explain(await waitingRun())).toMatchObject([
      { reason: 'WAIT_REASON_RUNS_ENDING', message: expect.stringContaining('task task of group g') },
    ]);
    bench.worker.finish(begun);
    const others = [behind, due, after];
    await bench.until(() => others.every((id) => bench.worker.got.includes(id)), 'the others run');
    expect(group().readyCount).toBeGreaterThan(0);
    goOn();
    await allEnded();
    expect(bench.worker.got.toSorted()).toEqual([...begun, ...others].toSorted());
    expect(await explain(behind)).toEqual([]);
  });

  it('is deleted completely even if its owner dies in the middle', async () => {
    const { store } = bench.bench;
    const loads: LoadedPartition[] = [];
    const load = store.load.bind(store);
    store.load = async (partitions) => {
      const loaded = await load(partitions);
      loads.push(...loaded);
      return loaded;
    };
    await bench.control.remove(bench.name);
    await bench.takeOver();
    expect(loads[0]?.schedules.left).toEqual([{ nodeGroup: 'g', taskId: 'task', by: 'delete' }]);
    bench.worker.finish(begun);
    await allEnded();
    expect(await cancelledRuns()).toBe(waiting);
    expect(bench.worker.got).toEqual(begun);
  });

  it('is suspended, and its runs after a resume start even if earlier ones must still end', async () => {
    await bench.control.suspend(bench.name);
    await bench.control.resume(bench.name);
    const { instanceId } = await bench.trigger();
    await bench.takeOver();
    bench.worker.finish(begun);
    expect(await bench.got(slots + 1)).toBe(instanceId);
    await bench.finish(instanceId);
    expect(await cancelledRuns()).toBe(waiting);
    expect(bench.worker.got).toEqual([...begun, instanceId]);
  });

  it('is cancelled by its task, also during its delete', async () => {
    await bench.control.remove(bench.name);
    const cancelled = await bench.bench.parts.cancellation.cancel({
      instance_id: '',
      task_id: 'task',
      node_group: 'g',
    });
    expect(cancelled).toMatchObject({ outcome: 'CANCEL_OUTCOME_CANCELLING' });
    await allEnded();
    bench.worker.finish(begun, 'CANCELLED');
    await bench.until(() => group().executing === 0, 'the workers have stopped');
    expect(await cancelledRuns()).toBe(slots + waiting);
    expect(bench.worker.got).toEqual(begun);
  });
});
