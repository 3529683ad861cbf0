/** Causes of ends in a store of 0.23.0, which has only their messages. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.ts';
import { oldMessages } from '../kit/old-messages.ts';
import { lastingPort } from '../kit/ports.ts';
import { unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { restored } from './restore.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { Services } from './services.ts';

const firstAdded = 100;

/** Gives the fixture's run `failed` the message of a timeout, and a further attempt for each old message. */
function withOldMessages(kind: 'sqlite' | 'postgres'): string {
  const columns = `${kind === 'sqlite' ? 'seq' : 'id'}, fence, worker_id, assigned_at, started_at, ended_at, outcome, truncated`;
  const added = oldMessages.map(
    ([, message], i) =>
      `INSERT INTO attempt (${columns}, attempt, message)
       SELECT ${columns}, ${firstAdded + i}, '${message}' FROM attempt WHERE message LIKE '%always%';`,
  );
  return [...added, `UPDATE ended SET message = 'timed out after 200 ms' WHERE message LIKE '%always%';`].join('\n');
}

it.each(['sqlite', 'postgres'] as const)('on %s, each stored message gets its cause', async (kind) => {
  const { folder } = unpack('25defb4f', kind);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [store, address] = [await restored(kind, folder, withOldMessages(kind)), `127.0.0.1:${await lastingPort()}`];
  const services = new Services({ release: new Release(), folder, gates: join(folder, 'gates'), store, address });
  onTestFinished(() => services.killAll());
  await startDurableTracker(services);
  const client = new JobClient({ trackers: [address] });
  onTestFinished(() => client.close());

  const run = { node_group: 'work', task_id: 'failed' };
  expect(await client.get(run)).toMatchObject({ message: 'timed out after 200 ms', end_cause: 'END_CAUSE_TIMED_OUT' });
  const added = (await client.attempts(run)).filter(({ attempt }) => attempt >= firstAdded);
  expect(added.map(({ end_cause: cause }) => cause)).toEqual(oldMessages.map(([cause]) => `END_CAUSE_${cause}`));
});
