// System parts: python.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { version } from '../../../shared/version.ts';
import { stateOf, Suite, type Work } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { pythonVersion, systemPart } from '../../kit/system-parts.ts';
import { exampleOf, Program, python, pythonFolder, pythonWorker } from '../../harness/libraries/programs.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

it('the fifteen lines of the guide are a worker', async () => {
  const text = exampleOf('fifteen.py', suite.consoleUrl);
  expect(text.trim().split('\n')).toHaveLength(15);
  python('-c', text);
  const work = { node_group: 'py', type: 'shout' };
  expect((await suite.run('a', { ...work, payload: 'grüße' })).message).toBe('GRÜSSE');
  expect((await suite.run('b', { ...work, payload: Buffer.of(0xff) })).message).toContain('UnicodeDecodeError');
});

describe('the Python library', () => {
  const start = (group: string, options: object = {}): Program =>
    pythonWorker({ client: { url: suite.consoleUrl }, group, ...options });

  it('passes flake8 and strict mypy, and has the version of the package', async () => {
    const programs = [
      'test/harness/libraries/runners.py',
      'test/harness/libraries/conformance/program.py',
      'test/harness/libraries/conformance/program_operations.py',
      'test/harness/libraries/conformance/program_steps.py',
      'test/features/python/programs/shop.py',
      'deploy/release/server_module.py',
      'deploy/release/server_wheel.py',
    ].map((path) => join(packageRoot, path));
    const files = [join(pythonFolder, 'light_task_scheduler'), ...programs];
    const types = new Program(systemPart('python'), [
      '-m',
      'mypy',
      '--strict',
      `--config-file=${join(pythonFolder, 'pyproject.toml')}`,
      `--python-version=${pythonVersion}`,
      '--cache-dir=/dev/null',
      ...files,
    ]);
    expect(await new Program(systemPart('python'), ['-m', 'flake8', '--max-line-length=120', ...files]).result()).toBe(
      '',
    );
    expect(await types.result()).toContain('no issues found');
    expect(readFileSync(join(pythonFolder, 'light_task_scheduler/_version.py'), 'utf8')).toContain(
      `VERSION = "${version}"`,
    );
    expect(readFileSync(join(pythonFolder, 'pyproject.toml'), 'utf8')).toContain(`version = "${version}"`);
  });

  it('gives a job with raw_payload the bytes that any submitter has sent', async () => {
    const worker = python('-c', exampleOf('worker.py', suite.consoleUrl));
    const ended = await suite.run('image', { node_group: 'py', type: 'checksum', payload: Buffer.of(0xff, 0) });
    expect(ended.message).toBe(String(crc32(Buffer.of(0xff, 0))));
    const code = `
from light_task_scheduler import App, Client
checksum = App(Client('${suite.consoleUrl}'), 'py').job('checksum', raw_payload=True)(lambda body: None)
print(checksum.submit(bytes([255, 0])).result(), [each.arguments['body'].hex() for each in checksum.list()])`;
    expect(await python('-c', code).result()).toBe(`${ended.message} ['ff00', 'ff00']\n`);
    worker.child.kill('SIGTERM');
    expect(await worker.result()).toBe('');
  });

  it('runs a workflow with shards and an approval, with no other worker or agent started', async () => {
    const worker = python(
      '-c',
      `
import os
from light_task_scheduler import Client, Worker
worker = Worker(Client('${suite.consoleUrl}'), 'payroll', processes=2, shards=True)
worker._runner('check')(lambda task: os.write(1, b'did check\\n'))
worker._runner('pay')(lambda task: os.write(1, b'did pay\\n'))
worker.run()`,
    );
    const effects = (): string[] => worker.output.match(/(?<=^did )\w+/gm) ?? [];
    const steps = [
      { name: 'check', job: { type: 'check', sharding: { count: 3 } } },
      { name: 'ok', after: 'check', job: { wait: { approval: true } } },
      { name: 'pay', after: 'ok', job: { type: 'pay' } },
    ];
    const id = await suite.submit('june', { node_group: 'payroll', workflow: { steps } });
    await eventually(async () => {
      const { instances } = await suite.client.list({ parent: id, states: ['WAITING'] });
      return instances.some(({ job }) => job?.task_id === 'ok') && effects().length >= 3;
    });
    expect(effects()).toEqual(['check', 'check', 'check']);
    await python('-c', exampleOf('approve.py', suite.consoleUrl), id).result();
    expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
    await worker.says('did pay');
    expect(effects()).toEqual(['check', 'check', 'check', 'pay']);
  });

  it('turns what runners return and raise into outcomes, in several threads', async () => {
    start('outcomes', { threads: 4 });
    const run = async (type: string, work: Work = {}): Promise<[string, string]> => {
      const ended = await suite.run(work.task_id ?? type, { node_group: 'outcomes', type, ...work });
      return [stateOf(ended), ended.message];
    };
    const retries = { max_retry_times: 3, retry_policy: { delay: 1 } };
    expect(await run('flaky', { payload: '日本', ...retries })).toEqual(['SUCCEEDED', '{"text":"日本","attempt":4}']);
    expect(await run('flaky')).toEqual(['FAILED', expect.stringMatching(/^KeyError: 'order'\nTraceback/)]);
    expect(await run('refuses', retries)).toEqual(['FAILED', 'never \ufffd']);
    expect(await run('async')).toEqual(['SUCCEEDED', 'awaited']);
    expect(await run('generator')).toEqual(['FAILED', expect.stringContaining('whose code has not run')]);
    expect(await run('unawaited')).toEqual(['SUCCEEDED', 'awaited']);
    expect(await run('map')).toEqual(['FAILED', expect.stringContaining('whose code has not run')]);
    expect(await run('future')).toEqual(['FAILED', expect.stringMatching(/^ZeroDivisionError/)]);
    expect(await run('forks')).toEqual(['SUCCEEDED', '-15']);
    expect(await run('talks')).toEqual(['SUCCEEDED', '日'.repeat(300_000)]);
    expect(await suite.lts('job', 'logs', '--task-id', 'talks', '--group', 'outcomes')).toContain('line 999');
    const met = await Promise.all([1, 2, 3, 4].map((n) => run('meets', { task_id: `meets-${n}` })));
    expect(met.map(([state]) => state)).toEqual(Array(4).fill('SUCCEEDED'));

    const name = { instance_id: await suite.submit('sleeps', { node_group: 'outcomes', type: 'sleeps' }) };
    await eventually(async () => (await suite.client.get(name)).message === 'asked to sleep');
    await suite.client.signal(name, 'paid', 'yes');
    expect((await suite.ended(name.instance_id)).message).toBe('[{"page":2},{"paid":"yes"}]');
  });

  it('never reports a runner that was stopped as a success', async () => {
    const worker = start('stops', { grace: 0 });
    const work = { node_group: 'stops', type: 'obeys' };
    const cancelled = { instance_id: await suite.submit('cancelled', work) };
    const late = await suite.submit('late', { ...work, execution_timeout: 50 });
    const interrupted = { instance_id: await suite.submit('interrupted', work) };
    await eventually(async () => (await suite.client.get(cancelled)).progress === 0.5);
    await suite.client.cancel(cancelled);
    expect(stateOf(await suite.ended(cancelled.instance_id))).toBe('CANCELLED');
    expect((await suite.ended(late)).message).toContain('timed out after 50 ms');
    await worker.says('begun interrupted');
    worker.child.kill('SIGTERM');
    await worker.result();
    const given = await suite.client.get(interrupted);
    expect([stateOf(given), given.retry_times]).toEqual(['READY', 0]);
  });

  it('submits, waits and cancels, and raises the reasons of refusals', async () => {
    start('calls');
    const program = `
import sys, uuid
from datetime import datetime, timedelta, timezone
from light_task_scheduler import *
client = Client(sys.argv[1])
def fails(call):
    try: call()
    except (LtsError, JobFailed, TimeoutError) as error: print(getattr(error, 'reason', type(error).__name__))
job = dict(task_id='t', node_group='calls', type='refuses')
id = client._submit(**job, payload=b'\\xff', trigger_time=datetime.now(timezone.utc) + timedelta(hours=1))['instance_id']
print(uuid.UUID(id).version, client.call('AdminService/GetInstance', dict(instance_id=id))['instance']['job']['payload'])
run = App(client, 'calls').run
fails(lambda: run(id).result(timeout=0))
print(client._submit(**job)['outcome'])
run(id).cancel()
fails(run(id).result)
fails(run(client._submit(**job)['instance_id']).result)
fails(lambda: client._submit(**job, prority=1))
fails(run(str(uuid.uuid7())).result)
worker = Worker(client, 'calls', lease=1)
worker._runner()(print)
fails(worker.run)`;
    expect((await python('-c', program, suite.consoleUrl).result()).trim().split('\n')).toEqual([
      '7 /w==',
      'TimeoutError',
      'SUBMIT_OUTCOME_DUPLICATE_IGNORED',
      'JobFailed',
      'JobFailed',
      'INVALID_ARGUMENT',
      'INSTANCE_NOT_FOUND',
      'INVALID_ARGUMENT',
    ]);
  });
});

describe('the Python client', () => {
  const head = `
import socket, sys, uuid
from datetime import datetime, timedelta
from light_task_scheduler import *
client = Client(sys.argv[1])
def fails(call):
    try: call()
    except LtsError as error: return error
`;
  const printed = (code: string): Promise<string> => python('-c', head + code, suite.consoleUrl).result();

  it('writes times, durations and steps, and refuses the forms that may be misread', async () => {
    const output = await printed(`
steps = [dict(name='a', job=dict(payload=b'\\xff', execution_timeout=timedelta(minutes=1))),
         dict(name='b', after=['a'], job=dict(payload_json=[uuid.UUID(int=1)]))]
client._submit(task_id='flow', node_group='forms', delay=timedelta(hours=1), workflow=dict(steps=steps))
client._submit(node_group='forms', trigger_time='2099-01-01T00:00:00Z', payload_text='a')
print(fails(lambda: client._submit(node_group='forms', cron_expression='0 3 * * *')))
for unclear in (dict(trigger_time=datetime(2099, 1, 1)), dict(execution_timeout=30)):
    try: client._submit(node_group='forms', **unclear)
    except ValueError as error: print(error)`);
    for (const text of [
      'need a task_id',
      'execution_timeout is 30, which has no unit',
      'trigger_time has no time zone',
    ])
      expect(output).toContain(text);
    const flow = await suite.client.get({ task_id: 'flow', node_group: 'forms' });
    expect(Math.round((flow.due_at - flow.created_at) / 600_000)).toBe(6);
    expect(flow.job?.workflow?.steps.map(({ job }) => job)).toMatchObject([
      { payload: Buffer.of(0xff), execution_timeout: 60_000 },
      { payload: Buffer.from('["00000000-0000-0000-0000-000000000001"]'), content_type: 'application/json' },
    ]);
  });

  it('takes None for no delay', async () => {
    await printed(`client._submit(node_group='hurried', delay=None)`);
    expect(await suite.client.counts('hurried')).toMatchObject({ ready: 1 });
  });

  it('submits batches, and raises if one job is refused', async () => {
    const output = await printed(`
print(len(client._submit_many(dict(node_group='batch') for _ in range(1001))))
error = fails(lambda: client._submit_many([dict(node_group='batch'), dict(node_group='no group')]))
print(error.reason, *[(each.is_stored, each.reason) for each in error.results])`);
    expect(output).toBe("1001\nINVALID_ARGUMENT (True, '') (False, 'INVALID_ARGUMENT')\n");
    expect(await suite.client.counts('batch')).toMatchObject({ ready: 1_002 });
  });

  it('leaves a silent console time for the next one', async () => {
    const output = await printed(`
silent = socket.create_server(('127.0.0.1', 0))
urls = [f'http://127.0.0.1:{silent.getsockname()[1]}', 'http://${suite.address}']
while fails(lambda: Client(urls, timeout=1)._submit(node_group='a')).reason == 'UNREACHABLE': pass`);
    expect(output).toBe('');
  });

  it('warns if a schedule is ignored', async () => {
    const code = `for hour in 3, 4: client._submit(task_id='s', node_group='edits', cron_expression=f'0 {hour} 1 1 *')`;
    expect(await printed(code)).toContain('replace_on_exist');
  });

  it('stays in its namespace', async () => {
    pythonWorker({ client: { url: suite.consoleUrl, namespace: 'test' }, group: 'shop' });
    const output = await printed(`
own = Client(sys.argv[1], namespace='test')
run = App(own, 'shop').run
job_of = lambda reply: own.call('AdminService/GetInstance', dict(instance_id=reply['instance_id']))['instance']['job']
plain = own._submit(node_group='shop', type='async')
run(plain['instance_id']).result()
print(job_of(plain)['node_group'])
flow = own._submit(node_group='shop', delay='1h', workflow=dict(steps=[dict(name='a', job=dict(node_group='far'))]))
print(job_of(flow)['workflow']['steps'][0]['job']['node_group'])
print(fails(run(client._submit(node_group='shop')['instance_id']).cancel).reason)`);
    expect(output).toBe('test:shop\ntest:far\nINSTANCE_NOT_FOUND\n');
  });

  it('gives up on a silent console at its timeout, and recognizes the port of a gateway', async () => {
    const output = await printed(`
silent = socket.create_server(('127.0.0.1', 0))
url = f'http://127.0.0.1:{silent.getsockname()[1]}'
print(fails(lambda: Client(url, timeout=0.1)._submit(node_group='a')).reason)
print(fails(lambda: Client(url, timeout=3600).call('AdminService/ListQueues', {}, retry_for=0.1)).reason)
print(fails(lambda: Client('http://${suite.address}')._submit(node_group='a')))`);
    expect(output).toMatch(/^UNREACHABLE\nUNREACHABLE\nCONFIG_INVALID: .* speaks gRPC/);
  });
});

it('the library, the wheel of the server and the tests require the same Python', () => {
  const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');
  expect(read('.python-version')).toBe(`${pythonVersion}\n`);
  expect(read('clients/python/pyproject.toml')).toContain(`requires-python = ">=${pythonVersion}"`);
  expect(read('deploy/release/server_wheel.py')).toContain(`"Requires-Python: >=${pythonVersion}"`);
});

it('the library tells an older Python which one it needs', async () => {
  // Python parses a whole file before it runs the check, so newer syntax there would hide the message.
  const code = `
import ast, importlib.util, pathlib, sys
ast.parse(pathlib.Path(importlib.util.find_spec('light_task_scheduler').origin).read_text(), feature_version=(3, 9))
sys.version_info, sys.version, sys.modules['annotationlib'] = (3, 9, 2), '3.9.2 (main)', None
try: import light_task_scheduler
except ImportError as error: print(error)`;
  const program = new Program(systemPart('python'), ['-S', '-B', '-c', code], {
    PYTHONPATH: join(packageRoot, 'clients/python'),
  });
  expect(await program.result()).toBe(
    `light_task_scheduler needs Python ${pythonVersion} or newer, but this is Python 3.9.2\n`,
  );
});
