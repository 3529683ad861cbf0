/** The plan of a repair says what then happens, and a dry run changes nothing. */
import { expect, it } from 'vitest';
import type { JobRetry } from '../../../services/job-client/index.ts';
import { DoNotRetry, durable, type NamedPart } from '../../../services/task-tracker/index.ts';
import { labelOf, type PlanRow } from '../../../shared/rerun/plan.ts';
import { describeRow } from '../../../shared/rerun/plan-words.ts';
import { englishPlan } from '../../../shared/rerun/english-plan.ts';
import { type RunRef, type Scene, scene, step } from '../../harness/played/scene.ts';

const lines = (plan: PlanRow[] = []): string[] => plan.map((row) => `${labelOf(row)} ${describeRow(row, englishPlan)}`);
const partsFor = (names: string[]): NamedPart[] => names.map((name) => ({ name, type: 'default', payload: name }));
const order = [step('charge'), step('ship', 'charge')];
const refund = step('refund', [], { on_any_failure: true, undoes: true });
const task = { task_id: 't', node_group: 'g' };
const allFailed: JobRetry = { node_group: 'g', states: ['INSTANCE_STATE_FAILED'], dry_run: true };

/** Starts a scene in which `ship` and `bob` fail. */
async function shop(): Promise<Scene> {
  const made: Scene = await scene((effects) => ({
    bill: ({ addParts, job }) => addParts(partsFor(job.text().split(' '))),
    batches: async ({ runParts }) => {
      await runParts('usage', partsFor(['meter']));
      if ((await runParts('charge', partsFor(['ada', 'bob']))).failed) throw new DoNotRetry('unpaid');
    },
    steps: durable(async (context) => {
      for (const name of ['charge', 'ship'])
        await context.step(name, () => {
          if (made.broken.has(name)) throw new DoNotRetry('broken');
          effects.push(name);
        });
    }),
  }));
  made.broken.add('ship').add('bob');
  return made;
}

/** Makes a repair as a dry run and for real. Returns the plan, which must be the same, and the effects. */
async function repair(
  { lts, effects, broken }: Scene,
  call: (dry: { dry_run: boolean }) => Promise<{ plan: PlanRow[] } | undefined>,
): Promise<[string[], string[]]> {
  broken.clear();
  effects.length = 0;
  const preview = await call({ dry_run: true });
  await lts.advance('1m');
  expect(effects).toEqual([]);
  expect((await call({ dry_run: false }))?.plan).toEqual(preview?.plan);
  await lts.advance('1m');
  return [lines(preview?.plan), effects];
}

function retry(made: Scene, run: RunRef, how: Partial<JobRetry> = {}): ReturnType<typeof repair> {
  return repair(
    made,
    async (dry) => (await made.lts.client.retry({ ...run, only_failed: true, ...how, ...dry })).jobs[0],
  );
}

it('lists steps and the parts of a failed one, and nothing about a handler that undoes nothing', async () => {
  const made = await shop();
  const bill = step('bill', 'load', { job: { type: 'bill', payload: 'ada bob' } });
  const steps = [step('load'), bill, step('mail', 'bill'), step('tell', [], { on_any_failure: true, undoes: false })];
  expect(await retry(made, await made.submit({ workflow: { steps } }))).toEqual([
    ['KEPT 1 step: load', 'KEPT 1 part of "bill": ada', 'RUNS 2 steps: bill, mail', 'RUNS 1 part of "bill": bob'],
    ['bob', 'mail'],
  ]);
});

it('names the batches of parts', async () => {
  const made = await shop();
  const [plan, effects] = await retry(made, await made.submit({ type: 'batches' }));
  expect([plan.slice(0, 3).toSorted(), effects]).toEqual([
    ['KEPT 1 part of "charge": ada', 'KEPT 1 part of "usage": meter', 'RUNS 1 part of "charge": bob'],
    ['bob'],
  ]);
});

it('lists durable steps', async () => {
  const made = await shop();
  expect(await retry(made, await made.submit({ type: 'steps' }))).toEqual([
    ['KEPT 1 durable step: charge', 'RUNS 1 durable step: ship', "RUNS the runner's own code in 1 run: t"],
    ['ship'],
  ]);
});

it('keeps a part that has succeeded by its own id, also after a retry that never began', async () => {
  const made = await shop();
  const { client } = made.lts;
  const run = await made.submit({ type: 'bill', payload: 'ada bob ship' });
  const bob = (await client.list({ parent: run.instance_id })).instances.find(({ job }) => job?.task_id === 'bob');
  await retry(made, { ...run, instance_id: bob?.instance_id ?? '' });
  await made.worker.drain();
  const second = (await client.retry({ ...run, only_failed: true })).jobs[0]?.new_instance_id ?? '';
  await client.cancel(second);
  await made.startWorker();
  const [plan, effects] = await retry(made, { ...run, instance_id: second });
  expect([plan.slice(0, 2), effects]).toEqual([['KEPT 2 parts: ada, bob', 'RUNS 1 part: ship'], ['ship']]);
});

it('does not call a step kept whose payload was edited', async () => {
  const made = await shop();
  const { schedules } = made.lts.client;
  await made.submit({ cron_expression: '@never', workflow: { steps: order } });
  const { instance_id } = await schedules.trigger(task);
  await made.lts.settle();
  await schedules.update({
    ...task,
    workflow: { steps: order.with(0, step('charge', [], { job: { payload: 'more' } })) },
  });
  const [plan, effects] = await retry(made, { instance_id, node_group: 'g' });
  expect([plan[0], effects]).toEqual(['RUNS 2 steps: charge, ship', ['more', 'ship']]);
});

it('lists work that was cut off as uncertain, and needs no force for it', async () => {
  const { lts } = await scene(() => ({
    hang: ({ signal }) => new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
  }));
  const { instance_id } = await lts.client.submit({ ...task, type: 'hang' });
  await lts.settle({ whileRunning: true });
  await lts.client.cancel(instance_id);
  await lts.settle();
  const { jobs } = await lts.client.retry({ instance_id, only_failed: true, dry_run: true });
  expect(lines(jobs[0]?.plan)).toEqual([
    'RUNS 1 whole run: t',
    'UNCERTAIN 1 interrupted, whose work may already be done: t',
  ]);
});

it('gives programs the reason of a refusal, and the rows with force', async () => {
  const made = await shop();
  const run = await made.submit({ workflow: { steps: [...order, refund] } });
  await expect(retry(made, run)).rejects.toMatchObject({ reason: 'NOT_CHANGEABLE', forceReasons: ['CHANGED'] });
  expect(await retry(made, run, { force: true })).toEqual([
    ['KEPT 1 step: charge', 'RUNS 1 step: ship', expect.stringMatching(/^CHANGED step refund/)],
    ['ship'],
  ]);
});

it('shows in a dry run by filter which runs would repeat work or be refused', async () => {
  const { lts, submit } = await shop();
  await submit({ task_id: 'plain', payload: 'bob' });
  await submit({ task_id: 'parts', type: 'bill', payload: 'ada bob' });
  await submit({ task_id: 'refunded', workflow: { steps: [...order, refund] } });
  const whole = (await lts.client.retry({ ...allFailed, from_start: true })).jobs;
  expect(whole.map(({ message }) => message.includes('has saved runs again'))).toEqual([false, true, true]);
  const { jobs } = await lts.client.retry({ ...allFailed, only_failed: true });
  expect(jobs.map(({ reason, plan }) => `${reason} ${plan.at(-1)?.force_reason}`.trim())).toEqual([
    '',
    '',
    'NOT_CHANGEABLE CHANGED',
  ]);
});

it('stops counting parts at its limit, and names the failed ones all the same', async () => {
  const { lts, submit } = await shop();
  const run = await submit({
    type: 'bill',
    payload: [...Array.from({ length: 1_100 }, (_, i) => `c${i}`), 'bob'].join(' '),
  });
  const planOf = async (which: JobRetry): Promise<string[]> =>
    lines((await lts.client.retry({ ...which, only_failed: true, dry_run: true })).jobs[0]?.plan).slice(0, 2);
  expect(await planOf(run)).toEqual(['KEPT 1,100 parts', 'RUNS 1 part: bob']);
  expect(await planOf(allFailed)).toEqual(['KEPT at least 1,000 parts', 'RUNS at least 1 part: bob']);
});

it('plans the retry of a step in a live workflow', async () => {
  const made = await shop();
  const run = await made.submit({ workflow: { steps: order, on_failure: 'HOLD' } });
  expect(await repair(made, (dry) => made.lts.client.workflows.retryStep(run, 'ship', dry))).toEqual([
    ['KEPT 1 step: charge', 'RUNS 1 step: ship'],
    ['ship'],
  ]);
});

it('plans triggers and backfills by period, without force and without advice to repeat all', async () => {
  const made = await shop();
  const { schedules } = made.lts.client;
  await made.submit({ cron_expression: '@monthly', data_period: { unit: 'MONTH' }, workflow: { steps: order } });
  const [february, march] = [new Date('2020-02-01'), new Date('2020-03-01')];
  await schedules.trigger({ ...task, scheduled_time: february });
  await made.lts.settle();
  const trigger = (time: Date): ReturnType<typeof repair> =>
    repair(made, (dry) => schedules.trigger({ ...task, scheduled_time: time, ...dry }));
  const both = ['charge', 'ship'];
  expect(await trigger(march)).toEqual([['NEW 1 period: 2020-02'], both]);
  const range = { ...task, time_from: february, time_before: new Date('2020-04-02') };
  expect(await repair(made, (dry) => schedules.backfill({ ...range, ...dry }))).toEqual([
    ['KEPT 1 period: 2020-02', 'NEW 1 period: 2020-03', expect.stringMatching(/^UNCERTAIN skipped 1 .*lts job retry$/)],
    both,
  ]);
  expect(await trigger(february)).toEqual([
    ['NEW 1 period: 2020-01', expect.stringMatching(/^UNCERTAIN .*part of its work/)],
    both,
  ]);
});
