import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { CommitPipeline } from '../../../services/job-tracker/core/queue/commit-pipeline.ts';
import type { LoadedPartition } from '../../../services/job-tracker/store/queue-store.ts';
import { eventually } from '../../kit/eventually.ts';
import { ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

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
  let fixture: ScheduleFixture;
  /** Runs that are running when the schedule is ended. */
  let begun: string[];

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
    // The schedule does not fire during the test.
    await fixture.repeat({
      rely_on_prev_cycle: false,
      trigger_time: fixture.now + 86_400_000,
      max_retry_times: 3,
      retry_policy: { delay: 1_000 },
    });
    await fixture.crowd(slots + waiting);
    await fixture.got(slots);
    begun = [...fixture.worker.got];
  });

  afterEach(async () => {
    await fixture.stop();
  });

  const group = () => fixture.fixture.parts.groups.group('g', 0);
  const cancelledRuns = async () => {
    let [count, before]: [number, number | undefined] = [0, undefined];
    do {
      const page = await fixture.fixture.store.status.listInstances({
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
  const allEnded = () => fixture.until(() => group().readyCount + group().waiting === 0, 'all have ended');
  /** Returns the run that ends last. */
  const waitingRun = async () => {
    const rows = await fixture.fixture.store.readReady('g', undefined, 1_000);
    return rows.find(({ taskId }) => taskId === 'task')?.id ?? '';
  };
  const another = async (nodeGroup: string, fields: object = {}) => {
    const [result] = await fixture.fixture.parts.admission.submit(
      [encodeJob(checkJob({ task_id: `of ${nodeGroup}`, node_group: nodeGroup, ...fields }))],
      false,
    );
    return result !== undefined && 'instance_id' in result ? (result.instance_id ?? '') : '';
  };

  it('is deleted at once, and its waiting runs end in parts: none of them starts in the meantime, but other jobs do', async () => {
    const elsewhere = fixture.fixture.worker(1, 'h');
    const { cancelled, running, more } = await fixture.control.remove(fixture.name);
    expect([cancelled.length, running.toSorted(), more]).toEqual([1_000, begun.toSorted(), true]);
    // Frees slots, in which neither a retry nor a waiting run may start.
    fixture.worker.finish(begun.slice(0, 4), 'EXCEPTION');
    const other = await another('h');
    await fixture.until(() => elsewhere.got.includes(other), 'the job of another group runs');
    await allEnded();
    expect(await cancelledRuns()).toBe(waiting);
    expect(fixture.worker.got).toEqual(begun);
    expect((await fixture.instance(begun[0] ?? '')).state).toBe('FAILED');
    // The group continues.
    const after = await another('g');
    expect(await fixture.got(slots + 1)).toBe(after);
  });

  it('is deleted while all other jobs of its group continue, also new ones and those behind its runs', async () => {
    const goOn = holdEnds();
    const behind = await another('g');
    const due = await another('g', { task_id: 'due', trigger_time: fixture.now + 1_000 });
    await fixture.control.remove(fixture.name);
    const after = await another('g', { task_id: 'after' });
    const { explain } = fixture;
    expect(await explain(await waitingRun())).toMatchObject([
      { reason: 'WAIT_REASON_RUNS_ENDING', message: expect.stringContaining('task task of group g') },
    ]);
    fixture.worker.finish(begun);
    const others = [behind, due, after];
    await fixture.until(() => others.every((id) => fixture.worker.got.includes(id)), 'the others run');
    expect(group().readyCount).toBeGreaterThan(0);
    goOn();
    await allEnded();
    expect(fixture.worker.got.toSorted()).toEqual([...begun, ...others].toSorted());
    expect(await explain(behind)).toEqual([]);
  });

  it('is deleted and made again with a limit, which discards no time for the runs that must still end', async () => {
    const goOn = holdEnds();
    await fixture.control.remove(fixture.name);
    for (const id of begun) await fixture.finish(id);
    const firstTime = fixture.now + 1_000;
    await fixture.repeat({ trigger_time: firstTime, blocking_policy: { strategy: 'DISCARD_LATER' } });
    await fixture.fixture.ticks(5);
    goOn();
    await eventually(() => !fixture.fixture.parts.groups.isHalted('g', 'task'));
    expect((await fixture.instance(await fixture.got(slots + 1))).scheduledAt).toBe(firstTime);
  });

  it('is deleted completely even if its owner dies in the middle', async () => {
    const { store } = fixture.fixture;
    const loads: LoadedPartition[] = [];
    const load = store.load.bind(store);
    store.load = async (partitions) => {
      const loaded = await load(partitions);
      loads.push(...loaded);
      return loaded;
    };
    await fixture.control.remove(fixture.name);
    await fixture.takeOver();
    expect(loads[0]?.schedules.left).toEqual([{ nodeGroup: 'g', taskId: 'task', by: 'delete' }]);
    fixture.worker.finish(begun);
    await allEnded();
    expect(await cancelledRuns()).toBe(waiting);
    expect(fixture.worker.got).toEqual(begun);
  });

  it('is suspended, and its runs after a resume start even if earlier ones must still end', async () => {
    await fixture.control.suspend(fixture.name);
    await fixture.control.resume(fixture.name);
    const { instanceId } = await fixture.trigger();
    await fixture.takeOver();
    fixture.worker.finish(begun);
    expect(await fixture.got(slots + 1)).toBe(instanceId);
    await fixture.finish(instanceId);
    expect(await cancelledRuns()).toBe(waiting);
    expect(fixture.worker.got).toEqual([...begun, instanceId]);
  });

  it('is cancelled by its task, also during its delete', async () => {
    await fixture.control.remove(fixture.name);
    const cancelled = await fixture.fixture.parts.cancellation.cancel({
      instance_id: '',
      task_id: 'task',
      node_group: 'g',
    });
    expect(cancelled).toMatchObject({ outcome: 'CANCEL_OUTCOME_CANCELLING' });
    await allEnded();
    fixture.worker.finish(begun, 'CANCELLED');
    await fixture.until(() => group().executing === 0, 'the workers have stopped');
    expect(await cancelledRuns()).toBe(slots + waiting);
    expect(fixture.worker.got).toEqual(begun);
  });
});
