/** Causes of ends in a store of 0.23.0, which has only their messages. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.js';
import { lastingPort } from '../kit/ports.js';
import { unpack } from './fixtures.js';
import { Release } from './release.js';
import { restored } from './restore.js';
import { startDurableTracker } from './scenario-durable.js';
import { Services } from './services.js';

/** The fixture has no timeout, so its run `failed` and both attempts of that get the message. */
const withMessage = (message: string): string =>
  ['ended', 'attempt']
    .map((table) => `UPDATE ${table} SET message = '${message}' WHERE message LIKE '%always%';`)
    .join('\n');

it.each([
  ['sqlite', 'timed out after 200 ms', 'END_CAUSE_TIMED_OUT'],
  ['postgres', 'timed out after 200 ms', 'END_CAUSE_TIMED_OUT'],
  // The error of a runner.
  ['sqlite', 'timed out after 30 s', 'END_CAUSE_ORDINARY'],
  ['postgres', 'timed out after 30 s', 'END_CAUSE_ORDINARY'],
] as const)('on %s, the stored message "%s" means %s', async (kind, message, end_cause) => {
  const { folder } = unpack('25defb4f', kind);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [store, address] = [await restored(kind, folder, withMessage(message)), `127.0.0.1:${await lastingPort()}`];
  const services = new Services({ release: new Release(), folder, gates: join(folder, 'gates'), store, address });
  onTestFinished(() => services.killAll());
  await startDurableTracker(services);
  const client = new JobClient({ trackers: [address] });
  onTestFinished(() => client.close());

  const [run, end] = [
    { node_group: 'work', task_id: 'failed' },
    { message, end_cause },
  ];
  expect([await client.get(run), ...(await client.attempts(run))]).toMatchObject([end, end, end]);
});
