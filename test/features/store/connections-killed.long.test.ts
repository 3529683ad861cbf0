import pg from 'pg';
import { afterEach, describe, expect, it } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { newId } from '../../../shared/ids.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { DirectClient } from '../../harness/cluster/direct-client.ts';
import { Load } from '../../harness/cluster/load.ts';

const rounds = 4;

describe('somebody kills all connections of the trackers to PostgreSQL, again and again', () => {
  let cluster: Cluster;
  let open: Load | undefined;
  let database: pg.Client;

  afterEach(async () => {
    await open?.close();
    open = undefined;
    await database.end();
    await cluster.stop();
  });

  async function begin(trackers: number): Promise<void> {
    cluster = await Cluster.start({ trackers, store: 'postgres' });
    database = new pg.Client({ connectionString: cluster.postgres?.url });
    await database.connect();
  }

  async function killAll(): Promise<number> {
    const { rowCount } = await database.query(
      `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'lts/%'`,
    );
    return rowCount ?? 0;
  }

  it('the trackers reconnect by themselves: nothing is lost, and new jobs run', async () => {
    await begin(2);
    await cluster.startWorker('w1');
    const load = (open = new Load(cluster));
    load.receive();
    load.start(50);
    let killed = 0;
    for (let round = 0; round < rounds; round++) {
      const ran = cluster.witness.ends().length;
      killed += await killAll();
      await eventually(() => cluster.witness.ends().length > ran + 20, {
        what: `work goes on after round ${round}`,
      });
    }
    expect(killed).toBeGreaterThanOrEqual(2 * rounds);
    await load.stop();

    const id = await load.submitted({ task_id: 'afterwards' });
    await eventually(() => load.results.has(id), { everyMs: 5 });
    expect(await conclude(cluster, load)).toEqual([]);
    expect(load.failures).toEqual([]);
    // A commit of unknown outcome may have recorded an attempt that was never sent: it is sent again, not run twice.
    expect(cluster.witness.starts()).toHaveLength(load.acked.length);
  });

  it('clients that submit in the meantime are asked to try again, and never sent to an unknown owner', async () => {
    await begin(1);
    const [tracker] = cluster.trackers;
    const direct = await DirectClient.connect(tracker?.address ?? '');
    const refused: string[] = [];
    let stopped = false;
    // Submits jobs one after the other, whether or not earlier ones fail, so that some arrive during a failing commit.
    const submitting = (async () => {
      const all: Promise<unknown>[] = [];
      for (; !stopped; await systemClock.sleep(1)) {
        const answered = direct.submit({ node_group: group, task_id: newId() }).then((answer) => {
          if (answer instanceof LtsError) refused.push(answer.reason);
          else if (answer.outcome !== 'SUBMIT_OUTCOME_ACCEPTED') refused.push(answer.outcome);
        });
        all.push(answered);
      }
      await Promise.all(all);
    })();
    const enough = async (): Promise<boolean> => {
      await killAll();
      return refused.length >= 100;
    };
    await eventually(enough, { everyMs: 50, what: 'enough submits were refused' });
    stopped = true;
    await submitting;
    direct.close();
    expect(refused.filter((reason) => reason !== 'LOADING' && reason !== 'STORE_FAILED')).toEqual([]);
  });
});
