/*
 * The frozen behaviour of the bare wait, for each way of writing a runner that measures three customers and charges them.
 * The fault comes while the second charge runs.
 */
import { expect, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.js';
import { eventually } from '../../../kit/eventually.js';
import { Site } from '../../../harness/programs/site.js';

export const faults = ['none', 'deployment', 'kill', 'retry'] as const;
type Fault = (typeof faults)[number];

export interface Row {
  /** A letter for each fault: `.` right, `F` fails visibly, `W` succeeds with missing work or a wrong sum, `D` charges twice. */
  verdicts: string;
  /** The right effects besides the three charges. */
  more?: string[];
  /** Part of a warning in the log after a deployment or a kill. False if the log has no warning at all. */
  warning?: string | false;
}

const total = ['total 3'];
const receipts = ['receipt ann', 'receipt bob', 'receipt cy'];

export const table = {
  returnsParts: { verdicts: '....', warning: false },
  onePhase: { verdicts: '....', more: total, warning: false },
  selectsByName: { verdicts: '....', more: total, warning: false },
  savesStages: { verdicts: '....', more: total },
  sleeps: { verdicts: '....', more: receipts },
  replaysAll: { verdicts: '....', warning: false },
  replaysUnnamed: { verdicts: '....', warning: false },
  addsOpen: { verdicts: '....' },
  addsOpenInPages: { verdicts: '....' },
  addsOpenUnselected: { verdicts: '....' },
  savesPages: { verdicts: '....', more: ['charge dee', 'charge ed'] },
  // The stated limits. None of these was right under every fault on any release.
  marksAsTaken: { verdicts: '...W', more: total },
  sumsAfterOpen: { verdicts: '...W', more: total },
  skipsAdd: { verdicts: '...W', more: total },
  skipsWait: { verdicts: '.FFW', more: total },
  skipsWaitOfThree: { verdicts: '.WWW', more: receipts, warning: 'if it has skipped a wait' },
  savesUnselected: { verdicts: '.FFF' },
  savesCursor: { verdicts: '.FFF' },
  savesNumbered: { verdicts: '.FFF' },
  savesNumberedCursor: { verdicts: '.DDD', warning: 'may repeat the work' },
  savesAndSums: { verdicts: '.WWW', more: total, warning: 'select them by name' },
} satisfies Record<string, Row>;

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
  const losesWorker = fault === 'deployment' || fault === 'kill';
  if (losesWorker) {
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
  for (const [style, { verdicts, more = [], warning }] of Object.entries(rows)) {
    const { state, message } = await site.untilEnd(style);
    const { effects } = site.recordsOf(style);
    const verdict = verdictOf(state, effects, ['charge ann', 'charge bob', 'charge cy', ...more]);
    expect.soft(verdict, `${style}: ${effects.join()}: ${message}`).toBe(verdicts[faults.indexOf(fault)]);
    if (warning === false) expect.soft(await site.warningsOf(style), style).toEqual([]);
    else if (warning && losesWorker)
      await eventually(async () => (await site.warningsOf(style)).join().includes(warning), { what: warning });
  }
}

/** Whether the runner has got to its wait, and only the second charge is left of its parts. */
async function isAtRest(site: Site, style: string): Promise<boolean> {
  const records = site.recordsOf(style);
  if (!records.has('charging') || !(records.has('waiting') || style === 'returnsParts')) return false;
  // Concurrent branches have no live part between two batches.
  if (style === 'branches' && records.effects.length < 2) return false;
  const { instance_id: parent } = await site.client.get({ task_id: style, node_group: 'shop' });
  const { instances } = await site.client.list({ node_group: 'shop', parent, states: ['READY', 'EXECUTING'] });
  return instances.length === 1;
}

function verdictOf(state: string, effects: readonly string[], right: readonly string[]): string {
  const charges = effects.filter((effect) => effect.startsWith('charge'));
  if (new Set(charges).size < charges.length) return 'D';
  if (state !== 'INSTANCE_STATE_SUCCEEDED') return 'F';
  return effects.toSorted().join() === right.toSorted().join() ? '.' : 'W';
}
