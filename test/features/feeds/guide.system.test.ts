// System parts: chromium.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { openPage, startBrowser } from '../../harness/console/browser.ts';
import { eventually } from '../../kit/eventually.ts';
import { allBlocks } from '../../rules/blocks.ts';

/** Lets each word of the guide's model wait until a file with its number exists. */
const gatedTimers = `import { existsSync } from 'node:fs';
let words = 0;
export async function setTimeout(_, word) {
  for (words++; !existsSync('word-' + words); ) await new Promise((resolve) => globalThis.setTimeout(resolve, 10));
  return word;
}`;

it('the page of the guide keeps its answer through a reload, and withdraws that of a retried step', async () => {
  // The folder is inside the package, so that the example can import the package by its name.
  const cwd = mkdtempSync(join(packageRoot, 'dist/feeds-'));
  for (const { page, file, text } of allBlocks)
    if (page === 'docs/guides/feeds.md' && file)
      writeFileSync(join(cwd, file), text.replace('node:timers/promises', './gated.mjs'));
  writeFileSync(join(cwd, 'gated.mjs'), gatedTimers);
  const app = spawn(process.execPath, ['agent.mjs'], { cwd, env: { PORT: '0' }, stdio: ['ignore', 'pipe', 'ignore'] });
  const browser = startBrowser();
  onTestFinished(async () => {
    app.kill('SIGKILL');
    await (await browser).close();
    rmSync(cwd, { recursive: true, force: true });
  });
  const url = String((await once(app.stdout, 'data'))[0]).trim();
  const { page, complaints } = await openPage(await browser);
  const shows = async (words: number, text: string): Promise<void> => {
    for (let word = 1; word <= words; word++) writeFileSync(join(cwd, `word-${word}`), '');
    await eventually(async () => (await page.textContent('#answer')) === text, { what: `the page shows "${text}"` });
  };
  await page.goto(url);
  await page.getByRole('button', { name: 'Ask' }).click();
  await shows(3, 'You ask: What ');
  await page.reload();
  await shows(4, 'You ask: What is ');
  await shows(8, 'You ask: What is six times seven? The ');
  await shows(9, 'You ');
  await shows(19, 'You ask: What is six times seven? The answer is 42. ');
  await page.getByText('SUCCEEDED').waitFor();
  expect(complaints).toEqual([]);
  for (const run of [newId(), 'x']) {
    await page.goto(`${url}/?run=${run}`);
    await page.getByText('There is no such run.').waitFor();
  }
});
