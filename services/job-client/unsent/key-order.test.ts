// Needs Linux or macOS: it deletes files that are open.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import { rejectedResult } from '../../../shared/grpc/submit-refusal.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../../test/kit/eventually.ts';
import { FakeTrackerForClients } from '../../../test/kit/fake-tracker-for-clients.ts';
import { lastingPort } from '../../../test/kit/ports.ts';
import { gatewayRouter } from '../discover/router.ts';
import { fromValues } from '../submit/pending-job.ts';
import { ResultList } from '../submit/submitter.ts';
import { type ClientDeps, wireClient } from '../wire-client.ts';

let dataDir: string;
let port: number;
let tracker: FakeTrackerForClients;
/** Tasks in the order of their first acceptance. */
const accepted = new Set<string>();
const refusals = new Map<string, Reason>();
const clients: ClientDeps[] = [];

beforeEach(async () => {
  dataDir = mkdtempSync(join(tmpdir(), 'key-order-'));
  port = await lastingPort();
  accepted.clear();
  refusals.clear();
  tracker = newTracker();
});

afterEach(async () => {
  for (const client of clients.splice(0)) await client.close();
  tracker.stop();
  rmSync(dataDir, { recursive: true, force: true });
});

function newTracker(): FakeTrackerForClients {
  const fake = new FakeTrackerForClients();
  fake.onJob = ({ task_id: task, instance_id: id }) => {
    const reason = refusals.get(task);
    return reason === undefined ? void accepted.add(task) : rejectedResult(id, { reason, message: 'no' });
  };
  return fake;
}

function open(nodeId = 'n', submitTimeoutMs = 100): ClientDeps {
  const address = `127.0.0.1:${port}`;
  const router = { ...gatewayRouter(address), isGateway: false };
  const scope = { cluster: '', nodeGroup: '', endpoints: [address] };
  const client = wireClient({
    router,
    log: silentLogger,
    clock: systemClock,
    access: undefined,
    submitTimeoutMs,
    dataDir,
    nodeId,
    scope,
    failStoreBytes: 1e8,
  });
  clients.push(client);
  return client;
}

/** Submits one batch. The task `a.1` has the key `a`, and a task without a dot has none. */
async function submit({ submitter }: ClientDeps, ...tasks: string[]): Promise<void> {
  const list = new ResultList(tasks.length);
  for (const [at, task] of tasks.entries()) {
    const job = { task_id: task, node_group: 'g', limit_key: /^(.*)\./.exec(task)?.[1] };
    submitter.submit(fromValues(job, '', list, at));
  }
  expect((await list.all()).filter(({ reason }) => reason !== '')).toEqual([]);
}

function drainUntil(client: ClientDeps, check: () => unknown): Promise<unknown> {
  return eventually(() => (client.wakeDrain(), check()));
}

const tasksOf = (key: string, count: number): string[] => Array.from({ length: count }, (_, at) => `${key}.${at}`);
const triesOf = ({ unsentJobs }: ClientDeps): number =>
  unsentJobs?.store.list({ limit: 100 }).reduce((sum, { tries }) => sum + tries, 0) ?? 0;

it('holds nothing against entries whose calls reached nobody', async () => {
  const client = open();
  await submit(client, 'first', 'second');
  await drainUntil(client, () => triesOf(client) >= 2);
  await tracker.start(port);
  await drainUntil(client, () => accepted.size === 2);
  expect(tracker.calls[0]?.map((job) => job.task_id)).toEqual(['first', 'second']);
});

it('does not count the tries of an outage as faults', async () => {
  const client = open();
  await submit(client, 'a.1');
  const id = client.unsentJobs?.store.pending(0, 1)[0]?.id ?? '';
  for (let n = 0; n < 20; n++) client.unsentJobs?.store.recordTry(id, 'no tracker', false);
  tracker.onCall = () => (tracker.calls.length === 1 ? void refusals.set('a.1', 'INTERNAL') : refusals.clear());
  await tracker.start(port);
  await drainUntil(client, () => client.unsentJobs?.store.pending(0, 1).length === 0);
  expect([...accepted]).toEqual(['a.1']);
});

it.each(['the same process', 'a restart', 'an earlier release'])(
  'holds only the key of an entry that must wait, until it is refused for good: %s',
  async (origin) => {
    let client = open();
    await submit(client, 'a.1');
    await drainUntil(client, () => triesOf(client) > 0);
    if (origin !== 'the same process') {
      await client.close();
      const file = new Database(join(dataDir, 'failstore/job-client/n/entries.db'));
      if (origin === 'an earlier release')
        file.exec('DROP INDEX entries_by_order_key; ALTER TABLE entries DROP COLUMN order_key');
      file.close();
      client = open();
    }
    refusals.set('a.1', 'OLDER_TRACKER');
    await tracker.start(port);
    await drainUntil(client, () => tracker.calls.length > 1);
    await submit(client, 'a.2');
    await submit(client, 'a.3', 'b.1', 'plain');
    const calls = tracker.calls.length;
    await drainUntil(client, () => accepted.size >= 2 && tracker.calls.length > calls + 2);
    expect([...accepted]).toEqual(['b.1', 'plain']);
    refusals.set('a.1', 'INVALID_ARGUMENT');
    await drainUntil(client, () => accepted.size === 4);
    expect([...accepted]).toEqual(['b.1', 'plain', 'a.2', 'a.3']);
  },
);

it('sends other keys while one finds the backlog full, and catches up in batches', async () => {
  const client = open();
  const tasks = tasksOf('a', 1_200);
  await submit(client, ...tasks);
  await submit(client, 'b.1');
  for (const task of tasks) refusals.set(task, 'BACKLOG_FULL');
  await tracker.start(port);
  await drainUntil(client, () => accepted.has('b.1'));
  refusals.clear();
  await drainUntil(client, () => accepted.size > tasks.length);
  expect([...accepted]).toEqual(['b.1', ...tasks]);
  expect(tracker.calls.length).toBeLessThan(100);
});

it('lets no call overtake an earlier one of its key that is repeated', async () => {
  let tries = 0;
  tracker.onCall = ([first]) => {
    if (first?.task_id === 'a.0' && ++tries <= 3) throw new LtsError('LOADING', 'not yet');
  };
  await tracker.start(port);
  const tasks = tasksOf('a', 1_200);
  await submit(open('n', 60_000), ...tasks);
  expect([...accepted]).toEqual(tasks);
});

it('sorts the entries of a dead neighbour in among its own', async () => {
  const [dead, heir] = [open('dead'), open('heir')];
  await submit(dead, 'a.1', 'a.2');
  // Two processes are ordered by their times of storing, which have milliseconds.
  const storedBy = Date.now();
  await eventually(() => Date.now() > storedBy);
  await submit(heir, 'a.3');
  await dead.close();
  while (heir.unsentJobs?.store.takeOver().more);
  await submit(heir, 'a.4');
  // A batch from before the takeover may still wait for its connection.
  const tries = triesOf(heir);
  await drainUntil(heir, () => triesOf(heir) > tries);
  await tracker.start(port);
  await drainUntil(heir, () => accepted.size === 4);
  expect([...accepted]).toEqual(['a.1', 'a.2', 'a.3', 'a.4']);
});
