import { afterEach, beforeEach, expect, it } from 'vitest';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

let open: ScheduleFixture;
beforeEach(async () => {
  open = await ScheduleFixture.start();
});
afterEach(() => open.stop());

/** Adds a part to a run on the worker, as a worker in any language does, and returns its id. */
async function addPart(runId: string, name: string, fields: object = {}, step = false): Promise<string> {
  const { admission, groups } = open.fixture.parts;
  const parent = { instance_id: runId, fencing_token: groups.executions.get(runId)?.fence ?? 0, step };
  const [result] = await admission.submit([encodeJob({ task_id: name, node_group: 'g', parent, ...fields })], false);
  return result?.instance_id ?? '';
}

const stateOf = async (id: string): Promise<string> => (await open.instance(id)).state;
const isCancelling = (id: string): Promise<void> =>
  open.until(async () => (await stateOf(id)) === 'CANCELLING', `${id} is asked to stop`);

it('ends a run after its time limit only when its parts have stopped, also under the next owner', async () => {
  await open.repeat({ blocking_policy: { strategy: 'SERIAL' } });
  const run = await open.got(1);
  const part = await addPart(run, 'part');
  await open.got(2);
  const report = (): void => {
    open.worker.finish([run], 'EXCEPTION');
    // The worker keeps a result that is not acknowledged.
    open.worker.has.set(run, 1);
  };
  report();
  await isCancelling(part);
  await open.takeOver();
  await open.until(async () => (await open.runs()).length === 2, 'the next run waits');
  report();
  await open.fixture.ticks(3);
  expect(await open.states()).toEqual(['EXECUTING', 'WAITING']);
  await open.finish(part, 'CANCELLED');
  await open.got(3);
  expect(await open.states()).toEqual(['FAILED', 'EXECUTING']);
});

it('holds the next run while the parts of a run stop that gave way between two attempts, at any depth', async () => {
  const retried = { max_retry_times: 1, retry_policy: { delay: 3_600_000 } };
  await open.repeat(retried);
  const run = await open.got(1);
  const step = await addPart(run, 'step', retried, true);
  await open.got(2);
  await open.finish(run, 'EXCEPTION');
  const part = await addPart(step, 'part');
  await open.got(3);
  await isCancelling(step);
  await open.finish(part, 'CANCELLED');
  await open.fixture.ticks(15);
  expect(await open.states()).toEqual(['FAILED', 'WAITING']);
  await open.finish(step, 'CANCELLED');
  await open.got(4);
});

it('wakes a run when none of its parts is on a worker any more, and when one is cancelled in the queue', async () => {
  const run = await open.fixture.submit();
  await open.got(1);
  const [first, second] = [await addPart(run, '1'), await addPart(run, '2')];
  const queued = await addPart(run, '3', { trigger_time: open.now + 3_600_000 });
  await open.got(3);
  await open.finish(first);
  await open.fixture.ticks(1);
  expect(open.worker.woken).toEqual([]);
  await open.finish(second);
  await open.until(() => open.worker.woken.length === 1, 'the last end is reported');
  await open.fixture.parts.cancellation.cancel({ instance_id: queued, node_group: 'g', task_id: '' });
  await open.until(() => open.worker.woken.length === 2, 'the cancel is reported');
  expect(open.worker.woken).toEqual([run, run]);
});

it('gives a part the scheduled time of its run, although its worker names none', async () => {
  await open.cron();
  const scheduledTime = open.now - 86_400_000;
  const { instanceId: run } = await open.trigger({ scheduledTime });
  await open.got(1);
  const inner = await addPart(await addPart(run, 'part'), 'inner');
  await open.got(3);
  expect(open.worker.times.get(inner)).toBe(scheduledTime);
});
