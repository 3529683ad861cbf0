// System parts: python.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { stateOf, Suite, type Work } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { sized } from '../../kit/sized.ts';
import { FaultyProxy } from '../../harness/libraries/conformance/faulty-proxy.ts';
import { exampleOf, type Program, python } from '../../harness/libraries/programs.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

/** Starts a worker with this code. Its default runner evaluates the payload. */
function start(group: string, options: string, code = '', url = suite.consoleUrl): Program {
  return python(
    '-c',
    `
import array, asyncio, ctypes, dataclasses, datetime, logging, os, signal, threading, time
from light_task_scheduler import *
worker = Worker(Client('${url}'), '${group}', ${options})
worker._runner()(lambda task: eval(task.payload.decode()))
def say(text): os.write(1, f'{text}\\n'.encode())
${code}
worker.run()`,
  );
}

let runs = 0;
async function run(group: string, payload: string, work: Work = {}): Promise<string> {
  const ended = await suite.run(`t${runs++}`, { node_group: group, payload, ...work });
  return `${stateOf(ended)}: ${ended.message}`;
}

it('converts results of known types, and stores other members as text or null', async () => {
  const code = `
import io, sqlite3
Row = dataclasses.make_dataclass('Row', ['rows'])
class Url:
    def __str__(self): return 'shop/7'
class Detached:
    def model_dump(self): raise KeyError()
    __str__ = model_dump
class Model(Url):
    def __await__(self): return asyncio.sleep(0, self).__await__()
friends = [{'password': 'secret'} for _ in range(30)]
for each in friends: each['friends'] = list(friends)
async def finished(): return await asyncio.wait([asyncio.create_task(asyncio.sleep(0))])`;
  start('values', 'threads=1', code);
  const known = `[Row(5), float('nan'), {datetime.date(2026, 1, 2): {1}}, array.array('i', [1, 2]), [[]] * 2]`;
  expect(await run('values', known)).toBe('SUCCEEDED: [{"rows":5},null,{"2026-01-02":[1]},[1,2],[[],[]]]');
  for (const [member, stored] of Object.entries({
    'Row(Url())': { rows: 'shop/7' },
    'Model()': 'shop/7',
    'Detached()': null,
    'float("inf")': null,
    'bytes([255])': String.raw`b'\xff'`,
    '{(1, 2): 3, Url(): 4}': { '(1, 2)': 3, 'shop/7': 4 },
    '{1: 0, "1": 2}': "{1: 0, '1': 2}",
    'friends[0]': null,
  })) {
    expect(await run('values', `[Row(5), ${member}]`)).toBe(`SUCCEEDED: ${JSON.stringify([{ rows: 5 }, stored])}`);
  }
  for (const result of [
    'io.BytesIO()',
    `sqlite3.connect('').execute('select 1')`,
    'finished()',
    'Model()',
    '[10 ** 5000]',
  ])
    expect(await run('values', result)).toMatch(/^SUCCEEDED/);
});

it('fails without a retry for a result whose work has not run', async () => {
  start(
    'lazy',
    'threads=1',
    'from concurrent.futures import Future\nfailed = Future()\nfailed.set_exception(KeyError())',
  );
  for (const member of ['asyncio.sleep(0)', '(say(n) for n in [1])', 'map(say, [1])', 'Future()', 'failed'])
    expect(await run('lazy', `[object(), ${member}]`, { max_retry_times: 9 })).toMatch(
      /^FAILED.*result\[1\] is of type \w+, whose code has not run/,
    );
});

it('awaits any awaitable on one loop, and leaves no work of a failed coroutine behind', async () => {
  const code = `
loops, events = set(), []
async def gathers():
    loops.add(asyncio.get_running_loop())
    return asyncio.gather(asyncio.sleep(0.01, len(loops)))
async def waits():
    try: await asyncio.sleep(3600)
    finally: events.append('cancelled')
def blocks(begun):
    begun.set(); time.sleep(0.5); events.append('thread')
async def fails(begun):
    begun.wait(); raise KeyError()
async def all_three(begun): await asyncio.gather(waits(), asyncio.to_thread(blocks, begun), fails(begun))`;
  start('awaits', 'threads=2', code);
  for (let round = 0; round < 2; round++) expect(await run('awaits', 'gathers()')).toBe('SUCCEEDED: [1]');
  expect(await run('awaits', 'all_three(threading.Event())')).toMatch(/^FAILED: KeyError/);
  expect(await run('awaits', 'sorted(events)')).toBe('SUCCEEDED: ["cancelled","thread"]');
  expect(await run('awaits', 'waits()', { execution_timeout: 300 })).toMatch(/^FAILED.*timed out$/);
});

describe.each(['processes', 'threads'])('with %s', (kind) => {
  it('slots last, hooks run and hide no failure, and logging reaches the run', async () => {
    const code = `
logging.basicConfig(level=logging.INFO)
logging.getLogger().addHandler(TaskLogHandler())
@worker.on_start
async def opens(): say('hook start')
worker.on_stop(lambda: say('hook stop'))
@worker.around
def swallows(task):
    try: yield
    except Exception: say('hook around')
async def talks(): logging.warning('from %s', 'logging')`;
    const worker = start(kind, `${kind}=1`, code);
    expect(await run(kind, 'threading.get_native_id()')).toBe(await run(kind, 'threading.get_native_id()'));
    expect(await run(kind, '1 / 0')).toMatch(/^FAILED: ZeroDivisionError/);
    expect(await run(kind, `len('${'x'.repeat(900_000)}')`)).toBe('SUCCEEDED: 900000');
    await run(kind, 'talks()', { task_id: 'talks' });
    expect(await suite.lts('job', 'logs', '--task-id', 'talks', '--group', kind)).toMatch(/WARN.*from logging/);
    expect(await suite.lts('node', 'list')).toMatch(new RegExp(`-${worker.child.pid}\\b.* \\d+\\.\\d+\\.\\d+\\s`));
    expect(await run(kind, 'worker.stop()')).toBe('SUCCEEDED: ');
    const output = await worker.result();
    expect(output.match(/hook \w+/g)).toEqual(['hook start', 'hook around', 'hook stop']);
    expect(output).toMatch(/runs \['default'\] in 1 [^]*has raised an exception[^]*ZeroDivisionError/);
  });

  it('a failed start hook ends the worker', async () => {
    await expect(start('broken', `${kind}=2`, 'worker.on_start(lambda: 1 / 0)').result()).rejects.toThrow(
      'ZeroDivision',
    );
  });
});

it('a process that holds the GIL delays no other job, and is killed at a cancel', async () => {
  const worker = start('gil', 'processes=2, stop_wait=0');
  const id = await suite.submit('holds', {
    node_group: 'gil',
    payload: `say('holds'), ctypes.PyDLL(None).sleep(3600)`,
  });
  await worker.says('holds');
  expect(await run('gil', 'signal.signal(signal.SIGALRM, print)')).toBe('SUCCEEDED: 0');
  await suite.client.cancel({ instance_id: id });
  expect(await suite.ended(id)).toMatchObject({ state: 'INSTANCE_STATE_CANCELLED', lost_times: 0 });
});

it('a thread that holds the GIL beyond its lease does its work once', async () => {
  const code = `
done = []
def work():
    ctypes.PyDLL(None).sleep(8)
    time.sleep(0.3)
    done.append(1)
    return len(done)`;
  start('frozen', 'threads=3, lease=5', code);
  expect(await run('frozen', 'work()')).toBe('SUCCEEDED: 1');
  expect(await run('frozen', 'len(done)')).toBe('SUCCEEDED: 1');
});

it('a result that a proxy will never pass fails the run, instead of repeating it', async () => {
  const proxy = new FaultyProxy();
  proxy.maxBodyBytes = 16_384;
  onTestFinished(() => proxy.close());
  start('strict', 'threads=1', '', `http://${await proxy.start(new URL(suite.consoleUrl).host, false)}`);
  expect(await run('strict', `'x' * 30000`)).toMatch(/^FAILED: a proxy refuses the result/);
});

it('processes share no connection that was opened before them', async () => {
  const code = `
import socket
server = socket.create_server(('127.0.0.1', 0))
early = socket.create_connection(server.getsockname())
server.accept()[0].sendall(b'row of another job')
pair = socket.socketpair()`;
  start('sockets', 'processes=1', code);
  expect(await run('sockets', `early.recv(99), pair[0].send(b'a')`)).toBe('SUCCEEDED: ["",1]');
});

it('an attempt lasts until its calls in any executor have ended', async () => {
  const code = `
from concurrent.futures import ThreadPoolExecutor
own, begun, events = ThreadPoolExecutor(), threading.Event(), []
def blocks():
    begun.set(); time.sleep(1); events.append('ended')
async def fails():
    asyncio.get_running_loop().run_in_executor(own, blocks); begun.wait(); raise KeyError()`;
  start('executor', 'threads=1', code);
  await run('executor', 'fails()');
  expect(await run('executor', 'events')).toBe('SUCCEEDED: ["ended"]');
});

it('a shard has the names of the contract', async () => {
  start('names', 'threads=1');
  expect(await run('names', 'task.shard.index == 0, task.shard.count == 1')).toBe('SUCCEEDED: [true,true]');
});

it('a sleep takes a timedelta, and a time that has just passed', async () => {
  start('naps', 'threads=1');
  for (const length of ['datetime.timedelta(milliseconds=1)', '-0.5'])
    expect(await run('naps', `Sleep(${length}) if task.attempt == 1 else 'woke'`)).toBe('SUCCEEDED: woke');
});

describe('a checkpoint', () => {
  it('finds the numbers that were its keys', async () => {
    const code = `
billed = []
def bills(task):
    done = task.checkpoint or {}
    for customer in range(task.attempt):
        if customer not in done:
            billed.append(customer); done[customer] = 'paid'; task.save(done)
    return Sleep(0) if task.attempt < 3 else [billed, done[0], done.get(1), done['1']]`;
    start('keys', 'threads=1', code);
    expect(await run('keys', 'bills(task)')).toBe('SUCCEEDED: [[0,1,2],"paid","paid","paid"]');
  });

  it('causes no retry if it is no JSON, warns of changed keys, and finds its tuples', async () => {
    const worker = start('misread', 'threads=1');
    const work = { node_group: 'misread', max_retry_times: 1, retry_policy: { delay: 1 } };
    const ended = await suite.run('set', { ...work, payload: 'task.save({1})' });
    expect([stateOf(ended), ended.attempt]).toEqual(['FAILED', 1]);
    await run('misread', 'task.save({1: 2})');
    await worker.says('keys as texts');
    const finds = "(task.save([(1, 'a')]) or Sleep(0)) if task.attempt == 1 else (1, 'a') in task.checkpoint";
    expect(await run('misread', finds)).toBe('SUCCEEDED: true');
  });

  it('follows each save, so that a second one keeps the first', async () => {
    const code = `
effects = []
def orders(task):
    for action in ('charge', 'mail'):
        if action not in (task.checkpoint or {}):
            effects.append(action); task.save({**(task.checkpoint or {}), action: True})
    return Sleep(0) if task.attempt == 1 else effects`;
    start('follows', 'threads=1', code);
    expect(await run('follows', 'orders(task)')).toBe('SUCCEEDED: ["charge","mail"]');
  });

  it('is saved after an outage that outlasts a call', async () => {
    const proxy = new FaultyProxy();
    onTestFinished(() => proxy.close());
    const code = `
import sys
sys.modules['light_task_scheduler._task'].CALL_TIMEOUT = 0
def saves(task):
    say('begun'); input(); threading.Timer(0.5, say, ['tried']).start(); task.save(1)`;
    const url = `http://${await proxy.start(new URL(suite.consoleUrl).host, false)}`;
    const worker = start('outage', 'threads=1, lease=600', code, url);
    const ended = run('outage', 'saves(task)');
    await worker.says('begun');
    proxy.fault = 503;
    worker.child.stdin?.write('\n');
    await worker.says('tried');
    proxy.fault = undefined;
    expect(await ended).toBe('SUCCEEDED: ');
  });
});

it('a runner gets no truncated result of a step or part unasked', async () => {
  start('cut', 'threads=2');
  for (const read of [
    'list(x.items())',
    'dict(x)',
    '{**x}',
    'x.copy()',
    'x.pop("a")',
    'x.popitem()',
    'x.setdefault("a", "")',
    '{} | x',
  ])
    expect(
      await run('cut', `(lambda x: ${read})(task.inputs)`, { inputs: { a: '1 (of 70000 bytes)… [truncated]' } }),
    ).toMatch(/^FAILED.*step a/);
  const resultsOf = (payload: string): string =>
    `task.run_parts('all', [dict(name='a', payload='${payload}')]).results`;
  expect(await run('cut', `len(${resultsOf('"x" * 70_000')}()[0].result)`)).toBe('SUCCEEDED: 70000');
  const results = resultsOf('"x (of 70000 bytes)… [truncated]"');
  expect(await run('cut', `${results}()`)).toMatch(/^FAILED.*part a .*truncated/);
  expect(await run('cut', `${results}(allow_truncated=True)[0].truncated`)).toBe('SUCCEEDED: true');
});

describe('parts', () => {
  it('a retry of the failed ones is refused, since their run would begin without its checkpoint', async () => {
    start('keeps', 'threads=2');
    const payload = `task.save('charged'), task.add_parts([dict(name='a', payload='1 / 0')])`;
    const ended = await suite.run('keeps', { node_group: 'keeps', payload });
    await expect(suite.startRetry(ended)).rejects.toThrow(/without its checkpoint.*--force/);
  });

  it('a retry fails until a half-done part that it leaves out is finished, and warns of other content', async () => {
    const code = `
def bill(task):
    is_first = not task.job.get('repeats')
    task.add_parts([dict(name='a', payload=str(is_first))] + is_first * [dict(name='b', payload='pay(task)')])
def pay(task):
    return task.checkpoint or (task.save('charged'), 1 / 0)`;
    start('owes', 'threads=2', code);
    const again = async (instance_id: string, force = false): ReturnType<Suite['ended']> => {
      const { jobs } = await suite.client.retry({ instance_id, node_group: 'owes', only_failed: true, force });
      return suite.ended(jobs[0]?.new_instance_id ?? '');
    };
    const { instance_id: parent } = await suite.run('owes', { node_group: 'owes', payload: 'bill(task)' });
    const part = (await suite.client.list({ parent, states: ['FAILED'] })).instances[0]?.instance_id ?? 'none';
    const second = await again(parent);
    expect([stateOf(second), second.message]).toEqual(['FAILED', expect.stringContaining(part)]);
    expect(JSON.stringify(await suite.client.logs({ instance_id: second.instance_id }))).toContain('other content');
    await expect(again(second.instance_id)).rejects.toThrow(/has completed.*--force/);
    const third = await again(second.instance_id, true);
    expect([stateOf(third), (await again(part)).message]).toEqual(['FAILED', 'charged']);
    expect(stateOf(await again(third.instance_id, true))).toBe('SUCCEEDED');
  });

  it('a run with the replay mark of 0.25.0 fails before its runner begins, and keeps its checkpoint', async () => {
    const code = `
def marks(task):
    task._writer.text = '7\\nlts.replay 2'; task._writer.store(); say(f'began {task.attempt}')
    raise Sleep(0.001)`;
    const worker = start('marked', 'threads=1', code);
    const ended = await suite.run('t', { node_group: 'marked', payload: 'marks(task)', max_retry_times: 3 });
    expect([stateOf(ended), ended.attempt]).toEqual(['FAILED', 2]);
    expect(ended.message).toMatch(/wait_for_parts.*worker of 0\.25\.0.*What you must do/);
    expect(worker.output).not.toContain('began 2');
    expect(await suite.lts('job', 'get', ended.instance_id, '-o', 'json')).toContain('"checkpoint": "7"');
  });

  it('a backlog needs a bounded number of threads also if parts have the type of their run', async () => {
    const payload = `task.add_parts([dict(name='a', payload='1')]) and threading.active_count()`;
    const ids = await Promise.all(
      Array.from({ length: 60 }, (_, n) => suite.submit(`r${n}`, { node_group: 'alike', payload })),
    );
    start('alike', 'threads=2');
    for (const id of ids) expect(Number((await suite.ended(id)).message)).toBeLessThan(48);
  });

  it('the example of the guide counts words', async () => {
    python('-c', exampleOf('words.py', suite.consoleUrl));
    const count = sized(3, 300);
    const texts = Object.fromEntries(Array.from({ length: count }, (_, n) => [`text-${n}`, 'two words']));
    expect(await run('library', JSON.stringify({ texts }), { type: 'words' })).toBe(`SUCCEEDED: ${2 * count}`);
  });

  it('a backlog of runs with parts needs a bounded number of threads', async () => {
    const payload = `task.add_parts([dict(name='a', type='part')]) and threading.active_count()`;
    const ids = await Promise.all(
      Array.from({ length: 40 }, (_, n) => suite.submit(`r${n}`, { node_group: 'wide', payload })),
    );
    start('wide', 'threads=2', `worker._runner('part')(lambda task: None)`);
    for (const id of ids) expect(Number((await suite.ended(id)).message)).toBeLessThan(32);
    expect(await run('wide', `task.add_parts([dict(type='part')])`)).toMatch(/^FAILED: a part has no name/);
  });

  it.each([
    ['None', 300_000, 'SUCCEEDED', JSON.stringify([null, 1, '"'.repeat(300_000)])],
    ['None', 3_000_000, 'FAILED', expect.stringMatching(/result has 6000\d+ bytes/)],
    ['1 / 0', 1, 'FAILED', '1 part did not succeed'],
  ])(
    'after a deployment, a runner that had returned is not called again (part: %s, size: %i)',
    async (part, size, state, message) => {
      const group = `kept-${size}`;
      const first = start(group, 'processes=1, grace=0, stop_wait=60');
      const payload = `say('called'), task.add_parts([dict(name='a', type='part')]), '"' * ${size}`;
      const parent = await suite.submit('t', { node_group: group, payload });
      await eventually(async () => (await suite.client.list({ parent })).instances.length === 1);
      // The only slot is free once the run waits.
      await run(group, 'worker.stop()');
      await first.result();
      await suite.client.signal({ instance_id: parent, node_group: group }, 'late');
      const second = start(group, 'processes=1', `worker._runner('part')(lambda task: ${part})`);
      expect(await suite.ended(parent)).toMatchObject({ state: `INSTANCE_STATE_${state}`, message, attempt: 2 });
      expect(second.output).not.toContain('called');
    },
  );

  it('an at-most-once run whose runner had returned survives deployments and a kill', async () => {
    const group = 'once';
    const options = 'processes=1, grace=0, stop_wait=60, lease=5';
    const workers = [start(group, options)];
    const payload = `say('called') or task.add_parts([dict(name='a', type='part')]) and 'billed'`;
    const parent = await suite.submit('t', { node_group: group, payload, on_worker_loss: 'FAIL' });
    await eventually(async () => (await suite.client.list({ parent })).instances.length === 1);
    for (const end of ['worker.stop()', 'worker.stop()', 'kill']) {
      // The only slot is free once the run waits.
      await run(group, end === 'kill' ? 'None' : end);
      const last = workers.at(-1) as Program;
      if (end === 'kill') process.kill(-Number(last.child.pid), 'SIGKILL');
      else await last.result();
      workers.push(start(group, options, end === 'kill' ? `worker._runner('part')(lambda task: say('part'))` : ''));
    }
    expect(await suite.ended(parent)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: 'billed' });
    const said = workers.flatMap(({ output }) => output.match(/^(called|part)$/gm) ?? []);
    expect(said).toEqual(['called', 'part']);
  });

  it.each([
    ['0.001', false],
    ['None', true],
  ])('a sleep of %s begins after the parts, also across a deployment', async (seconds, isSignalled) => {
    const group = `nap${isSignalled}`;
    const code = `
def nap(task):
    if task.checkpoint: return say('woke')
    task.add_parts([dict(name='a', type='part')]); task.save('added'); say('saved')
    raise Sleep(${seconds})`;
    const first = start(group, 'processes=1, grace=0, stop_wait=60', code);
    const parent = await suite.submit('t', { node_group: group, payload: 'nap(task)' });
    await eventually(() => first.output.includes('saved'));
    await run(group, 'worker.stop()');
    await first.result();
    if (isSignalled) await suite.client.signal({ instance_id: parent, node_group: group }, 'go');
    const second = start(
      group,
      'processes=1',
      `${code}\nworker._runner('part')(lambda task: (time.sleep(0.3), say('part')))`,
    );
    expect(stateOf(await suite.ended(parent))).toBe('SUCCEEDED');
    const effects = (): string[] => `${first.output}${second.output}`.match(/^(saved|part|woke)$/gm) ?? [];
    await eventually(() => effects().length >= 3);
    expect(effects()).toEqual(['saved', 'part', 'woke']);
  });
});
