import { createHash } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { Site } from '../../../harness/programs/site.ts';

export const runners: URL = new URL('worker.js', import.meta.url);

export const numbers = (length: number): string[] => Array.from({ length }, (_, n) => String(n));

export async function startSite(root: string, store?: string): Promise<Site> {
  const site = new Site(root);
  // A worker gives up its attempts if the server is away for longer.
  await site.start(store, '--lost-after', '5m');
  onTestFinished(() => site.close());
  return site;
}

/** The result of an agent with so many turns. */
export function digestOf(turns: number): string {
  const replies = numbers(turns).map((turn) => ''.padEnd(10_000, `reply ${turn} `));
  return createHash('sha256').update(replies.join('')).digest('hex');
}

/** Lets tasks stop before an effect. The returned function waits for that, does something, and lets them go on. */
export function hold(
  site: Site,
  tasks: readonly string[],
  effect: number,
): (meanwhile: () => unknown) => Promise<void> {
  const all = tasks.map((task) => site.recordsOf(task));
  for (const each of all) each.set(`hold-${effect}`);
  return async (meanwhile) => {
    await eventually(() => all.every((each) => each.has(`at-${effect}`)), { what: `effect ${effect}` });
    await meanwhile();
    for (const each of all) each.set(`go-${effect}`);
  };
}
