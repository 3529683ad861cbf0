/** Command and console show the plan of a repair, through a gateway. */
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { openPage, usualView } from '../../harness/console/browser.ts';
import { desk, nameOf, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';

useDeskPage();

const stepsOf = (undoes: boolean) => [
  { name: 'charge', job: { type: 'nothing' } },
  { name: 'ship', job: { wait: { signal: 'packed', timeout: 1 } }, after: ['charge'] },
  { name: 'settle', job: { type: 'nothing' }, on_any_failure: true, undoes },
];
const failedOrder = async (task: string, undoes: boolean): Promise<string> =>
  (await suite.run(task, { node_group: 'shop', workflow: { steps: stepsOf(undoes) } })).instance_id;
const countRuns = async (task: string): Promise<number> => (await suite.client.list(nameOf(task))).instances.length;
const command = (line: string): Promise<Ended> => lts([...line.split(' '), '--target', suite.address]);
const stepRows = 'kept        1 step: charge\nruns again  1 step: ship\n';

it('the command prints each text once, and leaves the message in the table', async () => {
  const { code, out, err } = await command(`job retry ${await failedOrder('told', true)} --force --dry-run`);
  expect([code, err, await countRuns('told')]).toEqual([
    0,
    `${stepRows}CHANGED     see the message\nnothing was changed\n`,
    1,
  ]);
  expect(out).toContain('forced in spite of: step settle');
});

it('a refusal has its plan and its reason, also in a dry run by filter and in JSON', async () => {
  const id = await failedOrder('undone', true);
  const { code, err } = await command(`job retry ${id} --only-failed`);
  expect(err).toContain(`${stepRows}CHANGED     step settle`);
  expect([code, err.match(/may have undone/g)?.length]).toEqual([4, 1]);
  expect(await command('job retry --group shop --task-id undone --only-failed --dry-run')).toMatchObject({
    code: 0,
    out: expect.stringContaining('CHANGED: step settle'),
    err: expect.stringContaining('1 would be refused'),
  });
  const reply = await fetch(`${desk.url}lts.v1.JobService/RetryJobs`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ instance_id: id, node_group: 'shop', only_failed: true }),
  });
  expect([await reply.json(), await countRuns('undone')]).toMatchObject([{ force_reasons: ['CHANGED'] }, 1]);
});

it('--dry-run of a step retry, a trigger and a backfill only prints', async () => {
  const id = await suite.submit('held', {
    node_group: 'shop',
    workflow: { steps: stepsOf(false).slice(0, 2), on_failure: 'HOLD' },
  });
  const ships = async (): Promise<number[]> =>
    (await suite.client.list({ parent: id })).instances.flatMap((run) =>
      run.job?.task_id.includes('ship') ? run.ended_at : [],
    );
  await eventually(async () => (await ships()).some(Boolean));
  expect((await command(`step retry ${id} ship --dry-run`)).err).toBe(`${stepRows}nothing was changed\n`);
  await suite.submit('year', { ...yearly, type: 'nothing' });
  const which = '--group shop --task-id year --dry-run';
  expect((await command(`schedule trigger ${which} --wait`)).err).toContain('runs        1 new run: year');
  expect((await command(`schedule backfill ${which} --from -400d`)).err).toMatch(/^runs +\d scheduled time/);
  expect([(await ships()).length, await countRuns('year')]).toEqual([1, 0]);
});

it.each([
  ['en', 1440, 'filter', 'kept 1 step'],
  ['zh-CN', 390, 'selection', '保留 1 个步骤'],
] as const)(
  'a bulk retry shows its plan, and forces only on request: %s, %i px, by %s',
  async (language, width, way, kept) => {
    const task = `order-${language}-${width}`;
    await failedOrder(task, true);
    const { page } = await openPage(desk.browser, { ...usualView, language, width });
    onTestFinished(() => page.context().close());
    const dialog = page.getByRole('dialog');
    const force = dialog.getByRole('checkbox');
    const ask = async (): Promise<void> => {
      await page.goto(`${desk.url}runs?state=failed&group=shop&task=${task}`);
      if (way === 'selection') await page.getByRole('checkbox', { name: task }).check();
      await page
        .getByRole('button', { name: way === 'filter' ? /Run all|重新运行全部/ : /^(Run again|重新运行) \(1/ })
        .click();
      await dialog.getByText(`${task}: step settle`).waitFor();
    };
    await ask();
    await force.check();
    await dialog.getByRole('radio').last().check();
    await dialog.getByText(/saved work of 1 run|已保存的工作/).waitFor();
    await dialog.getByRole('radio').first().check();
    expect(await force.isChecked()).toBe(false);
    await dialog.locator('[type=submit]').click();
    await page.getByText(way === 'filter' ? /not run again|未重新运行/ : /CHANGED: step settle/).waitFor();
    expect(await countRuns(task)).toBe(1);
    await ask();
    await force.check();
    await dialog.getByText(kept).waitFor();
    expect(await dialog.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
    await dialog.locator('[type=submit]').click();
    await eventually(async () => (await countRuns(task)) === 2);
  },
);
