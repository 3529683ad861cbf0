// System parts: python.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Suite } from '../../harness/one-process/suite.ts';
import { type Program, python } from '../../harness/libraries/programs.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

const start = (group: string, code: string): Program =>
  python(
    '-c',
    `
import socket, threading, time
from light_task_scheduler import *
client = Client('${suite.consoleUrl}')
worker = Worker(client, '${group}', processes=2)
${code}`,
  );

it('a Python runner cleans up at its time limit, and is killed if it still goes on', async () => {
  const worker = start(
    'soft',
    `
@worker._runner('locks')
def locks(task):
    try: time.sleep(600)
    finally: print('unlocked')
@worker._runner('deaf')
def deaf(task):
    try: time.sleep(600)
    finally: time.sleep(600)
worker.run()`,
  );
  const runs = ['locks', 'deaf'].map((type) => suite.run(type, { node_group: 'soft', type, execution_timeout: 1_000 }));
  for (const run of await Promise.all(runs)) expect(run.message).toContain('timed out');
  worker.child.kill('SIGTERM');
  expect(await worker.result()).toMatch(/unlocked[^]*SIGKILL/);
});

it('a Python worker forks beside a thread, although the application treats warnings as errors', async () => {
  const code = `
import warnings
warnings.simplefilter('error', DeprecationWarning)
threading.Thread(target=time.sleep, args=(600,), daemon=True).start()
worker.stop()
worker.run()
print('ended')`;
  expect(await start('strict', code).result()).toContain('ended');
});

it('a Python worker warns of the connections and threads that its processes lack, but not of its own', async () => {
  const forks = `client._submit(node_group='forks'); worker.stop(); worker.run()`;
  expect(await start('forks', forks).result()).toBe('');
  const early = `
server = socket.create_server(('127.0.0.1', 0))
database = socket.create_connection(server.getsockname())
threading.Thread(target=time.sleep, args=(600,), name='listener', daemon=True).start()
`;
  expect(await start('forks', early + forks).result()).toMatch(
    /not inherit the connection to .*, the thread listener;/,
  );
});

it('the Python client refuses any number as a duration', async () => {
  const submit = (limit: string): Promise<string> =>
    start(
      'empty',
      `try: client._submit(node_group='empty', execution_timeout=${limit})\nexcept ValueError as error: print(error)`,
    ).result();
  expect(await submit(`'1h'`)).toBe('');
  expect(await submit('360_000')).toContain('execution_timeout is 360000, which has no unit');
});
