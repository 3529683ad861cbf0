import { join } from 'node:path';
import Database from 'better-sqlite3';
import pg from 'pg';
import { afterEach, describe, expect, it } from 'vitest';
import { partitionOf } from '../../../shared/partition.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { DirectClient } from '../../harness/cluster/direct-client.ts';
import { Load } from '../../harness/cluster/load.ts';

describe('somebody deletes the row with the owner of a partition', () => {
  let cluster: Cluster;
  let load: Load;

  afterEach(async () => {
    await load.close();
    await cluster.stop();
  });

  /** Runs a statement on the store without its trackers. */
  async function tamper(sql: string): Promise<void> {
    if (cluster.postgres === undefined) {
      const store = new Database(join(cluster.folder, 'store/queue.db'));
      store.exec(sql);
      store.close();
      return;
    }
    const client = new pg.Client({ connectionString: cluster.postgres.url });
    await client.connect();
    await client.query(sql.replaceAll('ownership', 'lts.ownership'));
    await client.end();
  }

  it.each(['sqlite', 'postgres'] as const)(
    'on %s: no tracker hands out its jobs, and the trackers report the problem',
    async (store) => {
      cluster = await Cluster.start({ trackers: 2, store, trackerEnv: () => ({ LTS_LOG_LEVEL: 'debug' }) });
      const owner = await cluster.ownerOf(group);
      const partition = partitionOf(group, (await owner.admin.cluster()).map?.partitions ?? 1);
      load = new Load(cluster);
      load.receive();
      const waiting = await Promise.all(Array.from({ length: 5 }, () => load.submitted()));
      const epoch = (await owner.admin.cluster()).owned.find((each) => each.partition === partition)?.epoch ?? 0;
      await tamper(`DELETE FROM ownership WHERE part = ${partition}`);

      const holders = async (): Promise<string[]> => {
        const all = await Promise.all(
          cluster.liveTrackers.map(async ({ name, admin }) => ({ name, owned: (await admin.cluster()).owned })),
        );
        return all.filter(({ owned }) => owned.some((each) => each.partition === partition)).map(({ name }) => name);
      };
      // The owner checks its row about once a second.
      await eventually(async () => (await holders()).length === 0, {
        what: 'the owner has dropped what it cannot prove to own',
      });
      const told = await eventually(
        async () => (await owner.admin.cluster()).degraded && (await owner.admin.cluster()),
        { what: 'the tracker says that it is degraded' },
      );
      expect(told.store_message).toContain(`no partition ${partition}`);
      await cluster.startWorker('w1');
      const direct = await DirectClient.connect(owner.address);
      expect(await direct.submit({ task_id: 'meanwhile', node_group: group })).toMatchObject({
        reason: 'LOADING',
        message: expect.stringContaining(`no partition ${partition}`),
      });
      direct.close();
      await eventually(() => owner.process.logged('store.failed').length >= 5, {
        what: 'it has tried to take it several times',
      });
      expect([await holders(), cluster.witness.starts()]).toEqual([[], []]);

      // Somebody inserts the row again.
      await tamper(`INSERT INTO ownership (part, epoch) VALUES (${partition}, ${epoch + 1})`);
      await eventually(() => waiting.every((id) => load.results.has(id)), {
        what: 'the jobs have run',
      });
      expect(await conclude(cluster, load)).toEqual([]);
      expect(cluster.witness.starts()).toHaveLength(waiting.length);
    },
  );
});
