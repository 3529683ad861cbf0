import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { exampleOf, Program, pythonFolder } from '../../harness/libraries/programs.ts';

let suite: Suite;
beforeEach(() => (suite = new Suite()).start('sqlite', { hasConsole: true }));
afterEach(() => suite.stop());

const billing = `
import sys, django
django.setup()
from light_task_scheduler import App, Client
from shop.models import Invoice
client, first, retries = Client(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
job = dict(node_group='shop', type='bill', max_retry_times=retries, retry_policy={'delay': '1ms'})
for each in client._submit_many(dict(job, task_id=f'o{n}', payload_json={'order': n}) for n in range(first, first + 300)):
    App(client, 'shop').run(each['instance_id']).result()
new = Invoice.objects.filter(order__gte=first)
print(new.count(), new.values('backend').distinct().count())`;

it.each(['processes', 'threads'])(
  'the Django worker of the guide keeps a connection for each of its %s, and outlasts a restart of PostgreSQL',
  async (kind) => {
    const postgres = await startPostgres({ settings: { max_connections: '15' } });
    onTestFinished(() => postgres.stop());
    const PYTHONPATH = `${pythonFolder}:${join(packageRoot, 'test/features/python/django')}`;
    const env = { PYTHONPATH, DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: postgres.url };
    const start = (...args: string[]): Program => new Program(systemPart('python'), ['-B', ...args], env);
    await start('-m', 'django', 'migrate', '--run-syncdb').result();
    const worker = start('-c', exampleOf('django_worker.py', suite.consoleUrl).replace('threads=', `${kind}=`));
    expect(await start('-c', billing, suite.consoleUrl, '0', '0').result()).toMatch(/^300 [1-4]\n$/);
    expect(await suite.lts('job', 'logs', '--task-id', 'o7', '--group', 'shop')).toContain('billed order 7');
    await postgres.kill('SIGQUIT');
    await postgres.restart();
    expect(await start('-c', billing, suite.consoleUrl, '300', '4').result()).toMatch(/^300 [1-4]\n$/);
    worker.child.kill('SIGTERM');
    await worker.result();
  },
);

it('a worker without hooks shares no connection, and replaces a broken one, also for async runners', async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const code = `
import django
from asgiref.sync import sync_to_async
from light_task_scheduler import Client, Worker
django.setup()
from shop.models import backend_pid
early = backend_pid()
worker = Worker(Client('${suite.consoleUrl}'), 'bare', processes=1)
worker._runner('plain')(lambda task: backend_pid() != early)
worker._runner('async')(sync_to_async(lambda task: backend_pid() != early))
worker.run()`;
  const PYTHONPATH = `${pythonFolder}:${join(packageRoot, 'test/features/python/django')}`;
  const env = { PYTHONPATH, DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: postgres.url };
  const worker = new Program(systemPart('python'), ['-B', '-c', code], env);
  const runBoth = async (retries: number): Promise<void> => {
    const work = { node_group: 'bare', max_retry_times: retries, retry_policy: { delay: 1 } };
    for (const type of ['plain', 'async']) expect.soft((await suite.run(type, { ...work, type })).message).toBe('true');
  };
  await runBoth(0);
  await postgres.kill('SIGQUIT');
  await postgres.restart();
  await runBoth(1);
  worker.child.kill('SIGTERM');
  await worker.result();
});

const allPages = [1, 2, 3, 4, 5];
/** For each job of django/pages.py, the end of its run and the pages in the database. */
const pageJobs: Record<string, { state?: string; message?: unknown; pages?: number[] }> = {
  loop: { pages: allPages },
  typed_loop: { pages: allPages },
  asave: { pages: allPages },
  async_loop: { pages: allPages },
  save_now: { pages: [1, 2, 4, 5] },
  decorated: { pages: allPages },
  typed_decorated: { pages: allPages },
  hooked: { pages: allPages },
  sleep_after_block: { pages: allPages },
  polls: { pages: [1] },
  sleep_in_block: { pages: allPages },
  sleep_in_savepoint: { pages: allPages },
  sleep_in_thread: { pages: allPages },
  sleep_after_sql_error: { pages: allPages },
  failing_callback: { pages: allPages },
  many_saves: { message: '[100,1]' },
  marked_for_rollback: { state: 'FAILED', message: expect.stringContaining('cannot sleep') },
  rollbacks: { message: '["savepoint","outer","outer","outer","now"]' },
  refused_checkpoint: { state: 'FAILED', message: expect.stringContaining('INVALID_ARGUMENT'), pages: [1, 1] },
};
const printPages = `
import json, django
django.setup()
from shop.models import Page
print(json.dumps(list(Page.objects.order_by('number').values('run', 'number'))))`;

it.each(['processes', 'threads'])('a checkpoint follows the transaction of Django, in %s', async (kind) => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const folder = join(packageRoot, 'test/features/python/django');
  const env = { DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: postgres.url, URL: suite.consoleUrl };
  const start = (...args: string[]): Program =>
    new Program(systemPart('python'), ['-B', ...args], { ...env, PYTHONPATH: `${pythonFolder}:${folder}` });
  await start('-m', 'django', 'migrate', '--run-syncdb').result();
  start(join(folder, 'pages.py'), kind);
  const work = { node_group: 'pages', max_retry_times: 1, retry_policy: { delay: 1 } };
  const ids = new Map<string, string>();
  for (const type of Object.keys(pageJobs)) ids.set(type, await suite.submit(type, { ...work, type }));
  for (const [type, { state = 'SUCCEEDED', message = '', pages = [] }] of Object.entries(pageJobs)) {
    const run = await suite.ended(ids.get(type) ?? '');
    const rows = JSON.parse(await start('-c', printPages).result()) as { run: string; number: number }[];
    const stored = rows.filter((row) => row.run === type).map((row) => row.number);
    expect.soft([stateOf(run), run.message, stored], type).toEqual([state, message, pages]);
  }
  const logOf = (type: string): Promise<string> => suite.lts('job', 'logs', ids.get(type) ?? '');
  expect(await logOf('loop')).toContain('save_now');
  for (const type of ['save_now', 'polls']) expect(await logOf(type)).not.toContain('WARN');
});

it('a durable step may open a transaction, and a step or wait inside one fails the run', async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const folder = join(packageRoot, 'test/features/python/django');
  const env = { DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: postgres.url, URL: suite.consoleUrl };
  const start = (...args: string[]): Program =>
    new Program(systemPart('python'), ['-B', ...args], { ...env, PYTHONPATH: `${pythonFolder}:${folder}` });
  await start('-m', 'django', 'migrate', '--run-syncdb').result();
  const refused = [expect.stringContaining('open the transaction inside a step'), []];
  expect(JSON.parse(await start(join(folder, 'durable.py')).result())).toEqual([['', [1, 2]], refused, refused]);
});
