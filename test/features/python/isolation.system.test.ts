// System parts: python.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';
import { type Program, python } from '../../harness/libraries/programs.ts';

const suite = new Suite();
const packages = (): string => join(suite.folder, 'site-packages');

/** Shares one call between all callers, like an async cache. */
const cache = `
import asyncio
calls = {}
async def once(load):
    if load not in calls: calls[load] = asyncio.create_task(load())
    return await asyncio.shield(calls[load])
async def detached(work): return await asyncio.create_task(work)
async def trace():
    loop = asyncio.get_running_loop()
    former = loop.get_task_factory()
    loop.set_task_factory(lambda *given, **options: former(*given, **options))`;

const shop = `
import asyncio
events = []
async def charge():
    try: await asyncio.sleep(3600)
    finally: events.append('cancelled')
async def decline(): await asyncio.sleep(0.01); raise KeyError()
async def order(task): await asyncio.gather(charge(), decline())`;

beforeAll(async () => {
  await suite.start('sqlite', { hasConsole: true });
  mkdirSync(packages());
  for (const [name, code] of Object.entries({ cache, shop })) writeFileSync(join(packages(), `${name}.py`), code);
});
afterAll(() => suite.stop());

/** Starts a worker with this code. Its default runner evaluates the payload. */
function start(group: string, options: string, code: string): Program {
  return python(
    '-c',
    `
import asyncio, contextvars, sys, threading
sys.path.append('${packages()}')
import cache
from light_task_scheduler import *
worker = Worker(Client('${suite.consoleUrl}'), '${group}', ${options})
worker._runner()(lambda task: eval(task.payload.decode()))
${code}
worker.run()`,
  );
}

let runs = 0;
async function run(group: string, payload: string, type = 'default'): Promise<string> {
  const ended = await suite.run(`t${runs++}`, { node_group: group, payload, type });
  return `${stateOf(ended)}: ${ended.message}`;
}

it("a failed run leaves a package's task, and the tasks within that, to other runs", async () => {
  const code = `
@worker.on_start
async def opens():
    global begun, answered
    begun, answered = asyncio.Event(), asyncio.Event()
async def fetch(): begun.set(); await answered.wait(); return 7
async def rates(): return await asyncio.gather(fetch())
async def decline(): await begun.wait(); raise KeyError()
async def fails(): await asyncio.gather(cache.once(rates), decline())
async def reads(): answered.set(); return await cache.once(rates)`;
  start('cached', 'threads=2', code);
  expect(await run('cached', 'fails()')).toMatch(/^FAILED: KeyError/);
  expect(await run('cached', 'reads()')).toBe('SUCCEEDED: [7]');
});

it.each([
  ['installed', 'from shop import *'],
  ['traced', `${shop}\nworker.on_start(cache.trace)`],
  ['wrapped', `${shop}\norder = lambda task, inner=order: cache.detached(inner(task))`],
  ['limited', `${shop}\norder = lambda task, inner=order: asyncio.wait_for(inner(task), 600)`],
])('a failed run cancels its own tasks if its runner is %s', async (group, code) => {
  start(group, 'threads=1', `${code}\nworker._runner('order')(order)`);
  expect(await run(group, '', 'order')).toMatch(/^FAILED: KeyError/);
  expect(await run(group, 'events')).toBe('SUCCEEDED: ["cancelled"]');
});

it.each([
  ['threads', 'nobody'],
  ['processes', 'service'],
])('no run sees the context of another with %s', async (kind, first) => {
  const code = `
from concurrent.futures import ThreadPoolExecutor
user, tenant = contextvars.ContextVar('user', default='nobody'), contextvars.ContextVar('tenant')
executor = ThreadPoolExecutor(1, initializer=lambda: user.set('${first}'))
worker.on_start(lambda: user.set('${first}'))
@worker.around
def binds(task): tenant.set('acme'); yield
def login(): former = user.get(); user.set('anna'); return former
async def awaited(call): return call()
async def pooled(): return await asyncio.get_running_loop().run_in_executor(executor, login)`;
  start(kind, `${kind}=1`, code);
  for (const call of ['login()', 'awaited(login)', 'pooled()'])
    for (let round = 0; round < 2; round++) expect(await run(kind, call)).toBe(`SUCCEEDED: ${first}`);
  expect(await run(kind, 'awaited(tenant.get)')).toBe('SUCCEEDED: acme');
});

it('slots share one event loop', async () => {
  const code = `
both = threading.Barrier(2)
async def meets(): await asyncio.to_thread(both.wait); return id(asyncio.get_running_loop())`;
  start('shared', 'threads=2', code);
  const [first, second] = await Promise.all([run('shared', 'meets()'), run('shared', 'meets()')]);
  expect([first, second]).toEqual([expect.stringMatching(/^SUCCEEDED/), first]);
});

it('with loop_per_slot, async runners block side by side, and each loop lasts as long as its slot', async () => {
  const code = `
import time
both, loops = threading.Barrier(2), set()
async def blocks(): loops.add(asyncio.get_running_loop()); both.wait(); return len(loops)
@worker.on_stop
def closed():
    while not all(loop.is_closed() for loop in loops): time.sleep(0.01)
    print('closed', len(loops))`;
  const worker = start('own', 'threads=2, loop_per_slot=True', code);
  for (let round = 0; round < 2; round++)
    expect(await Promise.all([1, 2].map(() => run('own', 'blocks()')))).toEqual(['SUCCEEDED: 2', 'SUCCEEDED: 2']);
  const endless = { node_group: 'own', payload: 'asyncio.sleep(3600)', execution_timeout: 100 };
  expect((await suite.run('endless', endless)).message).toMatch(/stopped: timed out$/);
  await run('own', 'worker.stop()');
  expect(await worker.result()).toBe('closed 2\n');
});
