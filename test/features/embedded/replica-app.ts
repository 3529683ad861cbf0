/*
 * An application that submits jobs until SIGTERM, and writes what happens into a ledger.
 * Usage: node replica-app.js NAME FOLDER POSTGRES_URL
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Scheduler } from '../../../services/embedded/index.ts';
import type { Runners } from '../../../services/task-tracker/index.ts';

const [name = '', folder = '', postgresUrl] = process.argv.slice(2);
const note = (what: string, value: unknown): void =>
  appendFileSync(join(folder, 'ledger'), `${what} ${name} ${String(value)}\n`);
const runners: Runners = {
  bill: async ({ job }) => {
    note('ran', job.taskId);
    await sleep(200);
  },
  tick: ({ scheduledTime }) => note('fired', scheduledTime.getTime()),
};
const groups = ['shop', 'mail', 'stock', 'reports'];
const lts = await Scheduler.start({
  dataDir: join(folder, name),
  replicas: true,
  settings: { store: 'postgres', postgresUrl },
  workers: groups.map((nodeGroup) => ({ nodeGroup, runners, graceMs: 120_000 })),
});
const stopping = new AbortController();
process.once('SIGTERM', () => stopping.abort());
for (let count = 0; !stopping.signal.aborted; count++) {
  const job = { task_id: `${name}-${count}`, node_group: groups[count % groups.length] ?? '', type: 'bill' };
  lts.client.submit(job).then(
    () => note('accepted', job.task_id),
    (error: unknown) => note('failed', error),
  );
  await sleep(50);
}
await lts.drain();
