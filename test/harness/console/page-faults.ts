import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { eventually } from '../../kit/eventually.ts';
import type { WatchedPage } from './browser.ts';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** Sets the position of the bar with the buttons of a form. An empty text restores that of the style sheet. */
const positionBar = (position: string): string =>
  `document.querySelectorAll('.form-foot').forEach((bar) => (bar.style.position = '${position}'))`;

/** Opens `url` if it is given, waits until the page has its data, and returns what is wrong with it. */
export async function faultsOf({ page, complaints }: WatchedPage, url?: string): Promise<unknown[]> {
  if (url !== undefined) await page.goto(url);
  await page.locator('main h1, main h2').first().waitFor();
  await eventually(async () => (await page.locator('.loading, .old').count()) === 0);
  await page.evaluate(axe);
  // The sticky bar covers whatever is scrolled under it, so targets are measured with the bar at the end of its form.
  await page.evaluate(positionBar('static'));
  const found = await page.evaluate<{ id: string; nodes: string[] }[]>(
    `axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa'] }).then(({ violations }) =>
      violations.map(({ id, nodes }) => ({ id, nodes: nodes.slice(0, 3).map(({ html, failureSummary }) => html + failureSummary) })))`,
  );
  await page.evaluate(positionBar(''));
  const tooWide = await page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');
  return [...found, ...(tooWide > 0 ? [`${tooWide} px too wide`] : []), ...complaints.splice(0)];
}
