/** A page has one button and a menu, and the page of a step repairs its workflow. */
import { beforeAll, expect, it } from 'vitest';
import type { Instance } from '../../../services/job-client/index.ts';
import { button, choose, confirm, focused } from '../../harness/console/desk.ts';
import { nameOf, open, page, shows, suite, useDeskPage, yearly } from '../../harness/console/desk-page.ts';
import { faultsOf } from '../../harness/console/page-faults.ts';
import { eventually } from '../../kit/eventually.ts';

useDeskPage();

/** What the steps have done, by the payload of their workflow. */
const effects = new Map<string, string[]>();

beforeAll(async () => {
  const note = (order: string, step: string): number => {
    effects.set(order, [...(effects.get(order) ?? []), step]);
    return effects.get(order)?.filter((each) => each === step).length ?? 0;
  };
  type Context = { job: { text(): string }; signal: AbortSignal };
  const runners = {
    charge: ({ job }: Context) => void note(job.text(), 'charge'),
    ship: ({ job }: Context) => void note(job.text(), 'ship'),
    failOnce: ({ job }: Context) => (note(job.text(), 'pack') === 1 ? new Error('no boxes') : 'packed'),
    hangOnce: ({ job, signal }: Context) =>
      note(job.text(), 'pack') === 1
        ? new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error)))
        : 'packed',
  };
  for (const nodeGroup of ['orders', 'depot']) await suite.startWorker(nodeGroup, { nodeGroup, runners });
});

/** Submits the workflow charge, pack, ship. Returns its id and that of the step pack, which has failed or is cancelled. */
async function brokenOrder(
  order: string,
  pack: { type: 'failOnce' | 'hangOnce'; node_group?: string },
  onFailure: 'GO_ON' | 'HOLD' = 'GO_ON',
): Promise<{ workflow: string; step: string }> {
  const steps = [
    { name: 'charge', job: { type: 'charge', payload: order } },
    { name: 'pack', job: { ...pack, payload: order }, after: 'charge' },
    { name: 'ship', job: { type: 'ship', payload: order }, after: 'pack' },
  ];
  const workflow = await suite.submit(order, { node_group: 'orders', workflow: { steps, on_failure: onFailure } });
  await eventually(() => effects.get(order)?.includes('pack'));
  const { instances } = await suite.client.list(
    pack.node_group ? { task_id: `${workflow}/pack` } : { parent: workflow },
  );
  const { instance_id: step } = instances.find(({ job }) => job?.task_id.endsWith('pack')) as Instance;
  if (pack.type === 'hangOnce') await suite.client.cancel({ instance_id: step });
  await suite.ended(onFailure === 'HOLD' ? step : workflow);
  return { workflow, step };
}

async function effectsWhenShipped(order: string): Promise<string[] | undefined> {
  await eventually(() => effects.get(order)?.includes('ship'));
  return effects.get(order);
}

it('a failed workflow has one primary action, and a menu that works with the keyboard', async () => {
  await open(`runs/${(await brokenOrder('keys', { type: 'failOnce' })).workflow}`);
  await shows('no boxes');
  expect(await page.locator('main .primary').allTextContents()).toEqual(['Run again']);
  expect(await page.locator('.page-head').getByRole('button').count()).toBe(2);
  await button(page, 'More actions').press('ArrowDown');
  const entries = page.getByRole('menu', { name: 'More actions' }).getByRole('menuitem');
  expect(await entries.allTextContents()).toEqual([
    'Start over',
    'With another payload…',
    'Dismiss',
    'Duplicate',
    'Erase',
  ]);
  expect(await faultsOf({ page, context: page.context(), complaints: [] })).toEqual([]);
  const colours = await page.evaluate<string[]>(
    `[...document.querySelectorAll('[role=menuitem]')].map((entry) => getComputedStyle(entry).color)`,
  );
  expect(colours.map((colour) => colour === colours[0])).toEqual([true, true, true, true, false]);
  for (const [key, name] of [
    ['ArrowDown', 'With another payload…'],
    ['End', 'Erase'],
    ['ArrowDown', 'Start over'],
    ['Escape', 'More actions'],
    ['Enter', 'Start over'],
    ['ArrowUp', 'Erase'],
  ] as const) {
    await page.keyboard.press(key);
    await eventually(async () => (await focused(page)) === name);
  }
  await page.keyboard.press('Enter');
  await confirm(page, 'Erase the content of keys?', 'Back');
  expect(await focused(page)).toBe('More actions');
  await button(page, 'More actions').click();
  await page.locator('h1').click();
  await page.getByRole('menu').waitFor({ state: 'detached' });
});

it('on a phone the error comes before all actions, and the menu stays in the window', async () => {
  await page.setViewportSize({ width: 390, height: 850 });
  await open(`runs/${(await brokenOrder('phone', { type: 'failOnce' })).workflow}`);
  const error = await page.locator('.failed-step .block').boundingBox();
  for (const name of ['Run again', 'More actions', 'Repair the step pack'])
    expect((await button(page, name).boundingBox())?.y).toBeGreaterThan(error?.y ?? Infinity);
  await button(page, 'More actions').click();
  const { x = -1, y = -1, width = 0, height = 0 } = (await page.getByRole('menu').boundingBox()) ?? {};
  expect([x >= 0, y >= 0, x + width <= 390, y + height <= 850]).toEqual([true, true, true, true]);
});

it('the menu of a row changes its schedule', async () => {
  await suite.submit('in-a-row', { ...yearly, type: 'nothing' });
  await open('schedules?text=in-a-row');
  await choose(page, 'Suspend', 'More actions for in-a-row');
  await confirm(page, 'Suspend in-a-row?', 'Suspend');
  await button(page, 'Resume').waitFor();
  expect((await suite.client.schedules.get(nameOf('in-a-row'))).state).toMatch(/SUSPENDED/);
});

it.each(['GO_ON', 'HOLD'] as const)('the page of a workflow passes a cancelled step: %s', async (onFailure) => {
  const order = `passed-${onFailure}`;
  await open(`runs/${(await brokenOrder(order, { type: 'hangOnce' }, onFailure)).workflow}`);
  await choose(page, 'Mark as succeeded and go on…', 'Repair the step pack');
  await confirm(page, 'Mark pack as succeeded?', 'Mark as succeeded and go on');
  expect(await effectsWhenShipped(order)).toEqual(['charge', 'pack', 'ship']);
});

it('the page of a cancelled step passes it too, and then leads to the new run', async () => {
  await open(`runs/${(await brokenOrder('own-page', { type: 'hangOnce' })).step}`);
  await choose(page, 'Mark as succeeded and go on…');
  await confirm(page, 'Mark pack as succeeded?', 'Mark as succeeded and go on');
  expect(await effectsWhenShipped('own-page')).toEqual(['charge', 'pack', 'ship']);
  await page.getByRole('link', { name: 'Open the new run of the workflow' }).click();
  await page.locator('h1', { hasText: /Succeeded.*own-page/ }).waitFor();
});

it.each([
  ['failed', { type: 'failOnce' }, 'GO_ON', 'Run again'],
  ['cancelled', { type: 'hangOnce' }, 'GO_ON', 'Run again'],
  ['held', { type: 'hangOnce' }, 'HOLD', 'Run again from here'],
  ['elsewhere', { type: 'failOnce', node_group: 'depot' }, 'GO_ON', 'Run again'],
] as const)('the primary action of a step repairs its workflow: %s', async (order, pack, onFailure, confirmation) => {
  await open(`runs/${(await brokenOrder(order, pack, onFailure)).step}`);
  await page.locator('main .primary', { hasText: 'Repair the workflow' }).click();
  await confirm(page, 'again', confirmation);
  expect(await effectsWhenShipped(order)).toEqual(['charge', 'pack', 'pack', 'ship']);
});

it('a step of an inner workflow repairs the outer one, and offers no decision that would cover other steps', async () => {
  const inner = [{ name: 'pack', job: { type: 'failOnce', payload: 'nested' } }];
  const steps = [
    { name: 'prepare', job: { workflow: { steps: inner } } },
    { name: 'ship', job: { type: 'ship', payload: 'nested' }, after: 'prepare' },
  ];
  const firstPart = async (parent: string): Promise<string> =>
    (await suite.client.list({ parent })).instances[0]?.instance_id ?? '';
  const { instance_id: id } = await suite.run('nested', { node_group: 'orders', workflow: { steps } });
  await open(`runs/${await firstPart(await firstPart(id))}`);
  await button(page, 'More actions').click();
  expect(await page.getByRole('menu').textContent()).not.toMatch(/Skip|Mark as/);
  await button(page, 'Repair the workflow').click();
  await confirm(page, 'Run nested again?', 'Run again');
  expect(await effectsWhenShipped('nested')).toEqual(['pack', 'pack', 'ship']);
});
