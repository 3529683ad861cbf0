/*
 * Plays each way of writing a runner that measures three customers and charges them.
 * The fault comes while the second charge runs.
 */
import { expect, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../kit/eventually.ts';
import { Site } from '../../../harness/programs/site.ts';

export const faults = ['none', 'deployment', 'kill', 'retry'] as const;
type Fault = (typeof faults)[number];

/** The effects of a style besides the three charges. */
export type Row = readonly string[];

/** The worker of one library. */
export interface Subject {
  rows: Record<string, Row>;
  /** Starts a worker, and returns the function that ends it. */
  start: (site: Site) => (fault: Fault) => Promise<unknown>;
  /** Whether the retry of a style needs force. */
  needsForce?: (style: string) => boolean;
  /** Address of an empty database. Default: SQLite. */
  store?: string;
}

export function nodeWorker(runners: URL): Subject['start'] {
  return (site) => {
    const worker = site.startWorker(runners);
    return (fault) => {
      if (fault === 'kill') worker.kill();
      return worker.stop();
    };
  };
}

/** Plays one column of the table, with all styles side by side. */
export async function expectColumn(fault: Fault, { rows, start, needsForce, store }: Subject): Promise<void> {
  const site = new Site(packageRoot);
  await site.start(store);
  onTestFinished(() => site.close());
  const [styles, bank, stop] = [Object.keys(rows), site.recordsOf('bank'), start(site)];
  bank.set({ none: 'open', retry: 'declines', deployment: 'slow', kill: 'slow' }[fault]);
  await site.client.submitMany(styles.map((type) => ({ task_id: type, node_group: 'shop', type })));
  if (fault === 'deployment' || fault === 'kill') {
    for (const style of styles) await eventually(() => isAtRest(site, style), { what: style });
    await stop(fault);
    bank.set('open');
    start(site);
  } else if (fault === 'retry') {
    const failed = await Promise.all(styles.map((style) => site.untilEnd(style)));
    bank.set('open');
    for (const { instance_id, job } of failed) {
      const force = needsForce?.(job?.task_id ?? '') ?? false;
      await site.client.retry({ node_group: 'shop', instance_id, only_failed: true, force });
    }
  }
  for (const [style, more] of Object.entries(rows)) {
    const { state, message } = await site.untilEnd(style);
    const { effects } = site.recordsOf(style);
    expect.soft(state, `${style}: ${message}`).toBe('INSTANCE_STATE_SUCCEEDED');
    expect.soft(effects.toSorted(), style).toEqual(['charge ann', 'charge bob', 'charge cy', ...more].toSorted());
    expect.soft(await site.warningsOf(style), style).toEqual([]);
  }
}

/** Whether the runner has got to its wait, and only the second charge is left of its parts. */
async function isAtRest(site: Site, style: string): Promise<boolean> {
  const records = site.recordsOf(style);
  if (!records.has('charging') || !records.has('waiting')) return false;
  // Concurrent branches have no live part between two batches.
  if (style === 'branches' && records.effects.length < 2) return false;
  const { instance_id: parent } = await site.client.get({ task_id: style, node_group: 'shop' });
  const { instances } = await site.client.list({ node_group: 'shop', parent, states: ['READY', 'EXECUTING'] });
  return instances.length === 1;
}
