/** No slip in the console repeats work, starts it early, or discards a change. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Instance } from '../../../services/job-client/index.ts';
import { schedules } from '../../../services/sample/definitions.ts';
import { post } from '../../bench/console/start-console.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { desk, nameOf, open, page, shows, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';
import { button, choose, confirm, fill } from '../../harness/console/desk.ts';

useDeskPage();

const runsOf = async (task: string): Promise<Instance[]> => (await suite.client.list(nameOf(task))).instances;

it('asks before it repeats a run that has succeeded', async () => {
  const { instance_id: id } = await suite.run('debit', { node_group: 'shop', type: 'nothing' });
  await open(`runs/${id}`);
  await button(page, 'Run again').click();
  await shows('All its work is done a second time.');
  expect(await runsOf('debit')).toHaveLength(1);
  await confirm(page, 'Run debit again?', 'Run again');
  await shows('The job starts again.');
  expect(await runsOf('debit')).toHaveLength(2);
});

it('ships a refunded order only by force', async () => {
  const steps = [
    { name: 'charge', job: { type: 'nothing' } },
    { name: 'ship', job: { wait: { signal: 'packed', timeout: 1 } }, after: ['charge'] },
    { name: 'refund', job: { type: 'nothing' }, on_any_failure: true, undoes: true },
  ];
  const { instance_id: id } = await suite.run('refunded', { node_group: 'shop', workflow: { steps } });
  await open(`runs/${id}`);
  await button(page, 'Run again').click();
  await confirm(page, 'Run refunded again?', 'Run again');
  await shows('may have undone earlier work');
  expect(await runsOf('refunded')).toHaveLength(1);
  await button(page, 'Force').click();
  await shows('The job starts again.');
  expect(await runsOf('refunded')).toHaveLength(2);
});

it('asks whether a handler that states nothing has undone work', async () => {
  const steps = [
    { name: 'charge', job: { type: 'nothing' } },
    { name: 'ship', job: { wait: { signal: 'packed', timeout: 1 } }, after: ['charge'] },
    { name: 'tell', job: { type: 'nothing' }, on_any_failure: true },
  ];
  const { instance_id: id } = await suite.run('told', { node_group: 'shop', workflow: { steps } });
  await open(`runs/${id}`);
  await button(page, 'Run again').click();
  await confirm(page, 'Run told again?', 'Run again');
  await button(page, 'Nothing was undone').click();
  await shows('The job starts again.');
  expect(await runsOf('told')).toHaveLength(2);
});

it('shows the state of the typed period, and asks what changed data is for', async () => {
  const monthly = { cron_expression: '0 3 1 * *', time_zone: 'UTC', data_period: { unit: 'MONTH' } } as const;
  await suite.submit('fees', { ...yearly, ...monthly, type: 'nothing', payload: 'all' });
  const { instance_id: id } = await suite.client.schedules.trigger({ ...nameOf('fees'), period: '2020-11' });
  await suite.ended(id);
  await open('schedules/shop/fees');
  await button(page, 'Run now').click();
  await page.locator('[name=period]').fill('2020-11');
  await shows('The period of 2020-11 is done.');
  await page.getByLabel('Payload').fill('acme');
  await confirm(page, 'Run fees now?', 'Run now');
  await shows('Say whether the changed data');
  await page.getByLabel('A sample').check();
  await confirm(page, 'Run fees now?', 'Run now');
  await eventually(async () => (await runsOf('fees')).length === 2);
  expect(await suite.client.get(nameOf('fees'))).toMatchObject({ period: '2020-11', job: { sample: true } });

  await open(`runs/${id}`);
  await choose(page, 'With another payload…');
  await page.locator('[name=payload]').fill('corrected');
  await confirm(page, 'With another payload', 'Run again');
  await shows('Say whether the changed data');
  await page.getByLabel('The whole period').check();
  await confirm(page, 'With another payload', 'Run again');
  await shows('The job starts again.');
  expect((await runsOf('fees')).length).toBe(3);
});

it('runs past times once if the answer is lost', async () => {
  await suite.submit('report', { ...yearly, cron_expression: '0 3 * * *', type: 'nothing' });
  await open('schedules/shop/report');
  await choose(page, 'Run a period…');
  await page.getByLabel('Also times that have succeeded').check();
  let isLost = false;
  await page.route(/BackfillSchedule/, async (route) => {
    if (isLost || route.request().postData()?.includes('dry_run')) return route.continue();
    isLost = true;
    return route.fetch().then(() => route.abort());
  });
  await confirm(page, 'report', 'Run them');
  await confirm(page, 'does not answer', 'Run them');
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  expect(await runsOf('report')).toHaveLength(1);
});

it('leads with running a refunded order again from its charge', async () => {
  const steps = [
    { name: 'charge', job: { type: 'nothing' } },
    { name: 'ship', job: { wait: { signal: 'packed', timeout: 1 } }, after: ['charge'] },
    { name: 'refund', job: { type: 'nothing' }, on_any_failure: true, undoes: ['charge'] },
  ];
  const { instance_id: id } = await suite.run('unpaid', { node_group: 'shop', workflow: { steps } });
  await open(`runs/${id}`);
  await button(page, 'Run again').click();
  await shows('The work of charge was undone. Run again from there.');
  await page.getByLabel('Only what').check();
  await confirm(page, 'Run unpaid again?', 'Run again');
  await button(page, 'Force').waitFor();
  await shows('The work of charge was undone. Run again from there.');
  await page.getByLabel('Run again from charge').check();
  await button(page, 'Force').waitFor({ state: 'hidden' });
  await button(page, 'Back').click();
  await button(page, 'Run again').click();
  await confirm(page, 'Run unpaid again?', 'Run again from charge');
  await shows('The job starts again.');
  const again = (await runsOf('unpaid'))[0]?.instance_id ?? '';
  await suite.ended(again);
  const { instances } = await suite.client.list({ parent: again, with_jobs: true });
  const charges = instances.filter(({ job }) => job?.task_id === 'charge' && job.known_result === undefined);
  expect(charges).toHaveLength(1);
});

it('leads with finishing a half-done period, and shows a done one before it repeats it', async () => {
  const steps = [
    { name: 'bill', job: { type: 'nothing' } },
    { name: 'send', job: { wait: { approval: true } }, after: ['bill'] },
  ];
  const name = nameOf('month');
  await suite.submit('month', {
    ...yearly,
    cron_expression: '@never',
    time_zone: 'UTC',
    data_period: { unit: 'MONTH' },
    workflow: { steps },
  });
  /** Decides the approval of the newest run, and tells whether that run has billed. */
  const hasBilled = async (decision: 'approve' | 'reject'): Promise<boolean> => {
    const id = (await runsOf('month'))[0]?.instance_id ?? '';
    const parts = async (): Promise<Instance[]> => (await suite.client.list({ parent: id, with_jobs: true })).instances;
    await eventually(async () => (await parts()).length === 2);
    await suite.client.workflows[decision]({ instance_id: id }, { step: 'send' });
    await suite.ended(id);
    return (await parts()).every(({ job }) => job?.known_result === undefined);
  };
  await suite.client.schedules.trigger(name);
  expect(await hasBilled('reject')).toBe(true);
  await open('schedules/shop/month');
  await button(page, 'Run now').click();
  await shows('is half done');
  await page.getByLabel('Start a new run').check();
  await shows('It repeats the work that is done.');
  await page.getByLabel('Finish the failed run').check();
  await button(page, 'Finish the failed run').click();
  await shows('The job starts again.');
  expect(await hasBilled('approve')).toBe(false);
  await button(page, 'Run now').click();
  await shows(/of \d{4}-\d\d is done/);
  expect(await runsOf('month')).toHaveLength(2);
  await page.getByRole('dialog').getByRole('button', { name: 'Run now' }).click();
  await shows('so this one may repeat its work');
  expect(await hasBilled('approve')).toBe(true);
});

it('asks for the payload and the parameters of a run now, and starts it once if the answer is lost', async () => {
  await suite.submit('collect', { ...yearly, type: 'nothing', payload: 'all', ext_params: { bank: 'a', day: '1' } });
  await open('schedules?text=collect');
  await button(page, 'Run now').click();
  expect(await page.getByLabel('Payload').inputValue()).toBe('all');
  await page.getByLabel('Payload').fill('one');
  await page.getByLabel('Parameters 2 Value').fill('2');
  expect(await runsOf('collect')).toEqual([]);
  await page.route(/TriggerSchedule/, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await confirm(page, 'Run collect now?', 'Run now');
  await confirm(page, 'does not answer', 'Run now');
  await shows('Open the run');
  expect(await runsOf('collect')).toHaveLength(1);
  const { job } = await suite.client.get(nameOf('collect'));
  expect(job).toMatchObject({ payload: Buffer.from('one'), ext_params: { bank: 'a', day: '2' } });
});

it('lets a payment wait for its approval when the step between them is removed', async () => {
  const steps = [
    { name: 'approve', job: { wait: { approval: true } } },
    { name: 'notify', job: { type: 'nothing' }, after: 'approve' },
    { name: 'pay', job: { type: 'nothing' }, after: 'notify' },
  ];
  await suite.submit('refund', { ...yearly, workflow: { steps } });
  await open('schedules/shop/refund/edit');
  await page.getByRole('button', { name: /^notify/ }).click();
  await button(page, 'Remove the step').click();
  await confirm(page, 'pay will begin after approve.', 'Remove the step');
  await button(page, 'Save').click();
  await confirm(page, 'pay will begin after approve.', 'Save');
  await shows('Saved.');
  const { job } = await suite.client.schedules.get(nameOf('refund'));
  expect(job?.workflow?.steps).toMatchObject([{ name: 'approve' }, { name: 'pay', after: [{ step: 'approve' }] }]);
});

it.each([
  ['No', false],
  ['Yes, like a refund', true],
])('saves the answer "%s" to whether a step undoes work', async (answer, undoes) => {
  const task = `undoes-${undoes}`;
  await suite.submit(task, {
    ...yearly,
    workflow: { steps: [{ name: 'a', job: { type: 'nothing' }, undoes: !undoes }] },
  });
  await open(`schedules/shop/${task}/edit`);
  await fill(page, { 'workflow.steps.0.undoes': answer });
  await button(page, 'Save').click();
  await shows('Saved.');
  expect((await suite.client.schedules.get(nameOf(task))).job?.workflow?.steps).toMatchObject([{ undoes }]);
});

it('merges two edits by step and entry, and names what both have changed', async () => {
  const flow = (retries: number, DB: string) => ({
    steps: [
      { name: 'a', job: { script: { program: 'sh', environment: { DB } } } },
      { name: 'b', job: { max_retry_times: retries } },
    ],
  });
  await suite.submit('both', { ...yearly, workflow: flow(0, 'old') });
  await open('schedules/shop/both/edit');
  await fill(page, { ext_params: [['mine', '1']], 'workflow.steps.0.job.execution_timeout': '1m' });
  await page.getByLabel('Variables 1 Value').fill('mine');
  await post(desk.url, 'ScheduleService/UpdateSchedule', {
    ...nameOf('both'),
    job: { workflow: flow(5, 'theirs'), ext_params: { theirs: '2' } },
  });
  await shows('changed this schedule meanwhile');
  await button(page, 'Save').click();
  const question = await page.getByRole('dialog').textContent();
  await confirm(page, 'meanwhile', 'Save');
  await shows('Saved.');
  expect((await suite.client.schedules.get(nameOf('both'))).job).toMatchObject({
    ext_params: { mine: '1', theirs: '2' },
    workflow: { steps: [{ job: { execution_timeout: 60_000 } }, { job: { max_retry_times: 5 } }] },
  });
  expect(question).toContain('You have both changed workflow.a.script.environment.DB. ');
});

it('saves only the changed limits, and names one that somebody else has changed', async () => {
  await open('groups');
  await button(page.locator('.groups [data-row]', { hasText: 'shop' }), 'Limits…').click();
  await post(desk.url, 'AdminService/SetGroupLimits', { node_group: 'shop', limits: { max_running: 7, backlog: 500 } });
  await page.locator('[name=backlog]').fill('900');
  await confirm(page, 'Limits of shop', 'Save');
  await confirm(page, 'meanwhile: Jobs that may wait (500).', 'Save');
  await shows('Saved.');
  const { queues } = JSON.parse(await post(desk.url, 'AdminService/ListQueues', {})) as {
    queues: { node_group: string; limits: Record<string, unknown> }[];
  };
  const limits = queues.find((queue) => queue.node_group === 'shop')?.limits;
  expect([limits?.['max_running'], limits?.['backlog']].map(Number)).toEqual([7, 900]);
});

it('restores a version with its hidden values, and says that they have changed', async () => {
  const script = { program: 'sh', text: 'test "$DB" = good', environment: { DB: 'good' } };
  await suite.submit('dump', { ...yearly, script });
  const first = await desk.exported('dump');
  await suite.client.schedules.update({
    ...nameOf('dump'),
    priority: 0,
    cron_expression: '0 4 1 6 *',
    script: { ...script, environment: { DB: 'bad' } },
  });
  await open('schedules/shop/dump?tab=versions');
  await button(page, 'Back to this…').click();
  await confirm(page, 'Change dump back?', 'Back to this');
  await shows('Saved.');
  const { instance_id: id } = await suite.client.schedules.trigger(nameOf('dump'));
  expect((await suite.ended(id)).state).toBe('INSTANCE_STATE_SUCCEEDED');
  expect(await desk.exported('dump')).toEqual(first);
  await page.locator('.versions', { hasText: 'script.environment.DBchanged' }).waitFor();
  await expect(
    post(desk.url, 'ScheduleService/UpdateSchedule', { ...nameOf('dump'), restore_version: 99 }),
  ).rejects.toThrow('no earlier version 99');
});

it('warns before it deletes a schedule that code owns', async () => {
  await suite.client.apply({ owner: 'billing-api', revision: 1, jobs: [{ ...yearly, task_id: 'owned' }] });
  await open('schedules/shop/owned');
  await choose(page, 'Delete');
  expect(await page.getByRole('dialog').textContent()).toContain('billing-api declares this schedule');
  await confirm(page, 'Delete owned?', 'Back');
});

it('asks again before a run now if somebody else has just started one', async () => {
  await suite.submit('twice', { ...yearly, type: 'nothing' });
  await open('schedules/shop/twice');
  await button(page, 'Run now').click();
  await shows('Run twice now?');
  await suite.ended((await suite.client.schedules.trigger(nameOf('twice'))).instance_id);
  await confirm(page, 'Run twice now?', 'Run now');
  await shows(/since this dialog opened|Open the run/);
  expect(await runsOf('twice')).toHaveLength(1);
  await confirm(page, 'since this dialog opened', 'Run now');
  await shows('Open the run');
  expect(await runsOf('twice')).toHaveLength(2);
});

it('keeps a limit that somebody else sets while the save is on its way', async () => {
  await open('groups');
  await button(page.locator('.groups [data-row]', { hasText: 'shop' }), 'Limits…').click();
  await page.locator('[name=backlog]').fill('800');
  const theirs = { node_group: 'shop', limits: { backlog: 600 } };
  const overtake = (): Promise<string> => post(desk.url, 'AdminService/SetGroupLimits', theirs);
  await page.route(/SetGroupLimits/, (route) => overtake().then(() => route.continue()), { times: 1 });
  await confirm(page, 'Limits of shop', 'Save');
  await shows(/has just changed|Saved\./);
  expect(await post(desk.url, 'AdminService/ListQueues', {})).toMatch(/"backlog":"?600/);
  const ofKey = { node_group: 'shop', limit_key: 'k', limits: { max_running: 2 }, expected_limits: {} };
  await post(desk.url, 'AdminService/SetKeyLimits', ofKey);
  await expect(post(desk.url, 'AdminService/SetKeyLimits', ofKey)).rejects.toThrow('has just changed');
});

it('shows the error of a run that waits for its retry', async () => {
  const script = { program: 'sh', text: 'exit 7' };
  await suite.submit('retried', { node_group: 'shop', script, max_retry_times: 1, retry_policy: { delay: 3_600_000 } });
  await open(`runs/${(await runsOf('retried'))[0]?.instance_id}`);
  await shows('Waits for its retry');
  await page.locator('.timeline').getByText('Failed').first().waitFor();
  expect(await page.locator('.timeline').textContent()).toContain('code 7');
});

it('has a sample in which only a large order waits for its approval', async () => {
  const { workflow } = schedules.find(({ task_id: task }) => task === 'restock') ?? {};
  const orders: number[] = [];
  let worth = 5_000;
  await suite.startWorker('warehouse-1', {
    nodeGroup: 'warehouse',
    runners: ({ job }) => (job.type === 'supplier/order' ? void orders.push(worth) : { worth }),
  });
  await suite.startWorker('mail-1', { nodeGroup: 'mail', runners: () => '' });
  const restock = { node_group: 'warehouse', ...(workflow && { workflow }) };
  await suite.client.run({ ...restock, task_id: 'small' });
  worth = 20_000;
  const { instance_id: id } = await suite.client.submit({ ...restock, task_id: 'large' });
  await open(`runs/${id}`);
  await page
    .getByRole('link', { name: /^ask-prices.*Succeeded/ })
    .first()
    .waitFor();
  await page.getByRole('button', { name: /^Approve/ }).click();
  expect(orders).toEqual([5_000]);
  await button(page.getByRole('dialog'), 'Approve').click();
  await suite.ended(id);
  expect(orders).toEqual([5_000, 20_000]);
});

it('asks before it acknowledges a restore', async () => {
  await lts(['store', 'adopt', '--data-dir', join(suite.folder, 'data')]);
  await open('alerts');
  await button(page, 'Acknowledge…').click();
  await confirm(page, 'End this problem for everybody?', 'Acknowledge');
  await button(page, 'Acknowledge…').waitFor({ state: 'detached' });
  expect(await suite.lts('cluster')).not.toContain('STORE_REWOUND');
});
