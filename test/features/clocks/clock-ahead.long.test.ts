import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { storesFor } from '../../kit/sized.ts';
import { eventually } from '../../kit/eventually.ts';
import { WallClock } from '../../kit/wall-clock.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { Load } from '../../harness/cluster/load.ts';

const hour = 3_600_000;

/** Enough time for any machine. A bug would last as long as the clock was ahead. */
const timeoutMs = 180_000;

describe.each(storesFor('sqlite'))('the clock of a store on %s was an hour ahead', (store) => {
  let cluster: Cluster;
  let load: Load;
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'lts-ahead-'));
    // PostgreSQL runs as a user of its own.
    chmodSync(folder, 0o755);
  });

  afterEach(async () => {
    await load.close();
    await cluster.stop();
    rmSync(folder, { recursive: true });
  });

  it('schedules, delays and retries continue soon after it is right again, and no scheduled time runs twice', async () => {
    const clock = new WallClock(join(folder, 'clock'), 0);
    cluster = await Cluster.start({
      store,
      partitions: 1,
      ...(store === 'sqlite' ? { trackerEnv: () => clock.env } : { postgresEnv: clock.env }),
    });
    const a = cluster.tracker('a');
    load = new Load(cluster);
    await cluster.startWorker('w1', { workThreads: 8 });
    await load.submitted({ task_id: 'repeats', repeat_interval: 1_000, repeat_count: -1 });
    await load.submitted({ task_id: 'cron', cron_expression: '*/2 * * * * ?' });
    await load.submitted({
      task_id: 'delays',
      repeat_interval: 1_000,
      repeat_count: -1,
      repeat_mode: 'REPEAT_MODE_FIXED_DELAY',
    });
    await load.submitted({ task_id: 'retries', type: 'fail', max_retry_times: 1_000, retry_policy: { delay: 1_000 } });
    const tasks = ['repeats', 'cron', 'delays', 'retries'];
    const goOn = async (when: string): Promise<void> => {
      const before = tasks.map((task) => cluster.witness.starts(task).length);
      const silent = (): string[] =>
        tasks.filter((task, i) => cluster.witness.starts(task).length < (before[i] ?? 0) + 2);
      await eventually(() => silent().length === 0, { timeoutMs, what: `all go on ${when}` }).catch(
        (error: unknown) => {
          throw new Error(`silent ${when}: ${silent().join(', ')}`, { cause: error });
        },
      );
    };
    const jumps = async (count: number): Promise<void> => {
      const seen = (): boolean => a.process.logged('clock.jumped').length >= count;
      await eventually(seen, { timeoutMs, what: `jump ${count} is noticed` });
    };
    await goOn('at first');
    for (const round of [0, 1]) {
      clock.set(hour);
      await jumps(2 * round + 1);
      const made = `made-ahead-${round}`;
      await load.submitted({ task_id: made, repeat_interval: 1_000, repeat_count: -1 });
      tasks.push(made);
      await goOn('while the clock is ahead');
      clock.set(0);
      await jumps(2 * round + 2);
      await goOn('when it is right again');
    }
    const { store_warnings: warnings } = await a.admin.cluster();
    expect(warnings).toEqual([
      { reason: 'CLOCK_JUMPED', message: expect.stringMatching(/^the clock of the store was set back by /) },
    ]);
    const runs = (await a.admin.instances()).filter(({ state }) => state === 'INSTANCE_STATE_SUCCEEDED');
    const times = runs.map(({ job, scheduled_time: time }) => `${job?.task_id} ${time}`);
    expect(times.length).toBeGreaterThan(10);
    expect(new Set(times).size).toBe(times.length);
  });
});
