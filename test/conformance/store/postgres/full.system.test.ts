import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { newId } from '../../../../shared/ids.ts';
import { createPostgresStore } from '../../../../services/job-tracker/store/postgres/postgres-store.ts';
import { limitFiles } from '../../../kit/file-limit.ts';
import { serverUser, startPostgres } from '../../../kit/postgres.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { admit, OpenStore } from '../fixture.ts';

/** Returns the child processes of a process. */
function childrenOf(pid: number): number[] {
  return readdirSync(`${systemPart('proc')}/${pid}/task`).flatMap((task) =>
    readFileSync(`${systemPart('proc')}/${pid}/task/${task}/children`, 'utf8')
      .split(' ')
      .filter(Boolean)
      .map(Number),
  );
}

it('a server whose files may not grow, as with an exhausted quota, refuses commits as a full disk does, and recovers', async () => {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const store = createPostgresStore({ url: server.url, cluster: 'test', partitions: 4 });
  onTestFinished(() => store.close());
  const open = await OpenStore.of(store);
  const limit = (bytes: number | undefined): void => {
    for (const pid of [server.pid, ...childrenOf(server.pid)]) limitFiles(pid, bytes, serverUser());
  };
  const large = () =>
    open.one(admit({ taskId: newId(), job: randomBytes(1_000_000) })).catch((error: unknown) => error);
  expect(await large()).toMatchObject({ result: 'accepted' });
  // The limit leaves room for the write-ahead log, whose files have 16 MiB.
  limit(17 * 1024 * 1024);
  let refused = await large();
  for (let i = 0; i < 30 && !(refused instanceof Error); i++) refused = await large();
  expect(refused).toMatchObject({ reason: 'DISK_LOW', rolledBack: true });
  expect(await large()).toMatchObject({ reason: 'DISK_LOW' });
  limit(undefined);
  expect(await large()).toMatchObject({ result: 'accepted' });
}, 120_000);
