// System parts: python.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { rpcs } from '../../../shared/access/rpc-table.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { FaultyProxy } from '../../harness/libraries/conformance/faulty-proxy.ts';
import { lonelyGateway } from '../../harness/libraries/lonely-gateway.ts';
import { type Program, python } from '../../harness/libraries/programs.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());
const retry = { max_retry_times: 1, retry_policy: { delay: 1 } };

function program(code: string, url = suite.consoleUrl): Program {
  const head = `
import asyncio, contextlib, logging, os, time
from light_task_scheduler import *
logging.basicConfig(level=logging.INFO)
client = Client('${url}', timeout=300)
def say(text): os.write(1, f'<{text}>\\n'.encode())`;
  return python('-c', `${head}\n${code}`);
}

/** Starts a worker whose runner is the function `run` of this code. */
function start(group: string, options: string, code: string): Program {
  return program(`worker = Worker(client, '${group}', ${options})\n${code}\nworker._runner()(run)\nworker.run()`);
}

async function droppingProxy(): Promise<[FaultyProxy, string]> {
  const proxy = new FaultyProxy();
  proxy.fault = 'drop';
  onTestFinished(() => proxy.close());
  return [proxy, `http://${await proxy.start(new URL(suite.consoleUrl).host, false)}`];
}

it.each([
  ['trigger', `'ScheduleService/TriggerSchedule', job`],
  ['one', `'JobService/SubmitJob', dict(job=job)`],
  ['many', `'JobService/SubmitJobs', dict(jobs=[job])`],
])('a call whose replies are lost starts one run: %s', async (group, call) => {
  const work = { node_group: group };
  if (group === 'trigger') await suite.submit('t', { ...work, cron_expression: '0 3 29 2 *' });
  const worker = start(group, 'threads=1', `def run(task): say(task.job['task_id'])`);
  const [proxy, url] = await droppingProxy();
  const caller = program(`job = dict(node_group='${group}', task_id='t')\nclient.call(${call})`, url);
  await worker.says('<t>');
  await eventually(() => proxy.hits > 1);
  proxy.fault = undefined;
  await caller.result();
  expect((await suite.client.list(work)).instances).toHaveLength(1);
});

it('a message whose reply is lost is stored once', async () => {
  const id = await suite.submit('t', { node_group: 'inbox' });
  const [proxy, url] = await droppingProxy();
  const caller = program(`say(client.call('JobService/SendMessage', dict(instance_id='${id}', name='paid')))`, url);
  await eventually(() => proxy.hits > 1);
  proxy.fault = undefined;
  expect(await caller.result()).toContain("'duplicate': True");
});

it.each(['python/light_task_scheduler/_jobs.py', 'java/core/src/main/java/lts/RequestIds.java'])(
  '%s knows each method that needs an id',
  (file) => {
    const source = readFileSync(join(packageRoot, 'clients', file), 'utf8');
    expect(rpcs.filter(({ name, idField }) => idField && !source.includes(name.split('/')[1] ?? name))).toEqual([]);
  },
);

it('a failed submit names the id with which to send it again', async () => {
  const [, url] = await droppingProxy();
  const output = await program(`
try: Client('${url}', timeout=1)._submit(node_group='resend')
except LtsError as error: say(error.instance_id); client._submit(node_group='resend', instance_id=error.instance_id)`).result();
  const { instances } = await suite.client.list({ node_group: 'resend' });
  expect(instances.map((run) => `<${run.instance_id}>`)).toEqual(output.match(/^<.*>$/gm));
});

it('a job can be cancelled while it is in the FailStore', async () => {
  const { json } = await lonelyGateway(join(suite.folder, 'lonely'));
  const code = `from light_task_scheduler import App
print(App(client, 'kept').run(client._submit(node_group='kept')['instance_id']).cancel())`;
  expect(await program(`client = Client('http://${json}')\n${code}`).result()).toMatch(/^(CANCELLED|STORED_LOCALLY)$/m);
});

it.each([
  ['plain', 'def run(task): charge()', 'FAILED'],
  ['await', 'async def run(task): charge()', 'FAILED'],
  ['threaded', 'async def run(task): await asyncio.to_thread(charge)', 'FAILED'],
  [
    'quick',
    `from concurrent.futures import Executor, Future
class AtOnce(Executor):
    def submit(self, call): done = Future(); done.set_result(call()); return done
async def run(task):
    asyncio.get_running_loop().set_default_executor(AtOnce())
    await asyncio.to_thread(charge)`,
    'FAILED',
  ],
  ['passed', 'async def pay(): return charge()\nasync def run(task): await asyncio.gather(pay(), pay())', 'FAILED'],
  ['callback', 'def run(task):\n    with contextlib.ExitStack() as commit: commit.callback(charge)', 'FAILED'],
  [
    'fetched',
    'async def run(task): await asyncio.gather(await asyncio.to_thread(charge), return_exceptions=True)',
    'SUCCEEDED',
  ],
  [
    'withdrawn',
    `async def run(task):
    held = [asyncio.create_task(asyncio.wait_for(charge(), 600))]
    held[0].cancel(); await asyncio.wait(held); await asyncio.sleep(0)
    with contextlib.ExitStack() as library: library.callback(held.clear)`,
    'SUCCEEDED',
  ],
  ['handled', 'async def run(task): await asyncio.gather(charge(), return_exceptions=True)', 'SUCCEEDED'],
  ['cancelled', 'async def run(task): asyncio.create_task(charge()).cancel()', 'SUCCEEDED'],
  ['dismissed', 'async def run(task): asyncio.gather(charge()).cancel(); await asyncio.sleep(0.1)', 'SUCCEEDED'],
  ['library', 'async def run(task): asyncio.create_task(asyncio.sleep(3600))', 'SUCCEEDED'],
])('work that was not awaited is no success: %s', async (group, code, state) => {
  start(group, 'threads=1', `async def charge(): await asyncio.sleep(0.01); raise KeyError()\n${code}`);
  const ended = await suite.run('t', { node_group: group, ...retry });
  expect([stateOf(ended), ended.attempt]).toEqual([state, 1]);
  if (state === 'FAILED') expect(ended.message).toContain('without awaiting charge');
  if (group !== 'library') expect(await suite.client.logs({ instance_id: ended.instance_id })).toEqual([]);
});

it.each([
  ['last', 'asyncio.create_task(charge())'],
  ['gather', 'asyncio.gather(charge(), charge())'],
  ['task', 'await asyncio.wait([asyncio.create_task(charge())])'],
  ['mirrors', 'await next(asyncio.as_completed([asyncio.sleep(0), charge(0.5)]))'],
  ['running', 'asyncio.create_task(charge()); await asyncio.sleep(0)'],
  ['thread', 'asyncio.create_task(asyncio.to_thread(decline))'],
  ['limited', 'asyncio.create_task(asyncio.wait_for(charge(), 600))'],
  ['executor', 'asyncio.get_running_loop().run_in_executor(None, decline)'],
  ['gathered', 'asyncio.gather(charge(), charge()); await asyncio.sleep(0)'],
])('left-over work is awaited, and its error only warns: %s', async (group, body) => {
  const code = `
def decline(): time.sleep(0.1); raise KeyError('declined')
async def charge(after=0): await asyncio.sleep(after); await asyncio.to_thread(decline)
async def run(task): ${body}`;
  start(group, 'threads=1', code);
  const ended = await suite.run('t', { node_group: group, ...retry });
  expect([stateOf(ended), ended.attempt]).toEqual(['SUCCEEDED', 1]);
  expect(await suite.client.logs({ instance_id: ended.instance_id })).toMatchObject([
    { level: 'LOG_LEVEL_WARN', text: expect.stringContaining("KeyError('declined')") },
  ]);
});

it('warns of a task that had failed unnoticed before it was cancelled', async () => {
  const code = `
async def charge(card): raise KeyError(card)
async def run(task):
    seen, unseen = tasks = [asyncio.create_task(charge(card)) for card in ('seen', 'unseen')]
    await asyncio.wait(tasks)
    seen.exception()
    for each in tasks: each.cancel()
    worker.stop()`;
  const worker = start('hidden', 'threads=1, grace=600', code);
  expect(stateOf(await suite.run('t', { node_group: 'hidden' }))).toBe('SUCCEEDED');
  expect((await worker.result()).match(/charge had failed.*/g)).toEqual([expect.stringContaining("'unseen'")]);
  const lines = await suite.client.logs({ node_group: 'hidden', task_id: 't' });
  expect(lines).toMatchObject([{ level: 'LOG_LEVEL_WARN', text: expect.stringContaining("KeyError('unseen')") }]);
});

it('a run ends after the tasks that it has left, and warns of an endless one', async () => {
  const code = `
async def charge(): await asyncio.to_thread(time.sleep, 0.2); worker.stop(); say('charged')
async def beat(): await asyncio.Event().wait()
async def run(task): task.beat = asyncio.create_task(beat()); asyncio.create_task(charge()); await asyncio.sleep(0)`;
  const worker = start('left', 'processes=1, grace=600', code);
  expect(stateOf(await suite.run('t', { node_group: 'left' }))).toBe('SUCCEEDED');
  expect(await worker.result()).toMatch(/<charged>[^]*beat is still running/);
});

it('a run ends although a task that it has left always has a blocking call', async () => {
  const code = `
async def poll(task):
    while True: await asyncio.to_thread(time.sleep, 0.3)
async def run(task): task.polls = [asyncio.create_task(poll(task))]; await asyncio.sleep(0.15); task.polls += [asyncio.create_task(poll(task))]; await asyncio.sleep(0)`;
  start('polling', 'threads=1', code);
  expect(stateOf(await suite.run('t', { node_group: 'polling' }))).toBe('SUCCEEDED');
});

it.each([
  ['together', 'await asyncio.gather(bill(task, 0), bill(task, 1))', 'SUCCEEDED'],
  ['timed', 'await asyncio.wait_for(asyncio.gather(bill(task, 0), bill(task, 1)), 600)', 'SUCCEEDED'],
  ['partly', 'await asyncio.gather(bill(task, 0, 2), bill(task, 1), return_exceptions=True)', 'READY'],
])('a shutdown keeps the blocking calls of all tasks, and begins no other: %s', async (group, body, state) => {
  const code = `
import threading
begun = threading.Barrier(2, worker.stop)
def charge(task, customer):
    if customer < 2: begun.wait(); task._link._stop.wait(); time.sleep(0.1 + customer / 10)
    say(customer)
async def bill(task, *customers):
    for customer in customers: await asyncio.to_thread(charge, task, customer)
async def run(task): ${body}`;
  await suite.submit('t', { node_group: group });
  const output = await start(group, 'threads=1, grace=0', code).result();
  expect(output.match(/<\d>/g)?.toSorted()).toEqual(['<0>', '<1>']);
  expect(stateOf(await suite.client.get({ node_group: group, task_id: 't' }))).toBe(state);
});

it('refuses to send a token to another host without TLS, unless it is told to', async () => {
  const code = `
for host in ('http://localhost', 'http://127.0.0.2', 'http://[::1]', 'https://tls.invalid', 'http://plain.invalid'):
    try: Client(host, token='secret')
    except ValueError as error: print(error)
Client('http://open.invalid')
Client('http://trusted.invalid', token='secret', insecure=True)`;
  expect((await program(code).result()).trim()).toMatch(/^the token would go to plain\.invalid .*insecure=True[^\n]*$/);
});

it('DoNotRetry holds within a TaskGroup', async () => {
  const code = `
async def charge(): raise DoNotRetry('charged')
async def run(task):
    if not hasattr(asyncio, 'TaskGroup'): await charge()
    async with asyncio.TaskGroup() as group: group.create_task(charge())`;
  start('group', 'threads=1', code);
  expect(await suite.run('t', { node_group: 'group', ...retry })).toMatchObject({ attempt: 1, message: 'charged' });
});

it('a shutdown lets a coroutine finish and save its blocking call, but begin no other', async () => {
  const code = `
def charge(task, customer):
    worker.stop(); task._link._stop.wait(); time.sleep(0.1); say(customer)
async def run(task):
    for customer in range(task.checkpoint or 0, 2):
        await asyncio.to_thread(charge, task, customer)
        await asyncio.to_thread(task.save, customer + 1)`;
  const id = await suite.submit('t', { node_group: 'deploys' });
  for (const charged of ['<0>', '<1>'])
    expect((await start('deploys', 'threads=1, grace=0', code).result()).match(/<\d>/g)).toEqual([charged]);
  expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
});

it('a SIGTERM that a wrapper repeats leaves running jobs their grace', async () => {
  const worker = start('twice', 'threads=1, grace=600', `def run(task): say('begun'); input()`);
  const id = await suite.submit('t', { node_group: 'twice' });
  for (const line of ['<begun>', ' stops; ']) {
    await worker.says(line);
    worker.child.kill('SIGTERM');
  }
  worker.child.stdin?.write('\n');
  await worker.result();
  expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
});

it.each([
  ['retired', 'grace=600', ''],
  ['stopped', 'grace=0, stop_wait=60', 'task.sleep(600)'],
])('a process that is %s writes out its open files', async (group, options, rest) => {
  const file = join(suite.folder, group);
  const code = `
ledger = open('${file}', 'a'); ledger.write('head ')
def run(task): ledger.write('invoice'); worker.stop(); ${rest}`;
  await suite.submit('t', { node_group: group });
  await start(group, `processes=2, ${options}`, code).result();
  expect(readFileSync(file, 'utf8')).toBe('head invoice');
});

it('a request id and a provisional id both name the first run', async () => {
  const first = await suite.client.submit({ node_group: 'resent', task_id: 't', request_id: 'order 1' });
  const lonely = await lonelyGateway(join(suite.folder, 'resent'));
  const resend = program(`from light_task_scheduler import App, JobFailed
client = Client(['http://${lonely.json}', '${suite.consoleUrl}'], timeout=120)
name = dict(node_group='resent', request_id='order 1')
provisional = client._submit(**name)
input(provisional['outcome'])
print(client._submit(**name)['instance_id'])
found = App(client, 'resent').job('default')(lambda: None).find(request_id='order 1')
print(found.instance_id)
assert App(client, 'resent').run(provisional['instance_id']).cancel() == 'CANCELLED'
try: App(client, 'resent').run(provisional['instance_id']).result()
except JobFailed as error: print(error.instance_id)`);
  await resend.says('STORED_LOCALLY');
  await lonely.kill();
  resend.child.stdin?.write('\n');
  expect(await resend.result()).toContain(`${first.instance_id}\n`.repeat(3));
});
