import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { eventually } from '../kit/eventually.js';
import type { WatchedPage } from './browser.js';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** Opens `url` if it is given, waits until the page has its data, and returns what is wrong with it. */
export async function faultsOf({ page, complaints }: WatchedPage, url?: string): Promise<unknown[]> {
  if (url !== undefined) await page.goto(url);
  await page.locator('main h1, main h2').first().waitFor();
  await eventually(async () => (await page.locator('.loading, .old').count()) === 0);
  await page.evaluate(axe);
  const found = await page.evaluate<{ id: string; nodes: string[] }[]>(
    `axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa'] }).then(({ violations }) =>
      violations.map(({ id, nodes }) => ({ id, nodes: nodes.slice(0, 3).map(({ html, failureSummary }) => html + failureSummary) })))`,
  );
  const tooWide = await page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');
  return [...found, ...(tooWide > 0 ? [`${tooWide} px too wide`] : []), ...complaints.splice(0)];
}
