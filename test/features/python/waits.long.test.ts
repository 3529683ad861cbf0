// System parts: python.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { lts } from '../../kit/lts.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { type Program, python } from '../../harness/libraries/programs.ts';

/** `calls` has the method, the number of runs and the start of each call that a wait has made. */
const head = (server: Server, group: string): string => `
import asyncio, os, threading, time, uuid
from light_task_scheduler import *
calls = []
class Counting(Client):
    def call(self, method, request, **options):
        if threading.current_thread().name == 'lts-waits':
            calls.append((method.split('/')[1], len(request.get('runs', 'a')), time.monotonic()))
        return super().call(method, request, **options)
url = 'http://${server.addresses.json}'
client = Counting(url, timeout=120)
app = App(client, '${group}')
@app.job('same')
def same(number: int) -> int: return number
def work(): threading.Thread(target=app.worker().run, daemon=True).start()
def threads(): return sum(each.name == 'lts-waits' for each in threading.enumerate())
def until(condition):
    while not condition(): time.sleep(0.01)
def fails(call):
    try: call()
    except Exception as error: return getattr(error, 'reason', type(error).__name__)
def wait_in_background(run): threading.Thread(target=run.result, daemon=True).start(); until(lambda: calls)
`;

describe('the waits of Python', () => {
  const server = new Server();
  beforeAll(() => server.start());
  afterAll(() => server.close());
  const start = (group: string, code: string): Program => python('-c', head(server, group) + code);
  // This submit also takes a payload that does not fit.
  const submit = `
def submit(number, **fields):
    reply = client._submit(node_group=app.group, type='same', payload_json=dict(number=number), **fields)
    return Run(client, reply, same._signature)`;

  it('share one thread and one connection, with timeouts and cancels among them', async () => {
    const code = `${submit}
runs = [submit(number) for number in range(2100)]
async def main():
    before = threading.active_count(), len(os.listdir('/dev/fd'))
    waits = [asyncio.create_task(run.aresult()) for run in runs]
    cancelled = [asyncio.create_task(run.aresult()) for run in runs[:50]]
    ends = await asyncio.gather(*(run.aresult(1) for run in runs[:50]), return_exceptions=True)
    print({type(each).__name__ for each in ends}, threading.active_count() - before[0], len(os.listdir('/dev/fd')) - before[1] <= 1)
    for each in cancelled: each.cancel()
    work()
    print(await asyncio.gather(*waits) == list(range(len(runs))))
asyncio.run(main())
until(lambda: not threads())
full = [at for method, count, at in calls if method == 'PollRuns' and count > 100]
print(max(count for _, count, _ in calls) <= 1000, not full or len(full) <= 3 + 10 * (full[-1] - full[0]))`;
    expect(await start('many', code).result()).toBe("{'TimeoutError'} 1 True\nTrue\nTrue True\n");
  });

  it('answer each caller by its own run, beside a long wait, and in a forked process', async () => {
    const code = `${submit}
import logging, warnings; logging.disable(); warnings.simplefilter('ignore', DeprecationWarning)
wait_in_background(submit(0, trigger_time=4_000_000_000_000))
work()
ended = submit(7)
print(ended.result(), ended.result(0), fails(submit('x').result), *(fails(lambda: app.run(each).result()) for each in (str(uuid.uuid7()), 'x', None)))
print(fails(lambda: App(Client(url, namespace='other'), 'own').run(submit(0, trigger_time=4_000_000_000_000).instance_id).result()))
if not os.fork():
    print(submit(8).result()); os._exit(0)
os.wait()
print(submit(9).result())`;
    expect(await start('own', code).result()).toBe(
      '7 7 JobFailed INSTANCE_NOT_FOUND INVALID_ARGUMENT TypeError\nINSTANCE_NOT_FOUND\n8\n9\n',
    );
  });

  it('make one long poll, which a new wait interrupts and the last cancel ends', async () => {
    const code = `
ended = same.submit(7)
ended.cancel()
async def main():
    idle = asyncio.create_task(same.submit(0).aresult())
    await asyncio.sleep(2)
    print(len(calls))
    for _ in range(60):
        await asyncio.sleep(0.2)
        print(fails(lambda: ended.result('1h')))
    idle.cancel()
asyncio.run(main())
until(lambda: not threads())`;
    // Without the interruption, these waits would take ten minutes.
    expect(await start('idle', code).result()).toBe(`1\n${'JobFailed\n'.repeat(60)}`);
  });

  it('outlast a restart of the scheduler', async () => {
    const code = `${submit}
async def main():
    waits = asyncio.gather(*(submit(number).aresult() for number in range(100)))
    await asyncio.to_thread(input, 'waiting ')
    work()
    print(await waits == list(range(100)))
asyncio.run(main())`;
    const program = start('restart', code);
    await program.says('waiting');
    await server.kill();
    await server.launch();
    program.child.stdin?.write('\n');
    expect(await program.result()).toBe('waiting True\n');
  });
});

it('the waits of Python interrupt a poll over TLS, in a namespace of which the token may read only a part', async () => {
  const server = new Server('tls');
  await server.start();
  onTestFinished(() => server.close());
  const access = join(server.folder, 'sender');
  const authority = join(server.access ?? '', 'authority');
  await lts([
    'token',
    'create',
    '--authority',
    authority,
    '--name',
    'a',
    '--role',
    'submit:test:mails',
    '--out',
    access,
  ]);
  const code = `
import threading, time
from light_task_scheduler import *
client = Client('https://${server.addresses.json}', access='${access}', namespace='test')
idle, ended = (App(client, 'mails').run(client._submit(node_group='mails')['instance_id']) for _ in range(2))
ended.cancel()
threading.Thread(target=idle.result, daemon=True).start()
for _ in range(3):
    time.sleep(0.3)
    try: ended.result()
    except JobFailed as error: print(error.state)`;
  expect(await python('-c', code).result()).toBe('CANCELLED\n'.repeat(3));
});
