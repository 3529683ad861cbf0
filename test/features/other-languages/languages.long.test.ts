import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { lonelyGateway } from '../../harness/libraries/lonely-gateway.ts';
import { exampleOf, Program, python, pythonFolder, pythonWorker } from '../../harness/libraries/programs.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

it('the loop with curl and jq is a worker, and payloads stay text', async () => {
  const PATH = [systemPart('curl'), systemPart('jq'), '/bin/sh'].map((path) => dirname(path)).join(':');
  new Program('/bin/sh', ['-c', exampleOf('worker.sh', suite.consoleUrl)], { PATH });
  for (const payload of ['', 'a "b" $(c) `d` \\n %s\ne'])
    expect(await suite.run('t', { node_group: 'sh', type: 'shout', payload })).toMatchObject({
      state: 'INSTANCE_STATE_SUCCEEDED',
      message: payload.toUpperCase(),
    });
});

describe('the Python library', () => {
  it('waits for a job that is still in a FailStore', async () => {
    const lonely = await lonelyGateway(join(suite.folder, 'lonely'));
    const code = `
from light_task_scheduler import App, Client
client = Client(['http://${lonely.json}', '${suite.consoleUrl}'])
result = client._submit(node_group='stored')
input(result['outcome'])
App(client, 'stored').run(result['instance_id']).result(3)`;
    const program = python('-c', code);
    await program.says('STORED_LOCALLY');
    await lonely.kill();
    program.child.stdin?.write('\n');
    await expect(program.result()).rejects.toThrow('it continues');
  });

  it('is installed by pip from its folder', async () => {
    const [source, target] = [join(suite.folder, 'source'), join(suite.folder, 'site')];
    cpSync(pythonFolder, source, { recursive: true });
    const install = ['-m', 'pip', 'install', '--target', target, source];
    // pip fetches setuptools from the index that the environment names.
    await promisify(execFile)(systemPart('python'), install);
    const about = readdirSync(target).filter((name) => name.endsWith('.dist-info'));
    expect(about).toHaveLength(1);
    expect(readFileSync(join(target, ...about, 'METADATA'), 'utf8')).toContain('License-Expression: Apache-2.0');
    const check = `import importlib.resources as r; print(r.files('light_task_scheduler').joinpath('py.typed').is_file())`;
    expect(await new Program(systemPart('python'), ['-S', '-c', check], { PYTHONPATH: target }).result()).toBe(
      'True\n',
    );
  });

  it('extends the lease of a longer job, and lets it finish after SIGTERM', async () => {
    const worker = pythonWorker({ client: { url: suite.consoleUrl }, group: 'long', lease: 10, grace: 600 });
    const id = await suite.submit('t', { node_group: 'long', type: 'takes', payload: '14' });
    await worker.says('begun t');
    worker.child.kill('SIGTERM');
    await worker.result();
    expect(await suite.client.get({ instance_id: id })).toMatchObject({
      state: 'INSTANCE_STATE_SUCCEEDED',
      attempt: 1,
    });
  });

  it('runs steps and shards beside an agent', async () => {
    const words = ['agent', '--group', 'cut', '--cut', 'takes', '--trackers', suite.trackerAddress, '--no-disk'];
    const agent = new ServiceProcess(words);
    onTestFinished(() => agent.kill());
    pythonWorker({ client: { url: suite.consoleUrl }, group: 'cut', shards: true });
    const job = { type: 'takes', payload: '0' };
    const planned = [
      { name: 'a', job: { ...job, sharding: { count: 2, parameters: ['eu', 'us'] } } },
      { name: 'b', job, after: 'a' },
    ];
    const run = await suite.run('flow', { node_group: 'cut', workflow: { steps: planned } });
    expect(JSON.parse(run.message)).toEqual([[0, 1, ''], { a: '2 of 2 shards succeeded' }]);
    const steps = (await suite.client.list({ parent: run.instance_id })).instances;
    const parent = steps.find((step) => step.job?.task_id === 'a')?.instance_id ?? '';
    const { instances } = await suite.client.list({ parent });
    expect(instances.map(({ message }) => message)).toContainEqual(expect.stringMatching(/^\[\[1,2,"us"\]/));
  });

  it('works with TLS and a token, and names what is wrong with them', async () => {
    const [access, dataDir] = [join(suite.folder, 'access'), join(suite.folder, 'secure')];
    mkdirSync(dataDir);
    await createAccess(access, { py: 'work:py', shop: 'submit:py' });
    const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
    const { values } = loadSettings(standaloneSettings, { flags: { ...free, dataDir, access }, env: {} });
    const secure = await startStandalone(values, { log: silentLogger });
    onTestFinished(() => secure.drain());
    const url = secure.consoleUrl ?? '';
    pythonWorker({ client: { url, access: join(access, 'py') }, group: 'py' });
    const program = `import sys; from light_task_scheduler import *
app = App(Client(sys.argv[1], access=sys.argv[2]), 'py')
print(app.run(app.client._submit(task_id='t', node_group='py', type='async')['instance_id']).result())`;
    expect(await python('-c', program, url, join(access, 'shop')).result()).toBe('awaited\n');
    for (const [client, group, reason] of [
      [{ access: join(access, 'py') }, 'other', 'NOT_PERMITTED'],
      [{ ca_file: join(access, 'py/ca.crt'), token: 'wrong' }, 'py', 'TOKEN_INVALID'],
      [{}, 'py', 'CERTIFICATE_VERIFY_FAILED'],
    ] as const)
      await expect(pythonWorker({ client: { url, ...client }, group }).result()).rejects.toThrow(reason);
  });
});
