// System parts: python.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Sqlite from 'better-sqlite3';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { timeOfId } from '../../../shared/ids.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { ltsLauncher } from '../../kit/lts-launcher.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { fieldCases, fieldVerdicts, outboxSchema, startRelay } from '../../harness/libraries/outbox.ts';
import { exampleOf, Program, pythonFolder } from '../../harness/libraries/programs.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

const head = `
import socket, threading
from light_task_scheduler import *
from shop import *
def fails(call):
    try: call()
    except Exception as error: return f'{type(error).__name__}: {error}'
`;

function start(group: string, args: string[]): Program {
  const PYTHONPATH = [pythonFolder, join(packageRoot, 'test/features/python/programs'), suite.folder].join(':');
  const env = { PYTHONPATH, URL: suite.consoleUrl, GROUP: group };
  return new Program(systemPart('python'), ['-S', '-B', '-u', ...args], env);
}
const script = (group: string, code: string): Program => start(group, ['-c', head + code]);
const command = (group: string, words: string): Program =>
  start(group, ['-m', 'light_task_scheduler', ...words.split(' ')]);
const lines = async (group: string, code: string): Promise<string[]> =>
  (await script(group, code).result()).trimEnd().split('\n');
const having = (...texts: string[]): unknown[] => texts.map((text) => expect.stringContaining(text));

describe('typed jobs in Python', () => {
  it('run the examples of the guide', async () => {
    writeFileSync(join(suite.folder, 'jobs.py'), exampleOf('jobs.py', suite.consoleUrl));
    const worker = command('', 'jobs:app');
    const code = exampleOf('test_recorded.py', '') + exampleOf('send.py', '');
    expect(await start('', ['-c', code]).result()).toBe('sent order 7 to 2 people\n');
    worker.child.kill('SIGTERM');
    expect(await worker.result()).not.toContain('WARNING');

    const expires = `mail.using(limit_key='acme', at=datetime.now(UTC) - timedelta(hours=1), start_within='1s')`;
    const failure = `
import contextlib
from datetime import UTC, datetime, timedelta
from jobs import mail
with contextlib.suppress(Exception): ${expires}.submit(9, []).result()
`;
    command('', 'jobs:app');
    expect(await start('', ['-c', failure + exampleOf('repair.py', '')]).result()).toMatch(/^9 .+\n1 0\n$/);
  });

  it('run the test, the workflow and the parts of the guide on a test server', async () => {
    for (const name of ['jobs.py', 'reports.py'])
      writeFileSync(join(suite.folder, name), exampleOf(name, suite.consoleUrl));
    const code = `${exampleOf('test_jobs.py', '')}
import contextlib, os, reports
from light_task_scheduler.testing import Scheduler
os.environ['LTS_BIN'] = ${JSON.stringify(ltsLauncher())}
with contextlib.closing(Scheduler()) as scheduler, scheduler as lts:
    lts.busy_timeout = 200
    test_reminder(lts)
    with lts.worker(reports.app):
        print(reports.words.submit().result(), reports.count_book.submit({'1': 'to be', '2': 'or'}).result())`;
    expect(await start('', ['-c', code]).result()).toBe('6 3\n');
    expect((await suite.client.list({ node_group: 'reports' })).instances).toEqual([]);
  });

  it('refuse a limit of a type that is out of range', async () => {
    const code = `
for limits in (dict(max_running=0), dict(max_running=True), dict(starts_per_second=0), dict(starts_per_second='5')):
    print(fails(lambda: app.job('bank', **limits)))
app.job('bank', max_running=1, starts_per_second=0.5)`;
    expect(await lines('limited', code)).toEqual(
      having('max_running is 0', 'max_running is True', 'starts_per_second is 0', "starts_per_second is '5'"),
    );
  });

  it('return each supported type as it was given, and refuse the nearest wrong value', async () => {
    const code = `
import enum, pathlib, uuid, datetime as dt
from typing import *
Colour = enum.Enum('Colour', dict(RED='red'))
Point = TypedDict('Point', dict(x=int))
@dataclass
class Taxed(Line): tax: int
now = datetime.now(dt.timezone.utc)
cases = [(int, 7, True), (int, 2**70, '7'), (float, 1, '1'), (bool, False, 0), (str, 'null', 7), (Optional[str], '7', 7),
  (Optional[int], None, 1.5), (Literal['a'], 'a', 'b'), (Colour, Colour.RED, 'blue'), (set[int], {1}, 'a'), (Point, dict(x=1), {}),
  (tuple[int, str], (1, 'a'), (1,)), (tuple[int, ...], (1, 2), (1, 'a')), (dict[int, Decimal], {1: Decimal('0.10')}, {'a': 1}),
  (datetime, now, 7), (dt.date, now.date(), now), (dt.time, dt.time(9, 30), 'noon'), (uuid.UUID, uuid.uuid4(), 'a'),
  (dt.timedelta, dt.timedelta(minutes=5), 300), (dt.timedelta, -dt.timedelta(days=2, microseconds=1), 'P'), (Decimal, 7, True),
  (dt.timedelta, dt.timedelta(), ''), (pathlib.Path, pathlib.Path('a/b'), 7), (NewType('Id', int), 7, 'a'), (Any, [{}], object()),
  (Union[Line, Taxed], Taxed(Decimal(1), now, 19), dict(total=1))]
def job_of(number, hint):
    def same(value: hint) -> hint: return value
    return app.job(f'same{number}')(same)
jobs = [job_of(number, case[0]) for number, case in enumerate(cases)]
threading.Thread(target=app.worker().run, daemon=True).start()
for job, (hint, right, wrong) in zip(jobs, cases):
    assert job.submit(right).result() == right, hint
    assert str(fails(lambda: job.submit(wrong))).startswith('TypeError'), hint
for call in (lambda: copy.submit([Line('x', now)]), lambda: copy.submit(), lambda: copy.using(delay=3600),
             lambda: copy.using(retrys=1), lambda: app.job('a')(lambda *rest: 1), lambda: app.job('pid'), pid.schedule,
             lambda: app.job('b', cron='0 3 * * *'), lambda: app.worker(max_jobs_per_process=1)):
    print(fails(call))`;
    expect(await lines('types', code)).toEqual(
      having(
        "lines[0].total is 'x'",
        "'lines'",
        'give a timedelta',
        'retrys is no option',
        '*rest',
        'a type of its own',
        'needs its times',
        'after its job',
        'needs processes',
      ),
    );
  });

  it('refuse a value that would arrive as another class or with other members, and only that', async () => {
    const code = `
import collections, dataclasses, enum, uuid, zoneinfo
from typing import *
record = lambda name, *fields, **options: dataclasses.make_dataclass(name, fields, frozen=True, **options)
Created, Deleted = record('Created', ('id', int)), record('Deleted', ('id', int))
Admin, Event = record('Admin', ('level', int), bases=(Created,)), Union[Created, Deleted]
Box, Tagged = record('Box', ('event', Event)), record('Tagged', ('id', int), ('kind', Literal['tagged']))
Stamped = record('Stamped', ('id', uuid.UUID, dataclasses.field(init=False, default_factory=uuid.uuid4)))
Colour = enum.Enum('Colour', dict(RED='red'), type=str)
cases = [(Event, Created(7), Deleted(7)), (Created, Created(7), Admin(7, 1)), (Box, Box(Created(7)), Box(Deleted(7))),
  (dict[str, list[Event]], dict(a=[Created(7)]), dict(a=[Deleted(7)])), (set[Event], {Created(7)}, {Deleted(7)}),
  (Union[Created, Tagged], Tagged(7, 'tagged'), Deleted(7)), (Optional[Stamped], None, Stamped()), (Any, [1.5], Created(7)),
  (Union[str, Colour], 'red', Colour.RED), (dict, {'7': 1}, {7: 1}), (Union[float, list], 7, (7,)),
  (Sequence[int], (7,), {7}), (Mapping[str, Any], collections.Counter('a'), dict(a=Decimal(1))),
  (datetime, datetime(2026, 10, 25, 2, 30, tzinfo=zoneinfo.ZoneInfo('Europe/Berlin')), '2026-01-01')]
for number, (hint, kept, changed) in enumerate(cases):
    def take(value: hint): pass
    job = app.job(f'take{number}')(take)
    with app.testing():
        job.submit(kept)
        print(fails(lambda: job.submit(changed)).split(',')[0].split(';')[0].replace('would arrive ', ''))
@app.job('event', retries=3)
def event() -> Event: return Deleted(7)
@app.job('loose')
def loose() -> dict: return dict(size=(1, Decimal(2)))
threading.Thread(target=app.worker().run, daemon=True).start()
print(fails(event.submit().result))
print(loose.submit().result())`;
    const changes = ['value as Created', 'value as Created', 'value.event as Created', 'value[][] as Created'];
    changes.push('value with another value', 'value as Created', 'value.id with another value', 'value as dict');
    changes.push('value as str', 'a key of value as str', 'value as list');
    changes.push('value as AnySequence', 'value[] as str', 'value as datetime');
    expect(await lines('classes', `logging.disable()${code}`)).toEqual([
      ...changes.map((change) => `ChangedValue: ${change}`),
      expect.stringMatching(/FAILED: the job has done its work.* result would arrive as Created/),
      "{'size': [1, '2']}",
    ]);
  });

  it('get the standard types back from a step without returns, in each attempt', async () => {
    const code = `
import datetime as dt, enum, fractions, ipaddress, pathlib, uuid, zoneinfo
class Plan(enum.Enum): PRO = 'pro'
now = datetime.now(dt.UTC)
values = [Decimal('19.90'), now, now.date(), now.time(), dt.timedelta(days=-1, microseconds=1), uuid.uuid4(), b'%PDF\\xff',
  datetime(2026, 10, 25, 2, 30, fold=1, tzinfo=zoneinfo.ZoneInfo('Europe/Berlin')), bytearray(b'a'), pathlib.Path('a'), {(1, 'a')},
  frozenset([7]), {7: [now.date()]}, Plan.PRO, fractions.Fraction(1, 3), ipaddress.ip_address('::1'), {'lts.date': 'mine'}]
@app.job('kinds', durable=True)
def kinds() -> str:
    run = current_job()
    assert repr(got := run.step('all', lambda key: values)) == repr(values), got
    line = run.step('line', lambda key: Line(Decimal('0.10'), now), **(dict(returns=Line) if run.attempt > 1 else {}))
    print(run.attempt, line == (Line(Decimal('0.10'), now) if run.attempt > 1 else dict(total=Decimal('0.10'), at=now)))
    run.sleep('replay', '2s')
    return got[0] * 2
threading.Thread(target=app.worker().run, daemon=True).start()
print(kinds.submit().result())`;
    expect(await lines('kinds', code)).toEqual(['1 True', '2 True', '39.80']);
  });

  it('fail without a retry if a declared result cannot be stored or does not fit, and only then', async () => {
    const code = `
from collections.abc import Awaitable
logging.disable()
cases = [(dict[str, float], dict(mean=float('nan'))), (Line, dict(totl=1)), (Line, None), (str, 7), (list, [object()]),
  (None, 7), (object, float('nan')), (Awaitable[int], 7), (int | None, None)]
def job_of(number, hint, value):
    def give() -> hint: return value
    return app.job(f'give{number}', retries=3)(give)
jobs = [job_of(number, *case) for number, case in enumerate(cases)]
threading.Thread(target=app.worker().run, daemon=True).start()
for run in [job.submit() for job in jobs]: print(fails(run.result), run.status().attempt)`;
    const failed = (problem: string): unknown =>
      expect.stringMatching(`FAILED: the job has done its work, but its result ${problem}.* 1$`);
    expect(await lines('declared', code)).toEqual([
      failed('cannot be stored: .* is nan'),
      failed('does not fit its type: .*total'),
      failed('does not fit its type: result is None'),
      failed('does not fit its type: result is of type int'),
      failed('cannot be stored: .* type object'),
      ...Array<string>(4).fill('None 1'),
    ]);
  });

  it('send only the members that their types read, and find those that they would drop', async () => {
    const code = `
import json
from typing import *
class User(TypedDict): id: int; name: NotRequired[str]
class Scores(TypedDict, extra_items=Decimal): id: int
class MoreScores(Scores): pass
@dataclass
class Box[Item]: item: Item
@dataclass
class Post: id: int; text: str = ''
type Users = dict[str, list[User | None]]
@app.job('mail')
def mail(user: User, scores: MoreScores, limits: frozendict[str, int]): pass
with app.testing() as submitted:
    mail.submit(dict(name='a', password_hash='x', id=7), dict(id=1, math=Decimal('1.50')), frozendict(a=1))
print(json.dumps(submitted[0]['payload']), submitted[0]['whole_payload'])
@app.job('reads')
def reads(users: Users, box: Box[User], either: User | Post, free: Any, scores: Scores): pass
user = dict(id=1, age=2)
payload = json.dumps(dict(users=dict(a=[user, None, user]), box=dict(item=user), either=dict(id=1, text='a'), free=user, scores=user, old=user))
for removed in ([], ['users', 'box.item.age', 'ol']): print(*reads._signature.unknown_paths(payload.encode(), removed))
print(fails(lambda: app.job('typo', removed='old')))`;
    expect(await lines('members', code)).toEqual([
      '{"user": {"name": "a", "id": 7}, "scores": {"id": 1, "math": "1.50"}, "limits": {"a": 1}} True',
      'users.age box.item.age old',
      'old',
      ...having('give removed as a list'),
    ]);
  });

  it('take a duration as a text or a timedelta wherever they take seconds', async () => {
    const code = `
import datetime as dt, time
app.client = Client(os.environ['URL'], timeout='3m')
@app.job('naps', retries=1)
def naps() -> int:
    current_job().sleep('1ms')
    if current_job().attempt < 3: raise (Sleep, RetryLater)[current_job().attempt - 1]('1ms')
    return current_job().attempt
worker = app.worker(lease='1m', grace=dt.timedelta(seconds=1), stop_wait='1s')
threading.Thread(target=worker.run, daemon=True).start()
print(naps.submit().result('2m'), asyncio.run(naps.submit().aresult(dt.timedelta(minutes=2))))
print(*(Sleep(each).delay_ms for each in ('1s', '1.5m', '2h', '1d', '20ms', 2, dt.timedelta(seconds=3))))
print(fails(lambda: Sleep('soon')))
print(fails(lambda: app.run(app.client._submit(node_group='nobody')['instance_id']).result('10ms')))`;
    expect(await lines('durations', code)).toEqual([
      '3 3',
      '1000 90000 7200000 86400000 20 2000 3000',
      ...having(`'soon' is no duration`, 'not ended within 0.01 s'),
    ]);
  });

  it('free the locals of a failed attempt before the next, without the garbage collector', async () => {
    const code = `
import gc, weakref
gc.disable(); logging.disable()
class Held: pass
held = weakref.WeakSet()
def fail(kind: str) -> int:
    if current_job().attempt > 1: return len(held)
    local = Held(); held.add(local)
    if kind == 'sleep': raise Sleep(0.001)
    try: raise KeyError()
    except KeyError as error: kept = error
    if kind == 'kept': raise kept
    raise ValueError() from kept
async def afail(kind: str) -> int: return fail(kind)
jobs = [app.job(each.__name__, retries=1, retry_delay='1ms')(each) for each in (fail, afail)]
threading.Thread(target=app.worker(threads=1).run, daemon=True).start()
print(*(job.submit(kind).result() for job in jobs for kind in ('cause', 'kept', 'sleep')))`;
    expect(await lines('frames', code)).toEqual(['0 0 0 0 0 0']);
  });

  it('read the payloads of other languages, and fail a wrong one without a retry', async () => {
    command('foreign', 'shop:app');
    const work = { node_group: 'foreign', type: 'copy', max_retry_times: 3 };
    const payload = '{"lines":[{"total":12345678901234567890.10,"at":"2026-03-01T08:00:00.12Z"}],"newer":1}';
    const run = await suite.run('right', { ...work, payload });
    expect(run.message).toBe('[{"total":"12345678901234567890.10","at":"2026-03-01T08:00:00.120000Z"}]');
    expect(await suite.lts('job', 'logs', run.instance_id)).toContain('copies 1 lines');
    expect((await suite.run('empty', { ...work, payload: '{"lines":null}' })).message).toBe('[]');
    const wrong = await suite.run('wrong', { ...work, payload: '{"lines":7}' });
    expect([stateOf(wrong), wrong.attempt, wrong.message]).toEqual(['FAILED', 1, ...having('lines is 7')]);
  });

  it('succeed by a return after a stop only with mark_done', async () => {
    command('stops', 'shop:app');
    const code = `
raised, caught, awaited = cancels.submit(False), cancels.submit(True), acancels.submit()
print(fails(raised.result)); print(caught.result()); print(fails(awaited.result))
with app.testing(attempt=2, checkpoint=[[1]]):
    job = current_job()
    print(hasattr(job, 'stopped'), job.attempt, type(job.checkpoint[0]), job.save(5), job.checkpoint)
print(fails(current_job))`;
    expect(await lines('stops', code)).toEqual(
      having(
        'INSTANCE_STATE_CANCELLED',
        'finished',
        'call mark_done()',
        "False 2 <class 'list'> None 5",
        'no job runs here',
      ),
    );
  });

  it('tell their hooks which attempts have failed, and which only sleep', async () => {
    const code = `
seen = []
@app.around
def watch(job):
    try: yield
    except Sleep: seen.append('sleep'); raise
app.on_error(lambda job, error: seen.append(f'{job.type}:{job.attempt}:{type(error).__name__}'))
app.on_error(lambda job, error: 1 / 0)
@app.job('moody', retries=2, retry_delay='1ms')
def moody() -> None: raise [Sleep('1ms'), RetryLater('1ms'), KeyError(7), DoNotRetry('no')][current_job().attempt - 1]
naps = app.job('naps', durable=True)(lambda: current_job().sleep('nap', '1ms'))
slow = app.job('slow', timeout='50ms')(lambda: current_job().sleep('1h'))
logging.disable()
threading.Thread(target=app.worker().run, daemon=True).start()
naps.submit().result(); fails(cancels.submit(False).result); fails(slow.submit().result)
print(fails(moody.submit().result)); print(*seen)`;
    expect(await lines('hooks', code)).toEqual([
      expect.stringMatching(/FAILED: no$/),
      'slow:1:Stopped sleep moody:3:KeyError moody:4:DoNotRetry',
    ]);
  });

  it('take their options, and pass their trace on', async () => {
    const trace = `00-${'7'.repeat(32)}-${'8'.repeat(16)}-01`;
    const code = `
shards = []
shard = app.job('shard', shards=3)(lambda: shards.append(current_job().shard.index))
parent = app.job('parent', fields=dict(trace_parent='${trace}', baggage='tenant=acme'))(lambda: later.submit().instance_id)
later = pid.using(task_id='t', delay='1h', priority=3, retries=2, timeout='1m', limit_key='k')
later = later.using(fields=dict(retry_policy=dict(law='EXPONENTIAL'))).using(retry_delay='5s')
threading.Thread(target=app.worker(shards=True).run, daemon=True).start()
first, second = parent.submit().result(), later.submit()
print(second.is_duplicate, second.instance_id == first, fails(lambda: double.using(task_id='t').submit(1)))
app.run(shard.submit().instance_id).result()
print(sorted(shards))`;
    expect(await lines('options', code)).toEqual(having('True True LtsError: INVALID_ARGUMENT', '[0, 1, 2]'));
    expect((await suite.client.get({ task_id: 't', node_group: 'options' })).job).toMatchObject({
      priority: 3,
      max_retry_times: 2,
      retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: 5_000 },
      execution_timeout: 60_000,
      limit_key: 'k',
      trace_parent: trace,
      baggage: 'tenant=acme',
    });
  });

  it('declare schedules, which a newer revision prunes and an older one leaves', async () => {
    const code = `
def apply(revision, group, namespace=''):
    app = App(Client(os.environ['URL'], namespace=namespace), group)
    app.job(group)(lambda days: None).using(cron='0 3 * * *').schedule(7)
    applied = app.apply('shop', revision)
    print(applied.superseded, *(f'{each.group}_{each.outcome}' for each in applied.changes))
apply(2, 'a'); apply(1, 'b'); apply(9, 'b', 'test'); apply(2, 'a'); apply(3, 'b')`;
    expect(await lines('', code)).toEqual([
      'False a_CREATED',
      'the schedules of shop stay as they are, because a revision above 1 was applied',
      'True',
      'False test:b_CREATED',
      'False a_UNCHANGED',
      'False b_CREATED a_DELETED',
    ]);
    writeFileSync(
      join(suite.folder, 'timed.py'),
      `${head}app.job('tick')(lambda n: print('tick', n)).using(every='1s').schedule(7)
app.on_start(lambda: print('start hook'))
app.on_stop(lambda: print('stop hook'))
@app.around
def around(task): print('around', current_job().attempt); yield`,
    );
    const forgetful = command('timed', 'timed:app');
    await forgetful.says('the schedule tick is declared, but not applied');
    forgetful.child.kill('SIGTERM');
    await forgetful.result();
    const worker = command('timed', 'timed:app --processes 1 --grace 30s --owner timed --revision 1');
    await worker.says('tick 7');
    worker.child.kill('SIGTERM');
    expect(await worker.result()).toMatch(
      /schedule tick of group timed: created[^]*start hook\naround 1\n[^]*stop hook/,
    );
    const later = command('timed', 'timed:app');
    await eventually(() => later.output.split('tick 7').length > 2);
    expect(worker.output + later.output).not.toContain('WARNING');
    await expect(command('timed', 'timed:pid').result()).rejects.toThrow('must be an App');
  });

  it('acknowledge a result only after its handler has returned, and hold up none behind a failed one', async () => {
    command('results', 'shop:app');
    const shortLease = `importlib.import_module('light_task_scheduler._app.feedback')._RESULT_LEASE_MS = 500`;
    const dies = `
import importlib, sys; ${shortLease}
for run in [double.using(result_to='py').submit(n) for n in range(40)]: run.result()
app.receive('py', lambda result: os._exit(0))`;
    await script('results', dies).result();
    const code = `
import importlib, sys; ${shortLease}
logging.disable()
seen, done, stop = set(), [], threading.Event()
def handle(result):
    seen.add(result.message)
    assert len(seen) == 40
    done.append(int(result.message))
    if len(done) == 40: stop.set()
app.receive('py', handle, stop)
print(sorted(done) == list(range(0, 80, 2)), app.client.call('AdminService/ListFeedback', dict(submit_node_group='py')))`;
    expect(await lines('results', code)).toEqual(['True {}']);
  });

  it('give each result to one of several receivers', async () => {
    command('shared', 'shop:app');
    const code = `
for run in [double.using(result_to='both').submit(n) for n in range(20)]: run.result()
done, stop, meeting = [], threading.Event(), threading.Barrier(2)
def handle(result):
    meeting.wait()
    done.append(int(result.message))
    if len(done) >= 20: stop.set()
other = threading.Thread(target=app.receive, args=('both', handle, stop))
other.start()
app.receive('both', handle, stop)
other.join()
print(sorted(done) == list(range(0, 40, 2)))`;
    expect(await lines('shared', code)).toEqual(['True']);
  });
});

describe('async code in Python', () => {
  it('keeps its loop and executor while submits hang', async () => {
    const code = `
async def main():
    silent = socket.create_server(('127.0.0.1', 0))
    app.client = Client(f'http://127.0.0.1:{silent.getsockname()[1]}', timeout=3600)
    calls = [asyncio.create_task(each) for _ in range(20) for each in (pid.asubmit(), app.client.acall('AdminService/ListQueues', {}))]
    held = await asyncio.to_thread(lambda: [silent.accept() for _ in calls])
    print(len(held), any(each.done() for each in calls))
asyncio.run(main())`;
    expect(await lines('hangs', code)).toEqual(['40 False']);
  });

  it('shares its loop with jobs, hooks and receivers, and gives a job back at the exit', async () => {
    const code = `
async def main():
    loop, notes = asyncio.get_running_loop(), asyncio.Queue()
    async def note(*_): notes.put_nowait(asyncio.get_running_loop() is loop)
    worker = app.worker(grace=0)
    worker.on_start(note)
    @app.job('waits', result_to='loop')
    async def waits() -> int:
        if not current_job().checkpoint:
            await current_job().asave(7)
            await note()
            await asyncio.sleep(600)
        return current_job().checkpoint
    async with worker:
        run = await waits.asubmit()
        print(notes.get_nowait(), await notes.get(), loop.get_task_factory())
    print(run.status().state, *await asyncio.gather(run.aresult(0.1), return_exceptions=True))
    receiver = asyncio.create_task(app.areceive('loop', note))
    async with worker:
        print(await run.aresult(), await notes.get(), await notes.get())
    receiver.cancel()
    await asyncio.wait([receiver])
    print(await app.client.acall('AdminService/ListFeedback', dict(submit_node_group='loop')), await (await pid.asubmit()).acancel())
asyncio.run(main())`;
    expect(await lines('loop', code)).toEqual([
      'True True None',
      expect.stringMatching(/READY .* not ended within 0.1 s/),
      '7 True True',
      expect.stringMatching(/^{} .*CANCELLED$/),
    ]);
  });

  it('starts a whole application in a unit test, and sends nothing', async () => {
    const code = `
import inspect
client = app.client
@app.job('async')
async def twice(n: int) -> int: return 2 * n
twice.using(every='1h').schedule(1)
async def main():
    await app.aapply('unit', 1)
    async with app.worker():
        receiver = asyncio.create_task(app.areceive('unit', print))
        await twice.asubmit(await twice(2))
        await app.asubmit_many([pid.job()])
        receiver.cancel()
        await asyncio.wait([receiver])
with app.testing() as submitted: asyncio.run(main())
print(*(job['type'] for job in submitted), submitted[0]['payload'], inspect.iscoroutinefunction(twice.__call__))
print(client.call('AdminService/ListInstances', dict(node_group='unit')), client.call('ScheduleService/ListSchedules', dict(node_group='unit')))`;
    expect(await lines('unit', code)).toEqual(["async pid {'n': 4} True", '{} {}']);
  });

  it('learns of a refused worker', async () => {
    const program = script(
      'no group',
      `
async def main():
    async with app.worker(): await asyncio.to_thread(input)
asyncio.run(main())`,
    );
    await program.says('the worker of group no group has ended');
    program.child.stdin?.write('\n');
    await expect(program.result()).rejects.toThrow('LtsError: INVALID_ARGUMENT');
  });
});

it('a Python program that only submits loads no module of the worker', async () => {
  const code = `
import sys
from light_task_scheduler import JobContext, Period, StepOptions
import shop
shop.double.submit(7).status()
print(*(name.removeprefix('light_task_scheduler.') for name in sys.modules if name.startswith('light_task_scheduler.')))
shop.app.worker()
print('light_task_scheduler._worker' in sys.modules)`;
  const [names = '', hasWorker] = (await start('submits', ['-c', code]).result()).split('\n');
  const ofWorker = /^_(worker|task|runners|session|pool|slots|processes|forker|link|parts|awaiting|durable\.(?!items))/;
  expect(names.split(' ')).toContain('_client');
  expect(names.split(' ').filter((name) => ofWorker.test(name))).toEqual([]);
  expect(hasWorker).toBe('True');
});

it.each(['threads', 'processes'])('one Python worker command serves several apps in %s', async (kind) => {
  const module = `${head}
apps = [App(Client(os.environ['URL']), f'{app.group}-{name}') for name in 'ab']
first, second = apps
names = [each.job('name')(lambda each=each.group: each) for each in apps]
for each, job in zip(apps, names):
    job.using(cron='0 3 1 1 *').schedule()
    each.on_stop(lambda each=each: os.write(1, f'stops {each.group}\\n'.encode()))`;
  writeFileSync(join(suite.folder, 'several.py'), module);
  const worker = command(kind, `several:first several:second --${kind} 1 --owner ${kind} --revision 1`);
  const groups = [`${kind}-a`, `${kind}-b`];
  expect(await lines(kind, 'from several import names\nfor job in names: print(job.submit().result())')).toEqual(
    groups,
  );
  for (const node_group of groups)
    expect((await suite.client.schedules.list({ node_group })).schedules).toHaveLength(1);
  worker.child.kill('SIGTERM');
  expect((await worker.result()).match(/(?<=^stops ).*/gm)?.toSorted()).toEqual(groups);
});

it('a Python worker replaces each process after its number of jobs, with its hooks', async () => {
  const module = `${head}worker = app.worker(processes=1, max_jobs_per_process=2)
worker.on_stop(lambda: print('stops', os.getpid()))`;
  writeFileSync(join(suite.folder, 'recycled.py'), module);
  const worker = command('recycled', 'recycled:worker');
  const pids = await lines('recycled', 'for run in [pid.submit() for _ in range(6)]: print(run.result())');
  expect(pids.map((each) => pids.indexOf(each))).toEqual([0, 0, 2, 2, 4, 4]);
  await worker.says(`stops ${pids[0]}`);
});

describe('a typed job of Python in a transaction', () => {
  it('runs once after a commit and never after a rollback, and is checked before its insert', async () => {
    const file = join(suite.folder, 'shop.db');
    const db = new Sqlite(file, { timeout: 120_000 }).exec(await outboxSchema('sqlite'));
    onTestFinished(() => void db.close());
    const program = start('', ['-m', 'outbox', file, JSON.stringify(fieldCases)]);
    await Promise.race([program.says('committed'), program.result()]);
    const validCases = fieldVerdicts.filter((verdict) => verdict === 'ok').length;
    const errors = db.prepare('SELECT error FROM lts_submit').pluck();
    expect(errors.all()).toHaveLength(3 + validCases);

    startRelay(`sqlite:${file}`, suite.trackerAddress, suite.folder);
    const report = JSON.parse((await program.result()).trimEnd().split('\n').at(-1) ?? '');
    expect(report).toMatchObject({
      verdicts: fieldVerdicts,
      refusals: having('which is no str', 'at most 1 MiB', "delay is 'soon'", 'give the connection or session'),
      recorded: [{ to: 'nobody' }],
      before_relay: expect.stringContaining('has not ended within'),
      rolled_back: expect.stringContaining('unless its job never reaches the scheduler'),
      results: ['mailed 阿达', 'mailed 阿达'],
      mailed: ['阿达'],
    });
    await eventually(() => !errors.all().includes(null));
    expect(errors.all()).toEqual([]);
    const { job } = await suite.client.get({ instance_id: report.later });
    expect(job).toMatchObject({ node_group: 'ns:outbox', trigger_time: timeOfId(report.later) + 90 * 60_000 });
  });

  it("has the SQL of `lts outbox schema` for Django's migration", async () => {
    const code = 'import json; from light_task_scheduler.django.schema import SCHEMAS; print(json.dumps(SCHEMAS))';
    expect(JSON.parse(await start('', ['-c', code]).result())).toEqual({
      postgresql: await outboxSchema('postgres'),
      mysql: await outboxSchema('mysql'),
      sqlite: await outboxSchema('sqlite'),
    });
  });
});
