import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { ScheduleFixture } from '../../harness/tracker/schedule-fixture.ts';

describe('runs from when a schedule had no limit', () => {
  let fixture: ScheduleFixture;

  beforeEach(async () => {
    fixture = await ScheduleFixture.start();
    await fixture.cron({ rely_on_prev_cycle: false });
    await fixture.got(2);
  });

  afterEach(async () => {
    await fixture.stop();
  });

  const replace = async (fields: object): Promise<void> => {
    const job = checkJob({
      task_id: 'task',
      node_group: 'g',
      cron_expression: '* * * * *',
      replace_on_exist: true,
      ...fields,
    });
    expect(await fixture.fixture.parts.admission.submit([encodeJob(job)], false)).toMatchObject([
      { outcome: 'SUBMIT_OUTCOME_REPLACED' },
    ]);
  };
  const times = (count: number) =>
    fixture.until(async () => (await fixture.runs()).length >= count, `${count} times have come`);

  it('count as soon as a replacement sets a limit', async () => {
    const [first = '', second = ''] = fixture.worker.got;
    await replace({});
    const byHand = await fixture.trigger();
    expect(byHand.waits).toBe(true);
    await times(5);
    const passed = (await fixture.runs()).filter(({ id }) => ![first, second, byHand.instanceId].includes(id));
    expect(passed.map(({ state, message }) => [state, message])).toEqual(
      Array.from({ length: 2 }, () => ['DISCARDED', `run ${first} is still active`]),
    );
    await fixture.finish(first);
    await fixture.minutes(1);
    expect(fixture.worker.got).toHaveLength(2);
    await fixture.finish(second);
    expect(await fixture.got(3)).toBe(byHand.instanceId);
  });

  it('count for a new schedule of the task after theirs was deleted', async () => {
    const [first = '', second = ''] = fixture.worker.got;
    await fixture.control.remove(fixture.name);
    await fixture.cron({});
    await times(4);
    expect((await fixture.runs()).slice(2).map(({ state, message }) => [state, message])).toEqual(
      Array.from({ length: 2 }, () => ['DISCARDED', `run ${first} is still active`]),
    );
    await fixture.finish(first);
    await fixture.finish(second);
    await fixture.got(3);
  });

  it('make later runs wait for them, whoever owns the partition', async () => {
    const begun = [...fixture.worker.got];
    await replace({ blocking_policy: { strategy: 'SERIAL', limit: 5 } });
    await times(3);
    await fixture.takeOver();
    await fixture.minutes(1);
    expect(fixture.worker.got).toEqual(begun);
    await fixture.finish(begun[0] ?? '');
    await fixture.takeOver();
    await fixture.fixture.ticks(3);
    expect(fixture.worker.got).toEqual(begun);
    await fixture.finish(begun[1] ?? '');
    expect(await fixture.got(3)).toBe((await fixture.runs())[2]?.id);
  });

  it('count towards the limit of simultaneous runs', async () => {
    await replace({ rely_on_prev_cycle: false, blocking_policy: { strategy: 'CONCURRENT', limit: 3 } });
    await fixture.got(3);
    await times(4);
    expect((await fixture.runs())[3]).toMatchObject({ state: 'DISCARDED' });
    await replace({ rely_on_prev_cycle: false });
    await fixture.got(4);
    await replace({ rely_on_prev_cycle: false, blocking_policy: { strategy: 'CONCURRENT', limit: 4 } });
    await times(6);
    expect((await fixture.runs())[5]).toMatchObject({ state: 'DISCARDED' });
  });
});
