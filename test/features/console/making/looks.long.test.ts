import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { openPage, usualView, type View } from '../../../harness/console/browser.ts';
import { faultsOf } from '../../../harness/console/page-faults.ts';
import { Desk, fill, placeOf } from '../../../harness/console/desk.ts';

const desk = new Desk();
const text = `#!/bin/sh
# Dumps the database, and keeps a week of dumps.
set -eu
target="/var/backups/shop-$(date +%F).sql.gz"
pg_dump "$1" | gzip > "$target"
find /var/backups -name 'shop-*' -mtime +7 -delete
echo "wrote $target"
`;
const nightly = { node_group: 'shop', cron_expression: '30 2 1 6 *', time_zone: 'Europe/Berlin', ext_params: {} };

beforeAll(async () => {
  await desk.start();
  const { suite } = desk;
  const script = { program: 'sh', text, arguments: ['shop'], environment: { PGPASSWORD: '{{secret.pay}}' } };
  const backup = { ...nightly, secrets: ['pay'], max_retry_times: 2, placement: { tags: ['ssd'] } };
  await suite.submit('backup', {
    ...backup,
    script: { ...script, text: text.replace('+7', '+3').replace('set -eu\n', '') },
  });
  await suite.client.schedules.update({ node_group: 'shop', task_id: 'backup', script });
  const steps = [
    { name: 'find-due', job: { type: 'echo', max_retry_times: 3 } },
    {
      name: 'approve',
      job: { wait: { approval: true } },
      after: [{ step: 'find-due', conditions: [{ path: 'sum', above: 1e4 }] }],
    },
    { name: 'charge', job: { web_call: { url: `http://${desk.echo.web}/200` } }, after: ['approve'] },
    { name: 'remind', job: { type: 'echo' }, after: ['find-due'], optional: true },
  ];
  await suite.submit('billing', { ...nightly, workflow: { steps } });
});

afterAll(() => desk.stop());

const pages = {
  new: 'new',
  script: 'schedules/shop/backup/edit',
  workflow: 'schedules/shop/billing/edit',
  schedule: 'schedules/shop/backup?tab=versions',
};

const views = [390, 1_024, 1_440].flatMap((width) =>
  (['light', 'dark'] as const).flatMap((theme) =>
    (['en', 'zh-CN'] as const).map((language): View => ({ width, theme, language })),
  ),
);

const unfold = (page: Page): Promise<void> =>
  page.evaluate(`document.querySelectorAll('form details').forEach((section) => (section.open = true))`);

it.each(views)('has forms without faults at $width px, $theme, in $language', async (view) => {
  const tab = await openPage(desk.browser, view);
  const picture = async (name: string): Promise<void> => {
    const { width, theme, language } = view;
    // A window as high as the page has the buttons of the form at its end.
    const height = await tab.page.evaluate<number>('document.documentElement.scrollHeight');
    await tab.page.setViewportSize({ width, height });
    await tab.page.screenshot({
      path: join(packageRoot, 'dist/pictures/forms', `${name}-${width}-${theme}-${language}.png`),
    });
    await tab.page.setViewportSize({ width, height: 850 });
  };
  for (const [name, path] of Object.entries(pages)) {
    await tab.page.goto(desk.url + path);
    await tab.page
      .locator(name === 'schedule' ? '.side-by-side' : '.folded')
      .first()
      .waitFor();
    if (name === 'workflow') await tab.page.getByRole('button', { name: /^approve/ }).click();
    expect({ name, faults: await faultsOf(tab) }).toEqual({ name, faults: [] });
    await picture(name);
    if (name !== 'script' && name !== 'workflow') continue;
    await unfold(tab.page);
    expect({ name, faults: await faultsOf(tab) }).toEqual({ name, faults: [] });
    await picture(`${name}-unfolded`);
  }
  const { page } = tab;
  const look = async (name: string, part: string): Promise<void> => {
    await page.locator(part).first().waitFor();
    expect({ name, faults: await faultsOf(tab) }).toEqual({ name, faults: [] });
    await picture(name);
    await page.keyboard.press('Escape');
  };
  const press = (index: number): Promise<void> => page.locator('.form-foot button').nth(index).click();
  await page.goto(`${desk.url}new?group=shpo`);
  await fill(page, { _kind: 'web_call', _when: 'window', execution_timeout: '5' });
  await press(0);
  await look('problems', '[role=alert]');
  await fill(page, { task_id: 'try', node_group: 'shop', execution_timeout: '', _kind: 'script' });
  await fill(page, { 'script.program': 'sh', 'script.text': 'echo "counted 12 orders"' });
  await press(1);
  await page.locator('dialog [type=submit]').click();
  await page.locator('dialog [role=status] .state-succeeded').waitFor();
  await look('run-once', 'dialog .line');
  await press(2);
  await look('yaml', 'dialog pre');
  await tab.context.close();
});

it.each([390, 1_024])('scrolls the focused control clear of the bar of the form at %i px', async (width) => {
  const { page, context } = await openPage(desk.browser, { ...usualView, width });
  await page.goto(desk.url + pages.workflow);
  await placeOf(page, 'workflow.steps.0.name');
  await unfold(page);
  const { count, covered } = await page.evaluate<{ count: number; covered: string[] }>(`(() => {
    const bar = document.querySelector('.form-foot');
    const controls = [...document.querySelectorAll('form :is(input, select, button, summary):not(:disabled)')]
      .filter((control) => control.checkVisibility() && !bar.contains(control));
    const covered = controls.filter((control) => {
      scrollBy(0, control.getBoundingClientRect().top - bar.getBoundingClientRect().top);
      control.focus();
      const [own, ofBar] = [control, bar].map((each) => each.getBoundingClientRect());
      return own.bottom > ofBar.top && own.top < ofBar.bottom;
    });
    return { count: controls.length, covered: covered.map((control) => control.outerHTML.slice(0, 100)) };
  })()`);
  expect(count).toBeGreaterThan(20);
  expect(covered).toEqual([]);
  await context.close();
});

it.each(['en', 'zh-CN'] as const)(
  'has the form of a step beside the drawing, and no label twice, in %s',
  async (language) => {
    const { page } = await openPage(desk.browser, { ...usualView, width: 1_440, language });
    await page.goto(desk.url + pages.workflow);
    await placeOf(page, 'workflow.steps.0.name');
    const [drawing, form] = await Promise.all(['.graph', '.step-form'].map((part) => page.locator(part).boundingBox()));
    expect(form?.x).toBeGreaterThan((drawing?.x ?? 0) + (drawing?.width ?? 0));
    expect(form?.y).toBeLessThanOrEqual(drawing?.y ?? 0);
    expect(await page.evaluate('document.documentElement.scrollHeight')).toBeLessThan(1_100);
    for (const kind of ['runner', 'script', 'web_call', 'grpc_call', 'workflow', 'wait']) {
      await page.locator(`.step-form [value=${kind}]`).check();
      const labels = await page.locator('form .label').allTextContents();
      expect(labels.filter((label, index) => labels.indexOf(label) < index)).toEqual([]);
    }
  },
);

it.each(['en', 'zh-CN'] as const)(
  'loads the form and the editor on demand, within their budgets, in %s',
  async (language) => {
    const { page } = await openPage(desk.browser, { ...usualView, language });
    const loaded: string[] = [];
    page.on('request', (request) => loaded.push(...(/assets\/.*/.exec(request.url()) ?? [])));
    const newBytes = (): number =>
      loaded
        .splice(0)
        .reduce(
          (sum, file) => sum + readFileSync(join(packageRoot, 'dist/services/console/web', `${file}.br`)).length,
          0,
        );
    await page.goto(desk.url);
    const link = page.locator('a[href=new]').first();
    await link.waitFor();
    expect(loaded.filter((file) => /forms|editor/.test(file))).toEqual([]);
    newBytes();
    await link.click();
    await placeOf(page, 'task_id');
    expect(newBytes()).toBeLessThanOrEqual(25_000);
    await page.locator('[value=script]').check();
    await page.locator('.cm-content').waitFor();
    expect(newBytes()).toBeLessThanOrEqual(110_000);
  },
);
