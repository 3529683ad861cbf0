import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startPostgres } from '../kit/postgres.ts';
import { runSql } from '../kit/replica-pair.ts';
import { CommitOrder } from './commit-order.ts';

it('reports a start under an old epoch, but no returned task and no update of an earlier attempt', async () => {
  const server = await startPostgres({ settings: { wal_level: 'logical' } });
  const folder = mkdtempSync(join(tmpdir(), 'lts-commit-order-'));
  onTestFinished(() => server.stop().finally(() => rmSync(folder, { recursive: true })));
  const begin = (seq: number, epoch: number): string =>
    `INSERT INTO lts.live VALUES (${seq}, 0, ${epoch * 2 ** 32}, 3);`;
  const table = 'CREATE SCHEMA lts; CREATE TABLE lts.live (seq bigint PRIMARY KEY, part int, fence bigint, state int);';
  await runSql(server.url, table + begin(1, 1));
  const order = new CommitOrder(server.url);
  await order.start();
  const undo = `UPDATE lts.live SET state = 2, fence = ${2 ** 32} WHERE seq = 3;`;
  await runSql(
    server.url,
    `${begin(2, 2)} UPDATE lts.live SET part = 0 WHERE seq = 1; ${begin(3, 3)} ${undo} ${begin(4, 2)}`,
  );
  await order.read();
  order.conclude(folder);
  expect(JSON.parse(readFileSync(join(folder, 'owners.jsonl'), 'utf8'))).toMatchObject({ epochs: [2, 3, 2] });
});
