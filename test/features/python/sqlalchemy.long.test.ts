// System parts: postgres, python.
// Writes that no text of a statement shows, and saves that come before their writes.
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { Program, pythonFolder } from '../../harness/libraries/programs.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { openSession, startShopDatabase } from '../outbox/shop-database.ts';

const repeated = /^SUCCEEDED \[1] .*worked/;
const resumed = /^SUCCEEDED \[1] .*found 1/;
const onlyRead = /^SUCCEEDED \[] .*found 1/;
const everywhere = {
  comment: repeated,
  scoped: repeated,
  'saves-first': repeated,
  'saves-before-add': repeated,
  'saves-before-statement': repeated,
  'saves-before-error': repeated,
  'saves-before-savepoint': resumed,
  'saves-between': resumed,
  locks: onlyRead,
  'reads-long': onlyRead,
};
const outcomes = {
  sqlite: everywhere,
  postgres: { ...everywhere, call: repeated, select: repeated, copy: repeated, 'scoped-copy': repeated },
};
const routines = `CREATE PROCEDURE add_page(task text) LANGUAGE sql AS 'INSERT INTO page VALUES (task, 1)';
  CREATE FUNCTION added_page(task text) RETURNS int LANGUAGE sql AS 'INSERT INTO page VALUES (task, 1) RETURNING 1'`;

it.each(['sqlite', 'postgres'] as const)('a rollback on %s drops a checkpoint only with its writes', async (kind) => {
  const database = await startShopDatabase(kind);
  const db = await openSession(database.url);
  onTestFinished(() => db.close().then(() => database.stop()));
  await db.script('CREATE TABLE page (task text, number int, PRIMARY KEY (task, number))');
  if (kind === 'postgres') await db.script(routines);
  const suite = new Suite();
  await suite.start('sqlite', { hasConsole: true });
  onTestFinished(() => suite.stop());
  const url = database.url.replace(/^sqlite:/, 'sqlite:///').replace(/^postgres:/, 'postgresql+psycopg2:');
  const program = join(packageRoot, 'test/features/python/programs/hidden_writes.py');
  const worker = new Program(systemPart('python'), ['-B', program, suite.consoleUrl, url], {
    PYTHONPATH: pythonFolder,
  });

  const job = { node_group: 'pages', payload: '{}' };
  for (const [type, expected] of Object.entries(outcomes[kind])) {
    if (type.startsWith('scoped')) await suite.run(`before-${type}`, { ...job, type: 'leaves-open' });
    const retry = type === 'locks' ? {} : { max_retry_times: 1, retry_policy: { delay: 1 } };
    const { state, message } = await suite.run(type, { ...job, type, ...retry });
    const pages = (await db.run('SELECT number FROM page WHERE task = ?', type)).map((row) => row['number']);
    expect.soft(`${state.replace('INSTANCE_STATE_', '')} ${JSON.stringify(pages)} ${message}`, type).toMatch(expected);
  }
  expect(worker.output).not.toContain('Exception in');
});
