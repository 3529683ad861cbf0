// System parts: python.
// Jobs in the transactions of SQLAlchemy, judged by the rows that they leave.
import { join } from 'node:path';
import Sqlite from 'better-sqlite3';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { Program, pythonFolder } from '../../harness/libraries/programs.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { systemPart } from '../../kit/system-parts.ts';

const allPages = /^SUCCEEDED \[1,2,3]/;
const cannotSleep = /^FAILED \[] .*cannot sleep/;
const outcomes = {
  'sleeps-after': allPages,
  'sleeps-inside': cannotSleep,
  'sleeps-unflushed': cannotSleep,
  'fails-once': allPages,
  'fails-unflushed': allPages,
  'fails-flushed': allPages,
  'fails-async': allPages,
  savepoint: allPages,
  'only-reads': /^SUCCEEDED \[]/,
  'rolls-back': allPages,
  autocommit: allPages,
  'step-inside': /^FAILED \[] step page has returned inside a transaction/,
  'inside-steps': allPages,
};

it('no checkpoint or step is ahead of its transaction, and a Sleep that rolls back writes is an error', async () => {
  const suite = new Suite();
  await suite.start('sqlite', { hasConsole: true });
  onTestFinished(() => suite.stop());
  const file = join(suite.folder, 'pages.db');
  const db = new Sqlite(file).exec('CREATE TABLE page (task TEXT, number INT)');
  onTestFinished(() => void db.close());
  const program = join(packageRoot, 'test/features/python/programs/transactions.py');
  const worker = new Program(systemPart('python'), ['-B', program, suite.consoleUrl, file], {
    PYTHONPATH: pythonFolder,
  });

  for (const [type, expected] of Object.entries(outcomes)) {
    const retry = type.startsWith('fails') ? { max_retry_times: 1, retry_policy: { delay: 1 } } : {};
    const { state, message } = await suite.run(type, { node_group: 'pages', type, payload: '{}', ...retry });
    const pages = db.prepare('SELECT number FROM page WHERE task = ? ORDER BY 1').pluck().all(type);
    expect.soft(`${state.replace('INSTANCE_STATE_', '')} ${JSON.stringify(pages)} ${message}`, type).toMatch(expected);
  }
  expect(worker.output).not.toContain('Exception in');
});
