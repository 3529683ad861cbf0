import { once } from 'node:events';
import { expect, it } from 'vitest';
import { DoNotRetry, type Runner } from '../../../services/task-tracker/index.ts';
import { completedDespiteCancel, timedOut } from '../../../shared/job/failure-output.ts';
import { earlierRunGone } from '../../../shared/job/repeats.ts';
import { restartableScene, task } from '../../harness/played/effects.ts';

/** Lets one night fail by this code, and backfills it with a fixed runner. */
async function backfillAfter(fail: Runner): Promise<{ billed: string[]; causes: unknown[] }> {
  let isFixed = false;
  const { lts, client, effects } = await restartableScene((billed) => ({
    default: (context) => (isFixed ? void billed.push(context.period?.date ?? '') : fail(context)),
  }));
  await client.submit({
    ...task,
    cron_expression: '0 2 * * *',
    time_zone: 'UTC',
    data_period: { unit: 'DAY' },
    execution_timeout: 1_000,
  });
  await lts.advance('3h', { whileRunning: true });
  const [run] = (await client.list(task)).instances;
  const attempts = await client.attempts({ instance_id: run?.instance_id ?? '' });
  isFixed = true;
  await client.schedules.backfill({ ...task, time_from: Date.parse('2027-03-01T00:00Z') });
  await lts.settle();
  return { billed: effects, causes: [run, ...attempts].map((each) => each?.end_cause) };
}

it.each([
  'timed out after 30 s waiting for the bank',
  timedOut(30_000),
  `the export has failed: ${earlierRunGone}`,
  completedDespiteCancel,
  'a lost or interrupted attempt may have called the hook before',
])('a day is billed whatever its error has said: %s', async (text) => {
  expect(await backfillAfter(() => new DoNotRetry(text))).toEqual({
    billed: ['2027-02-28'],
    causes: ['END_CAUSE_ORDINARY', 'END_CAUSE_ORDINARY'],
  });
});

it('a day is not billed again after a real timeout', async () => {
  expect(await backfillAfter(({ signal }) => once(signal, 'abort'))).toEqual({
    billed: [],
    causes: ['END_CAUSE_TIMED_OUT', 'END_CAUSE_TIMED_OUT'],
  });
});

it('a plan lists a part as uncertain after its timeout, and not after its own error', async () => {
  const { lts, client } = await restartableScene(() => ({
    default: async ({ runParts }) => {
      await runParts(
        'all',
        ['hangs', 'fails'].map((name) => ({ name, type: name, execution_timeout: 1_000 })),
      );
      throw new DoNotRetry('parts have failed');
    },
    hangs: ({ signal }) => once(signal, 'abort'),
    fails: () => new DoNotRetry(timedOut(1_000)),
  }));
  const { instance_id } = await client.submit(task);
  await lts.advance('1m', { whileRunning: true });
  await lts.settle();
  const { jobs } = await client.retry({ instance_id, node_group: 'g', only_failed: true, dry_run: true });
  expect(jobs[0]?.plan.filter(({ fate }) => fate === 'PLAN_FATE_UNCERTAIN')).toMatchObject([{ names: ['hangs'] }]);
});
