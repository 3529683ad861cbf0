import { execFileSync } from 'node:child_process';
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { pathWithPostgres, postgresPrograms } from '../../kit/postgres.ts';
import { runSql } from '../../kit/replica-pair.ts';
import { sized, storesFor } from '../../kit/sized.ts';
import type { Cluster } from '../../harness/cluster/cluster.ts';
import { expectGreaterToken, expectNoAttemptRepeated, expectProblem, RewindScene } from './rewind-scene.ts';

const dataOf = ({ folder }: Cluster): string => join(folder, 'store');
const backupOf = ({ folder }: Cluster): string => join(folder, 'backup');

/** Runs `lts store`, and returns its JSON. */
async function store(cluster: Cluster, ...words: string[]): Promise<unknown> {
  const server = cluster.postgres ? ['--store', 'postgres', '--postgres-url', cluster.postgres.url] : [];
  const all = ['store', ...words, '--output', 'json', '--data-dir', dataOf(cluster), ...server];
  const { code, out, err } = await lts(all, { env: { PATH: pathWithPostgres() } });
  if (code !== 0) throw new Error(err);
  return JSON.parse(out);
}

/** Kills the tracker, and puts the backup in place as the manual says. */
async function restore(cluster: Cluster): Promise<void> {
  await cluster.tracker('a').kill();
  if (cluster.postgres === undefined) {
    for (const end of ['', '-wal', '-shm']) rmSync(join(dataOf(cluster), `queue.db${end}`), { force: true });
    return copyFileSync(backupOf(cluster), join(dataOf(cluster), 'queue.db'));
  }
  const { url } = cluster.postgres;
  await runSql(url, 'DROP SCHEMA lts CASCADE; CREATE SCHEMA lts');
  const options = ['--dbname', url, '--schema=lts', '--no-owner', '--no-privileges', '--single-transaction'];
  execFileSync(join(postgresPrograms(), 'pg_restore'), [...options, backupOf(cluster)]);
}

describe.each(['sqlite', 'postgres'] as const)('an older backup is restored on %s while a worker stays', (kind) => {
  it('starts paused, repeats no attempt, and lets the tokens grow over further restores', async () => {
    const scene = await RewindScene.start({ store: kind });
    const { cluster } = scene;
    const tracker = cluster.tracker('a');
    const from = Date.now();
    await scene.beginRuns();
    await store(cluster, 'backup', '--file', backupOf(cluster));
    const until = Date.now();
    await tracker.restart([]);
    await scene.endInGap();

    await restore(cluster);
    expect(await store(cluster, 'adopt', '--paused')).toMatchObject({ executing: 3, due_runs: 0, paused: ['work'] });
    await tracker.start();
    await expectProblem(scene, from, until);
    await scene.until('mail', ({ state }) => state === 'INSTANCE_STATE_READY');
    expect(cluster.witness.starts('mail')).toHaveLength(1);
    await lts(['queue', 'resume', '--all', '--target', tracker.address]);
    await expectNoAttemptRepeated(scene);
    await expectGreaterToken(scene, 'restored');
    expect(cluster.workers[0]?.logged('task.refused')).toEqual([]);

    // On another host only the worker knows of the earlier restores: first it has the same epoch, then a higher one.
    for (const task of ['same-epoch', 'lower-epoch']) {
      await restore(cluster);
      rmSync(join(dataOf(cluster), 'adopted-epoch'));
      await store(cluster, 'adopt');
      await tracker.start();
      await expectGreaterToken(scene, task);
    }

    // Now only the data folder knows of them.
    cluster.workers[0]?.kill();
    await restore(cluster);
    await store(cluster, 'adopt');
    await tracker.start();
    await cluster.startWorker('w2');
    await expectGreaterToken(scene, 'new-worker');
    expect(await store(cluster, 'acknowledge')).toMatchObject({ acknowledged: [{}] });
    await eventually(async () => (await scene.rewindProblems()).length === 0, { everyMs: 500 });
  });

  const isChosen = storesFor('sqlite').includes(kind);

  it.runIf(isChosen)('notices the restore although nobody has adopted the store', async () => {
    const scene = await RewindScene.start({ store: kind });
    const { cluster } = scene;
    const from = Date.now();
    await scene.beginRuns();
    await store(cluster, 'backup', '--file', backupOf(cluster));
    const until = Date.now();
    await scene.endInGap();
    await restore(cluster);
    await cluster.tracker('a').start();
    await expectNoAttemptRepeated(scene);
    await expectProblem(scene, from, until);
  });

  it.runIf(isChosen)('counts the runs that their key holds, and lists the paused groups again', async () => {
    const scene = await RewindScene.start({ store: kind });
    const tracker = scene.cluster.tracker('a');
    await lts(['key', 'pause', 'work', 'k', '--target', tracker.address]);
    await scene.submit('held', { limit_key: 'k' });
    await tracker.kill();
    await store(scene.cluster, 'adopt', '--paused');
    expect(await store(scene.cluster, 'adopt', '--paused')).toMatchObject({
      due_runs: 1,
      paused: [],
      paused_before: ['work'],
    });
  });

  it('lets a resume of all groups end its pauses, but not those of an operator', async () => {
    const scene = await RewindScene.start({ store: kind });
    const tracker = scene.cluster.tracker('a');
    const queue = (line: string) => lts(['queue', ...line.split(' '), '--target', tracker.address]);
    await queue('pause before');
    for (const group of ['after', 'timed', 'work']) await queue(`limit ${group} --max-running 3`);
    await tracker.kill();
    await store(scene.cluster, 'adopt', '--paused');
    await tracker.start();
    await scene.submit('waits', {});
    for (const line of ['pause after', 'pause timed --for 1ms']) await queue(line);
    const { out, err } = await queue('resume --all -o json');
    expect(JSON.parse(out)).toMatchObject(['timed', 'work'].map((node_group) => ({ node_group, paused: false })));
    expect(err.match(/(?<=group )\w+/g)?.toSorted()).toEqual(['after', 'before']);
    await scene.until('waits', ({ state }) => state === 'INSTANCE_STATE_SUCCEEDED');
  });
});

it.runIf(sized(false, true))('notices the restore of a dump that was made while no tracker ran', async () => {
  const scene = await RewindScene.start({ store: 'postgres' });
  const { cluster } = scene;
  await cluster.tracker('a').process.stop();
  await store(cluster, 'backup', '--file', backupOf(cluster));
  await cluster.tracker('a').start();
  await restore(cluster);
  await cluster.tracker('a').start();
  await expectGreaterToken(scene, 'restored');
  expect((await cluster.tracker('a').admin.cluster()).store_warnings).toContainEqual(
    expect.objectContaining({ reason: 'STORE_REWOUND' }),
  );
});
