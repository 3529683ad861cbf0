import { execFileSync } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { SmallDisk } from '../../../kit/small-disk.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { missing } from '../acked.ts';
import { admit, OpenStore } from '../fixture.ts';
import { StoreProcess } from '../process.ts';
import { SqliteFixture } from './fixture.ts';

it('a process whose disk fails to sync acks nothing that is lost', async () => {
  const fixture = new SqliteFixture();
  onTestFinished(() => fixture.destroy());
  const child = new StoreProcess('loop', fixture.file, [
    systemPart('strace'),
    '-f',
    '-qq',
    '-o',
    '/dev/null',
    '-e',
    'trace=fsync,fdatasync',
    '-e',
    'inject=fsync,fdatasync:error=EIO:when=40+40',
  ]);
  onTestFinished(() => child.kill());
  await eventually(() => child.ended, { what: 'the child met the failing sync' });
  expect(child.acked.length).toBeGreaterThan(2);
  expect(await missing(fixture, child.acked)).toEqual({ lost: [], unfinished: [], unowed: [] });
});

it('a full disk refuses a whole commit, keeps acked data, and accepts commits when it has room again', async () => {
  const disk = new SmallDisk(2);
  onTestFinished(async () => {
    await small.close();
    disk.close();
  });
  const small = new SqliteFixture(disk.folder);
  const open = await OpenStore.of(small.connect());
  const jobs = Array.from({ length: 1_000 }, (_, i) => admit({ taskId: `t${i}`, job: Buffer.alloc(4_096, i) }));
  const acked: string[] = [];
  let failure: unknown;
  for (let from = 0; failure === undefined && from < jobs.length; from += 20) {
    const some = jobs.slice(from, from + 20);
    await open.commit(some).then(
      () => acked.push(...some.map(({ id }) => id)),
      (error: unknown) => (failure = error),
    );
  }
  expect(failure).toMatchObject({ reason: 'DISK_LOW', rolledBack: true });
  expect(acked.length).toBeGreaterThan(0);
  const stored = async () => (await open.store.readReady('group', undefined, 1_000)).map(({ id }) => id);
  expect(await stored()).toEqual(acked);
  execFileSync(systemPart('mount'), ['-o', 'remount,size=16m', disk.folder]);
  const more = admit({ taskId: 'more' });
  expect(await open.one(more)).toMatchObject({ result: 'accepted' });
  expect(await stored()).toEqual([...acked, more.id]);
});
