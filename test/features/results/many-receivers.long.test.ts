import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { sized } from '../../kit/sized.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';

/** More receivers than a connection can have streams. */
const count = sized(300, 5_000);

describe(`${count} receivers with groups of their own behind one gateway`, () => {
  let services: TrackerAndGateway;
  const clients: JobClient[] = [];

  beforeAll(async () => {
    // Each receiver is the master of its group. By default its lease is renewed every 2 s, and a busy machine cannot
    // keep up with thousands of them.
    services = await startTrackerAndGateway(['--ping-interval', '1m', '--lost-after', '5m']);
  });

  afterAll(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await services.stop();
  });

  it('receive their results, while jobs are still accepted', async () => {
    const got = new Map<string, string>();
    const connected = (): number => new Set(services.gateway.logged('client.online').map(({ group }) => group)).size;
    for (let at = 0; at < count; at++) {
      const client = new JobClient({ gateway: services.gatewayAddress, nodeGroup: `app-${at}` });
      client.onResult((result) => void got.set(`app-${at}`, result.task_id));
      clients.push(client);
      // Thousands of handshakes at once take this one process longer than a receiver waits, and all would begin again.
      if (clients.length % 100 === 0)
        await eventually(() => connected() === clients.length, { everyMs: 50, what: 'all are connected' });
    }
    const worker = new TaskTracker({
      trackers: [services.trackerAddress],
      nodeGroup: 'many',
      workThreads: 64,
      runners: { echo: () => 'done' },
    });
    await worker.start();
    const shop = new JobClient({ gateway: services.gatewayAddress });
    clients.push(shop);
    const results = await shop.submitMany(
      Array.from({ length: count }, (_, at) => ({
        task_id: `job-${at}`,
        node_group: 'many',
        type: 'echo',
        need_feedback: true,
        submit_node_group: `app-${at}`,
      })),
    );
    expect(new Set(results.map(({ outcome }) => outcome))).toEqual(new Set(['SUBMIT_OUTCOME_ACCEPTED']));
    await eventually(() => got.size === count, { what: 'each has its result' });
    expect([...got].every(([group, task]) => group.slice(4) === task.slice(4))).toBe(true);
    await worker.drain();
  });
});
