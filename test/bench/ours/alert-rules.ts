import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lts } from '../../kit/lts.ts';
import type { Trackers } from './servers.ts';
import { nodeGroupOf } from './settings.ts';

const kinds = [
  { on: ['FAILED'] },
  { on: ['TIMED_OUT'] },
  { on: ['SUCCEEDED'] },
  { on: ['STARTS_LATE'], after: '10m' },
  { on: ['RUNS_LONG'], after: '1h' },
  { on: ['NOT_SUCCEEDED'], by: '0 6 * * *' },
];

/** Stores alert rules of all kinds in turn. Each watches a task of its own in the group that has the load. */
export async function addAlertRules({ addresses: [target = ''], folder }: Trackers, count: number): Promise<void> {
  const alerts = Array.from({ length: count }, (_, i) => ({
    name: `rule-${i}`,
    node_groups: [nodeGroupOf(0, 1)],
    task_id: `nightly-${i}`,
    ...kinds[i % kinds.length],
  }));
  const file = join(folder, 'alerts.json');
  writeFileSync(file, JSON.stringify({ alerts }));
  const { code, out, err } = await lts(['apply', file, '--target', target]);
  if (code !== 0) throw new Error(`the rules were not stored: ${err}${out.slice(0, 500)}`);
}
