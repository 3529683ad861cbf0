import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest';
import { openPage } from './browser.ts';
import { Desk } from './desk.ts';

export let desk: Desk;
export let suite: Desk['suite'];
export let page: Page;

/** Gives a test file a desk, and each of its tests a new page. */
export function useDeskPage(): void {
  desk = new Desk();
  ({ suite } = desk);
  beforeAll(() => desk.start());
  afterAll(() => desk.stop());
  beforeEach(async () => {
    ({ page } = await openPage(desk.browser));
  });
  afterEach(() => page.context().close());
}

export const yearly = { node_group: 'shop', cron_expression: '0 3 1 6 *', ext_params: {} };
export const nameOf = (task: string): { node_group: string; task_id: string } => ({
  node_group: 'shop',
  task_id: task,
});
export const open = (path: string): Promise<unknown> => page.goto(desk.url + path);
export const shows = (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();
