// The wheel beside the current releases of its neighbours, in an environment outside the checkout.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { ltsLauncher } from '../../kit/lts-launcher.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { outboxSchema, startRelay } from '../../harness/libraries/outbox.ts';
import { exampleOf, Program, pythonFolder } from '../../harness/libraries/programs.ts';
import { rollOut } from '../../harness/libraries/rollout.ts';
import { startShopDatabase } from '../outbox/shop-database.ts';

const suite = new Suite();
const { folder } = suite;
const interpreter = join(folder, 'venv/bin/python');
const start = (args: string[], env: Record<string, string> = {}): Program =>
  new Program(interpreter, ['-u', ...args], { PYTHONPATH: folder, ...env });

beforeAll(async () => {
  await suite.start('sqlite', { hasConsole: true });
  cpSync(pythonFolder, join(folder, 'source'), { recursive: true });
  await promisify(execFile)(systemPart('python'), ['-m', 'venv', join(folder, 'venv')]);
  const packages = [
    'django',
    'fastapi',
    'opentelemetry-sdk',
    'psycopg[binary,pool]',
    'pymysql',
    'pytest-asyncio',
    'pytest-django',
    'sentry-sdk',
    'sqlalchemy[asyncio]',
    'uvicorn',
  ];
  await promisify(execFile)(interpreter, ['-m', 'pip', 'install', '--no-compile', join(folder, 'source'), ...packages]);
}, 900_000);
afterAll(() => suite.stop());

it('the wheel has its licence, readme and classifiers, and no dependency', async () => {
  const code = `import importlib.metadata as m; print(m.distribution('light-task-scheduler').read_text('METADATA'))`;
  const metadata = await start(['-c', code]).result();
  for (const text of ['License-File: LICENSE', 'Classifier: Typing :: Typed', '@app.job'])
    expect(metadata).toContain(text);
  expect(metadata).not.toContain('Requires-Dist');
});

it('the FastAPI service of the guide bills each order once, through a deployment and a killed tracker', async () => {
  writeFileSync(join(folder, 'service.py'), exampleOf('service.py', ''));
  const effects = await rollOut(folder, ({ json, database, listen, revision }) =>
    start(['-m', 'uvicorn', 'service:api', '--port', listen.replace(/.*:/, '')], {
      LTS_GATEWAY: `http://${json}`,
      DATABASE_URL: database.replace(/^\w+/, 'postgresql+psycopg'),
      REVISION: revision,
    }),
  );
  expect(effects).toEqual({ tries: 40, exact: 40 });
});

it('an application passes its tests of the typed API with the fixture of pytest', async () => {
  const tests = join(packageRoot, 'test/features/python/typed');
  const env = { LTS_BIN: ltsLauncher(), OUTBOX_SCHEMA: await outboxSchema('sqlite') };
  expect(await start(['-B', '-m', 'pytest', '-p', 'no:cacheprovider', tests], env).result()).toMatch(/= \d+ passed in/);
}, 900_000);

it('typed jobs take the types of Pydantic', async () => {
  const code = `
import asyncio, datetime as dt, decimal, typing, pydantic as p
from light_task_scheduler import App, Client
app = App(Client('${suite.consoleUrl}'), 'neighbours')
class Page(p.BaseModel, strict=True):
    url: p.HttpUrl
    max_age: dt.timedelta = p.Field(alias='maxAge')
    price: decimal.Decimal
@app.job('pages')
def pages(given: list[Page], home: p.HttpUrl | None = None, depth: p.PositiveInt = 1, key: p.SecretStr | None = None) -> list[Page]:
    return given
async def main():
    async with app.worker():
        page = Page(url='http://localhost/a', maxAge=dt.timedelta(minutes=5), price=decimal.Decimal('0.10'))
        assert pages.submit([page], page.url, 2).result() == [page]
        foreign = '{"given":[{"url":"http://localhost/","maxAge":"PT5M","price":12345678901234567890.10}]}'
        run = app.run(app.client._submit(node_group='neighbours', type='pages', payload=foreign)['instance_id'])
        run.result()
        print(run.status().message)
        try: pages.submit([], depth=0)
        except TypeError as error: print(error)
        try: pages.submit([], key=p.SecretStr('a'))
        except TypeError as error: print(error)
        pages.submit([], key=None)
asyncio.run(main())`;
  expect(await start(['-c', code]).result()).toMatch(
    /^[^\n]*"maxAge":"PT5M","price":"12345678901234567890.10"}]\ndepth: [^]*greater than 0[^]*as asterisks/,
  );
});

it.each(['threads', 'processes'])('a job in %s has a span, and the trace and baggage of its request', async (kind) => {
  const file = join(packageRoot, 'test/features/python/programs/spans.py');
  expect(await start(['-B', file, suite.consoleUrl, kind, join(folder, `${kind}.spans`)]).result()).toContain(
    'checked',
  );
});

it('the line of the reference sends a failed job to Sentry, with its exception', async () => {
  const events: unknown[] = [];
  const sentry = createServer((request, response) => {
    void buffer(request).then((envelope) => {
      const items = envelope.toString().trimEnd().split('\n');
      events.push(...items.map((item) => JSON.parse(item)).filter((item) => 'exception' in item));
      response.end('{}');
    });
  });
  await once(sentry.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void sentry.close());
  const code = `
import asyncio, sentry_sdk
from light_task_scheduler import App, Client, JobFailed, Sleep, current_job
dsn = 'http://key@127.0.0.1:${(sentry.address() as AddressInfo).port}/1'
sentry_sdk.init(dsn, _experiments={'transport_compression_level': 0})
app = App(Client('${suite.consoleUrl}'), 'sentry')
${exampleOf('sentry.py', '')}
@app.job('bill')
async def bill(order: int) -> None:
    raise Sleep('1ms') if current_job().attempt == 1 else KeyError(order)
async def main():
    async with app.worker():
        try: await (await bill.asubmit(7)).aresult()
        except JobFailed: sentry_sdk.flush(60)
asyncio.run(main())`;
  await start(['-c', code]).result();
  const frames = expect.arrayContaining([expect.objectContaining({ function: 'bill' })]);
  expect(events).toMatchObject([
    { tags: { job: 'bill' }, exception: { values: [{ type: 'KeyError', value: '7', stacktrace: { frames } }] } },
  ]);
});

it('a model keeps its given fields, and a submit raises if the job would get other values', async () => {
  expect(await start(['-B', join(packageRoot, 'test/features/python/programs/models.py')]).result()).toBe('');
});

it('typed jobs take the deferred annotations and the aliases of the newest Python, with or without Pydantic', async () => {
  const code = `
import dataclasses, threading, typing
from light_task_scheduler import App, Client
if typing.TYPE_CHECKING: from reports import Report
app = App(Client('${suite.consoleUrl}'), 'newest')
type Ids = list[int]
type Pairs[Value, Key] = dict[Key, Value]
type Tree = Order | list[Tree]
@app.job('later')
def later(order: Order, others: list[Order] | None = None) -> Order: return order
@app.job('report')
def report() -> Report: return 7
@app.job('aliases')
def aliases(ids: Ids, pairs: Pairs[Order, int], tree: Tree) -> Tree: return [tree, pairs[ids[0]]]
@dataclasses.dataclass
class Order: ids: Ids
worker = app.worker()
thread = threading.Thread(target=worker.run)
thread.start()
try:
    print(later.submit(Order([1]), [Order([])]).result(), report.submit().result())
    print(aliases.submit([7], {7: Order([2])}, [[Order([3])]]).result())
    aliases.submit(['x'], {}, [])
except TypeError as error: print(error)
finally: worker.stop()`;
  const expected = `Order(ids=[1]) 7\n[[[Order(ids=[3])]], Order(ids=[2])]\nids[0] is 'x', which is no int\n`;
  expect(await start(['-c', code]).result()).toBe(expected);
  expect(await start(['-S', '-B', '-c', code], { PYTHONPATH: pythonFolder }).result()).toBe(expected);
});

it('a failed job leaves no transaction open that a local holds', async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const code = `
import gc, logging, psycopg, threading
from light_task_scheduler import App, Client, current_job
gc.disable(); logging.disable()
app = App(Client('${suite.consoleUrl}'), 'locks')
@app.job('locks', retries=1, retry_delay='1ms')
def locks() -> str:
    connection = psycopg.connect('${postgres.url}', options='-c lock_timeout=30s')
    connection.execute('SELECT pg_advisory_xact_lock(7)')
    assert current_job().attempt > 1
    return 'locked'
threading.Thread(target=app.worker().run, daemon=True).start()
print(locks.submit().result())`;
  expect(await start(['-c', code]).result()).toBe('locked\n');
});

/** Creates the tables of the models, and lts_submit by the migration of the guide. */
async function migrate(project: string, env: Record<string, string>): Promise<void> {
  mkdirSync(join(project, 'shop/migrations'));
  writeFileSync(join(project, 'shop/migrations/__init__.py'), '');
  await start(['-m', 'django', 'makemigrations', 'shop'], env).result();
  writeFileSync(join(project, 'shop/migrations/0002_lts_submit.py'), exampleOf('0002_lts_submit.py', ''));
  await start(['-m', 'django', 'migrate'], env).result();
}

const moreTasks = `
from django.tasks import signals
if Invoice.objects.count() == 0: print('a query at import')
for name in ('enqueued', 'started', 'finished'):
    def tell(task_result, name=name, **_): print(f'{name} {task_result.task.name} {task_result.status}\\n', end='')
    getattr(signals, f'task_{name}').connect(tell, weak=False)
class Declined(Exception): pass
@task(takes_context=True)
def declines(context):
    raise Declined(f'attempt {context.attempt}')
@task
async def counts(*, unit):
    return f'{await Invoice.objects.acount()} {unit}'
from django.db import transaction
from light_task_scheduler import Sleep, current_job
from .models import Page
@task
def pages():
    with transaction.atomic():
        page = current_job().checkpoint or 1
        Page.objects.create(number=page)
        current_job().save(page + 1)
        if page < 5: raise Sleep('1ms')
@task
@transaction.atomic
def sleeps_in_vain():
    current_job().save(2)
    transaction.set_rollback(True)
    raise Sleep('1ms')
`;
const enqueues = `
import asyncio, datetime as dt, time, django
django.setup()
from django.tasks.exceptions import TaskResultDoesNotExist
from shop.tasks import *
def ended(result):
    while not result.is_finished: time.sleep(0.1); result.refresh()
    return result
client = bill.get_backend().client
unknown = client._submit(node_group='default', type='os.getpid')['instance_id']
waiting = [bill.using(queue_name='mails', priority=10).enqueue(98), bill.using(run_after=dt.datetime.now(dt.UTC) + dt.timedelta(1)).enqueue(99)]
bills = [ended(each) for each in [bill.enqueue(n) for n in range(7)]]
assert [(each.return_value, each.attempts) for each in bills] == [(n, 1) for n in range(7)], bills
assert bills[0].enqueued_at <= bills[0].started_at <= bills[0].finished_at
failed = ended(declines.enqueue())
assert (failed.status, [each.exception_class for each in failed.errors]) == ('FAILED', [Declined] * 3), failed
assert 'attempt 3' in failed.errors[-1].traceback
assert ended(asyncio.run(counts.aenqueue(unit='rows'))).return_value == '7 rows'
assert [bill.get_result(each.id).status for each in waiting] == ['READY'] * 2
get = lambda id: client.call('AdminService/GetInstance', dict(instance_id=id))['instance']
assert (get(waiting[0].id)['job']['priority'], get(unknown)['state']) == (90, 'INSTANCE_STATE_READY')
for wrong in ('nonsense', unknown):
    try: assert not bill.get_result(wrong)
    except TaskResultDoesNotExist: pass
assert ended(sleeps_in_vain.enqueue()).status == 'FAILED'
assert ended(pages.enqueue()).status == 'SUCCESSFUL'
assert sorted(page.number for page in Page.objects.all()) == [1, 2, 3, 4, 5]`;
const billsInQueues = `
import time, django
django.setup()
from shop.tasks import *
for order, queue in enumerate(['default', 'mails'], 200): bill.using(queue_name=queue).enqueue(order)
while Invoice.objects.filter(order__gte=200).count() < 2: time.sleep(0.1)
Invoice.objects.filter(order__gte=200).delete()`;

it('the backend for django.tasks runs the tasks that it has found, with a pool that was used before the fork', async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  cpSync(join(packageRoot, 'test/features/python/django'), folder, { recursive: true });
  const pool = `DATABASES['default'].update(CONN_MAX_AGE=0, OPTIONS={'pool': True})\n`;
  const withoutTable = exampleOf('settings.py', suite.consoleUrl).replace('"db": "default", ', '');
  appendFileSync(join(folder, 'shop/settings.py'), pool + withoutTable);
  writeFileSync(join(folder, 'shop/tasks.py'), exampleOf('tasks.py', '') + moreTasks);
  const env = { DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: postgres.url };
  await start(['-m', 'django', 'migrate', '--run-syncdb'], env).result();
  const ownerFlags = ['--owner', 'shop', '--revision', '1', '--keep-edits'];
  const worker = start(['-m', 'django', 'lts_worker', '--queue', 'default', '--processes', '4', ...ownerFlags], env);
  expect(await start(['-c', enqueues], env).result()).toMatch(/enqueued bill READY[^]*enqueued counts READY/);
  worker.child.kill('SIGTERM');
  const output = await worker.result();
  const started = 'started declines RUNNING';
  expect(output.match(/^\w+ declines \w+$/gm)).toEqual([started, started, started, 'finished declines FAILED']);
  expect(output).toContain('schedule shop.tasks.count_invoices of group default: created');
  expect(output).toContain('finished counts SUCCESSFUL');
  expect(output).toContain('finished sleeps_in_vain FAILED');
  expect(output).not.toContain('do not inherit');
  for (const flags of ['--queue default --queue mails', '--queue default,mails --processes 1']) {
    const both = start(['-m', 'django', 'lts_worker', ...flags.split(' ')], env);
    await start(['-c', billsInQueues], env).result();
    both.child.kill('SIGTERM');
    expect(await both.result()).not.toMatch(/WARNING|ERROR/);
  }
  await expect(start(['-m', 'django', 'lts_worker', '--queue', 'mail'], env).result()).rejects.toThrow("queue 'mail'");
});

/** What the settings of the tests need for each database. */
const djangoDatabases = {
  postgres: '',
  mariadb: `import pymysql; pymysql.install_as_MySQLdb(); DATABASES['default']['ENGINE'] = 'django.db.backends.mysql'\n`,
  sqlite: `DATABASES['default'] = dict(ENGINE='django.db.backends.sqlite3', NAME=url.path, OPTIONS={'timeout': 200, 'transaction_mode': 'IMMEDIATE'})\n`,
};

it.each(['postgres', 'mariadb', 'sqlite'] as const)(
  'Django enqueues in its transactions on %s, while the scheduler is down',
  async (kind) => {
    const database = await startShopDatabase(kind);
    const server = new Server();
    onTestFinished(async () => {
      await Promise.all([server.close(), database.stop()]);
    });
    await server.start();
    await server.kill();
    const project = join(folder, kind);
    cpSync(join(packageRoot, 'test/features/python/django'), project, { recursive: true });
    const settings = djangoDatabases[kind] + exampleOf('settings.py', `http://${server.addresses.json}`);
    appendFileSync(join(project, 'shop/settings.py'), settings);
    writeFileSync(join(project, 'shop/tasks.py'), exampleOf('tasks.py', ''));
    const env = { PYTHONPATH: project, DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: database.url };
    await migrate(project, env);
    const program = start([join(project, 'enqueue.py')], env);
    await Promise.race([program.says('committed'), program.result()]);
    await server.launch();
    startRelay(database.url, server.addresses.stream, project);
    start(['-m', 'django', 'lts_worker'], env);
    expect((await program.result()).trimEnd().split('\n')).toEqual([
      'INVALID_ARGUMENT',
      "fresh rows: ''",
      'old rows: True',
      'READY FAILED committed',
      "1 [1, 2, 3, 4] ''",
    ]);
  },
);

it('the check of Django refuses an outbox on SQLite whose transactions are deferred, and no other database', async () => {
  const project = join(folder, 'deferred');
  cpSync(join(packageRoot, 'test/features/python/django'), project, { recursive: true });
  const settings = join(project, 'shop/settings.py');
  const deferred = djangoDatabases.sqlite.replace(", 'transaction_mode': 'IMMEDIATE'", '');
  appendFileSync(settings, `${deferred}del DATABASES['other']\n${exampleOf('settings.py', suite.consoleUrl)}`);
  const url = `sqlite:${join(project, 'shop.db')}`;
  const env = { PYTHONPATH: project, DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: url };
  const check = (...words: string[]): Promise<string> => start(['-m', 'django', 'check', ...words], env).result();
  await expect(check()).rejects.toThrow('lts.E001');

  appendFileSync(settings, `del TASKS['default']['OPTIONS']['JOB']['db']\n`);
  expect(await check('--database', 'default')).toContain('no issues');
  // Typed jobs name their database in the code, so only the table shows it.
  await migrate(project, env);
  await expect(check('--database', 'default')).rejects.toThrow('lts.E001');
  appendFileSync(settings, djangoDatabases.sqlite);
  expect(await check('--database', 'default')).toContain('no issues');
});

it.each(['postgres', 'sqlite'] as const)(
  'the tasks of Django pass their tests with the fixture, on %s',
  async (kind) => {
    const database = await startShopDatabase(kind);
    onTestFinished(() => database.stop());
    const project = join(folder, `tested-${kind}`);
    cpSync(join(packageRoot, 'test/features/python/django'), project, { recursive: true });
    const testFile = kind === 'sqlite' ? `DATABASES['default']['TEST'] = {'NAME': '${project}/test.db'}\n` : '';
    const settings = `${djangoDatabases[kind]}${testFile}del DATABASES['other']\n${exampleOf('settings.py', suite.consoleUrl)}`;
    appendFileSync(join(project, 'shop/settings.py'), settings);
    writeFileSync(join(project, 'shop/tasks.py'), exampleOf('tasks.py', ''));
    writeFileSync(join(project, 'test_tasks.py'), exampleOf('test_tasks.py', ''));
    const env = { PYTHONPATH: project, DJANGO_SETTINGS_MODULE: 'shop.settings', DATABASE_URL: database.url };
    await migrate(project, env);
    expect(await start(['-m', 'pytest', project], { ...env, LTS_BIN: ltsLauncher() }).result()).toMatch(
      /= 5 passed in/,
    );
  },
);

it('typed jobs join the transactions of SQLAlchemy and psycopg, and refuse what would lose the insert', async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const code = `
import asyncio, sys, threading, psycopg, sqlalchemy
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session, scoped_session, sessionmaker
from light_task_scheduler import App, Client
app, url, ran, runs = App(Client('${suite.consoleUrl}'), 'sessions'), '${postgres.url}', [], []
@app.job('note')
def note(text: str): ran.append(text)
with psycopg.connect(url) as db: db.execute(sys.argv[1])
address = 'postgresql+psycopg:' + url.partition(':')[2]
engine, async_engine = sqlalchemy.create_engine(address), create_async_engine(address)
for db in (engine.connect(), Session(engine), scoped_session(sessionmaker(engine)), psycopg.connect(url)):
    note.using(db=db).submit('rolled back')
    db.rollback()
    runs.append(note.using(db=db).submit(type(db).__name__))
    db.commit()
    db.close()
async def main():
    for db in (await async_engine.connect(), AsyncSession(async_engine)):
        await note.using(db=db).asubmit('rolled back')
        await db.rollback()
        runs.append(await note.using(db=db).asubmit(type(db).__name__))
        await db.commit()
        await db.close()
    await async_engine.dispose()
    for db in (engine, AsyncSession(async_engine)):
        try: note.using(db=db).submit('refused')
        except TypeError as error: print(error)
    try: await note.using(db=Session(engine)).asubmit('refused')
    except TypeError as error: print(error)
asyncio.run(main())
threading.Thread(target=app.worker().run, daemon=True).start()
for run in runs: run.result()
print(*sorted(ran))`;
  startRelay(postgres.url, suite.trackerAddress, folder);
  expect((await start(['-c', code, await outboxSchema('postgres')]).result()).trimEnd().split('\n')).toEqual([
    expect.stringContaining('db is a Engine; give the connection'),
    expect.stringContaining('which is async; use asubmit'),
    expect.stringContaining('or use submit'),
    'AsyncConnection AsyncSession Connection Connection Session scoped_session',
  ]);
});
