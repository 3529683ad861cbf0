import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { JobClient, type JobResult, type NewJob } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { unverifiedClaims } from '../../../shared/access/tokens/claims.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { WireExecutor } from '../../harness/protocol/wire-executor.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-namespaces-'));
const access = (name: string): string => join(folder, 'access', name);
const namespaces = ['test', 'prod'] as const;
const runners = join(packageRoot, 'dist/test/features/namespaces/namespace-runners.js');
const processes: ServiceProcess[] = [];
const clients = {} as Record<'test' | 'prod', JobClient>;
let [gateway, tracker] = ['', ''];

/** Runs the command as the administrator of the cluster, so that only the setting keeps namespaces apart. */
const inside = (namespace: string, ...words: string[]): Promise<Ended> =>
  lts(words, { env: { LTS_NAMESPACE: namespace, LTS_TARGET: gateway, LTS_ACCESS: access('admin') } });

async function printed(namespace: string, ...words: string[]): Promise<string> {
  const { code, out, err } = await inside(namespace, ...words);
  expect(code, `${words.join(' ')}: ${out}${err}`).toBe(0);
  return out;
}

function file(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

beforeAll(async () => {
  await lts(['access', 'init', '--dir', join(folder, 'access')]);
  const free = ['--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0', '--console-listen', 'none'];
  const places = ['--access', join(folder, 'access'), '--data-dir', join(folder, 'data')];
  const suite = new ServiceProcess(['standalone', ...free, ...places], { LTS_NAMESPACE: 'samples' });
  processes.push(suite);
  gateway = await suite.address();
  tracker = await eventually(() => /job tracker \(workers\) +(\S+)\n/.exec(suite.output)?.[1]);
  for (const namespace of namespaces) {
    const roles = ['--role', 'administer,work', '--authority', access('authority')];
    await printed(namespace, 'token', 'create', '--name', namespace, ...roles, '--out', access(namespace));
    const common = ['--trackers', tracker, '--access', access(namespace), '--data-dir', join(folder, namespace)];
    processes.push(
      new ServiceProcess([
        'task-tracker',
        '--namespace',
        namespace,
        '--group',
        'shop',
        '--runners',
        runners,
        ...common,
      ]),
      new ServiceProcess(['agent', '--group', 'ops', '--allow-programs', 'sh', ...common], {
        LTS_NAMESPACE: namespace,
      }),
    );
    clients[namespace] = new JobClient({
      gateway,
      namespace,
      nodeGroup: 'app',
      access: access(namespace),
      submitTimeout: 120_000,
    });
  }
  for (const worker of processes.slice(1)) await worker.says('works as');
});

afterAll(async () => {
  for (const client of Object.values(clients)) await client.close();
  for (const process of processes.toReversed()) await process.stop();
  rmSync(folder, { recursive: true, force: true });
});

describe.each(namespaces)('the same program in the namespace %s', (namespace) => {
  const here = `${namespace} ${namespace}:shop`;
  const run = async (task: string, job: Partial<NewJob>): Promise<string> =>
    (await clients[namespace].run({ task_id: task, node_group: 'shop', ...job })).message;

  it('runs jobs, retries, parts, shards and scripts on its own workers', async () => {
    for (const type of ['where', 'threaded', 'parts']) expect(await run(type, { type })).toBe(here);
    expect(await run('second', { type: 'second', max_retry_times: 1, retry_policy: { delay: 1 } })).toBe(here);
    expect(await run('all', { type: 'where', sharding: { broadcast: true } })).toBe('1 of 1 shards succeeded');
    expect(await run('full', { type: 'where', node_group: `${namespace}:shop` })).toBe(here);
    const script = { program: 'sh', text: 'echo $JOB_NAMESPACE $LTS_NAMESPACE $JOB_GROUP' };
    expect(await run('script', { node_group: 'ops', script })).toContain(`${namespace} ${namespace} ${namespace}:ops`);
  });

  it('runs the steps of nested workflows in its own groups', async () => {
    const inner = { steps: [{ name: 'back', job: { node_group: 'shop', type: 'where' } }] };
    const steps = [{ name: 'there', job: { node_group: 'ops', workflow: inner } }];
    expect(await run('flow', { workflow: { steps } })).toContain(here);
  });

  it('gets its own results', async () => {
    const results: JobResult[] = [];
    const subscription = clients[namespace].onResult((result) => results.push(result));
    onTestFinished(() => subscription.close());
    await run('default', { type: 'where', need_feedback: true });
    await run('named', { type: 'where', need_feedback: true, submit_node_group: 'app' });
    await eventually(() => results.length === 2);
    for (const result of results)
      expect(result).toMatchObject({ message: here, submit_node_group: `${namespace}:app` });
  });

  it('finds, repeats and cancels its own jobs, and manages its own schedules', async () => {
    const client = clients[namespace];
    await expect(run('fails', { type: 'fail' })).rejects.toThrow('FAILED');
    expect((await client.retry({ node_group: 'shop', task_id: 'fails' })).jobs.length).toBe(1);
    const name = { task_id: 'report', node_group: 'shop' };
    await client.submitMany([{ ...name, type: 'where', cron_expression: '0 0 1 1 *' }]);
    const { job } = await client.schedules.update({ ...name, need_feedback: true, submit_node_group: 'nobody' });
    expect(job).toMatchObject({ node_group: `${namespace}:shop`, submit_node_group: `${namespace}:nobody` });
    await client.schedules.trigger(name);
    await eventually(async () => (await client.get(name)).message === here);
    expect((await client.schedules.list()).schedules.length).toBe(1);
    const groups = (await client.list()).instances.map((instance) => instance.job?.node_group);
    expect(new Set(groups)).toEqual(new Set([`${namespace}:shop`, `${namespace}:ops`]));
    await client.submit({ task_id: 'later', node_group: 'idle' });
    expect((await client.cancel({ task_id: 'later', node_group: 'idle' })).outcome).toBe('CANCEL_OUTCOME_CANCELLED');
  });
});

describe('the command in a namespace', () => {
  it.each(['job', 'schedule', 'queue', 'node', 'feedback', 'failure', 'type', 'audit'])(
    'lists only its own: %s',
    async (noun) => {
      await eventually(async () => (await printed('', noun, 'list')).includes('prod:'));
      const out = await printed('test', noun, 'list');
      expect([out.includes('test:'), out.includes('prod:')]).toEqual([true, false]);
    },
  );

  it('submits, also from a file and a crontab, and limits a queue', async () => {
    const sample = [
      'job',
      'submit',
      '--task-id',
      'a',
      '--group',
      'demo',
      '--type',
      'echo',
      '--payload',
      'hi',
      '--wait',
    ];
    expect(await printed('test', ...sample, '--namespace', 'samples')).toContain('SUCCEEDED');
    const jobs = file('jobs.jsonl', '{"task_id":"filed","node_group":"shop","type":"where"}\n');
    expect(await printed('test', 'job', 'submit', '--file', jobs, '--wait')).toContain('test test:shop');
    const crontab = ['import', 'crontab', file('crontab', '0 0 1 1 * true\n'), '--group', 'cron'];
    expect(await printed('other', ...crontab)).toContain('TAKEN');
    expect(await printed('other', ...crontab)).toContain('UNCHANGED');
    await printed('other', 'queue', 'limit', 'cron', '--max-running', '7');
    expect(await printed('other', 'queue', 'limit', 'cron')).toMatch(/other:cron[^]*7/);
  });

  it('changes no run of another namespace that is named by its id', async () => {
    const { instance_id: id } = await clients.prod.submit({ task_id: 'precious', node_group: 'idle' });
    for (const words of [
      ['cancel', id],
      ['retry', id],
      ['get', id],
    ])
      expect((await inside('test', 'job', ...words)).err).toContain('not in the namespace test');
    expect((await inside('test', 'job', 'cancel', id, '--group', 'idle')).code).not.toBe(0);
    await printed('test', 'job', 'cancel', '--group', 'idle', '--all');
    expect((await clients.prod.get({ instance_id: id })).state).toBe('INSTANCE_STATE_READY');
  });

  it('drains no node of another namespace', async () => {
    const [node] = JSON.parse(await printed('prod', 'node', 'list', '-o', 'json')).filter(
      ({ node_group: group }: { node_group: string }) => group === 'prod:ops',
    ) as [{ node_id: string }];
    for (const verb of ['drain', 'undrain'])
      expect((await inside('test', 'node', verb, node.node_id)).err).toContain('not in the namespace test');
    expect(await printed('prod', 'node', 'undrain', node.node_id)).toContain('was not drained');
  });

  it('exports a file that another namespace applies, without touching the first', async () => {
    const definitions = {
      groups: [{ node_group: 'etl', max_running: 2 }],
      jobs: [
        {
          task_id: 'nightly',
          node_group: 'etl',
          cron_expression: '0 3 * * *',
          need_feedback: true,
          submit_node_group: 'app',
          workflow: { steps: [{ name: 'load', job: { node_group: 'db', type: 'load' } }] },
        },
      ],
      alerts: [
        { name: 'all', on: ['FAILED'], node_groups: ['*'], to: ['team'] },
        { name: 'etl', on: ['NOT_SUCCEEDED'], node_groups: ['etl'], after: '25h', to: ['team'] },
      ],
    };
    const channels = [{ name: 'team', format: 'webhook', url: `http://${gateway}/unused` }];
    await printed('', 'apply', file('channels.json', JSON.stringify({ channels })));
    await printed('one', 'apply', file('given.json', JSON.stringify(definitions)));
    const exported = await printed('one', 'export');
    expect(parse(exported)).toMatchObject(definitions);
    const path = file('exported.yaml', exported);
    expect(await printed('one', 'apply', path, '--prune')).toBe('');
    expect(await printed('two', 'apply', path, '--prune')).not.toContain('one:');
    expect([await printed('two', 'export'), await printed('one', 'export')]).toEqual([exported, exported]);
    const whole = await printed('', 'export', '--group', 'two:*');
    for (const name of ['two:db', 'two:app', 'name: two:all', 'two:*']) expect(whole).toContain(name);

    await printed('two', 'alert', 'delete', 'etl');
    expect(await printed('two', 'alert', 'list')).not.toContain('etl');
    expect(await printed('one', 'alert', 'get', 'etl')).toContain('one:etl');
    await printed('two', 'alert', 'silence', 'FAILED', '--for', '1h');
    expect([await printed('two', 'silence', 'list'), await printed('one', 'silence', 'list')]).toEqual([
      expect.stringContaining('two:*'),
      expect.not.stringContaining('two:'),
    ]);
  });

  it('says when an export names a group outside', async () => {
    const job = [
      '--task-id',
      'a',
      '--group',
      'mixed:a',
      '--cron',
      '0 0 1 1 *',
      '--need-feedback',
      '--submit-group',
      'prod:app',
    ];
    await printed('', 'job', 'submit', ...job);
    expect((await inside('mixed', 'export')).err).toContain('groups outside of mixed, which lts apply would move');
  });
});

describe('a token of a namespace', () => {
  it('has its roles in the groups of the namespace', async () => {
    const words = ['token', 'create', '--name', 'ci', '--authority', access('authority')];
    const token = await printed('test', ...words, '--role', 'operate,submit:shop,read:etl-*,work:test:shop');
    const roles = ['operate:test:*', 'submit:test:shop', 'read:test:etl-*', 'work:test:shop'];
    expect(unverifiedClaims(token.trim())?.['roles']).toEqual(roles);
  });

  it('lets a bridge serve the apps that it names, and no others', async () => {
    const roles = ['--role', 'work:legacy', '--authority', access('authority')];
    await printed('test', 'token', 'create', '--name', 'bridge', ...roles, '--out', access('bridge'));
    const bridge = new ServiceProcess([
      ...['xxl-bridge', '--namespace', 'test', '--listen', '127.0.0.1:0', '--allow-targets', '127.0.0.1'],
      ...['--token-file', file('xxl-token', 'secret'), '--trackers', tracker, '--access', access('bridge')],
      ...['--data-dir', join(folder, 'bridge')],
    ]);
    processes.push(bridge);
    const admins = [await bridge.address()];
    const executor = await new WireExecutor('2.3', 'legacy', 'secret', admins).listen();
    onTestFinished(() => executor.close());
    await executor.register();
    const ended = clients.test.run({ task_id: 'old', node_group: 'legacy' });
    await (await eventually(() => executor.runs[0])).end(200, 'done');
    expect((await ended).message).toBe('done');
    const other = new WireExecutor('2.3', 'other', 'secret', admins);
    const refused = await other.register('registry', `http://${executor.nodeId}`);
    expect(refused.msg).toContain('does not allow work for group test:other');
  });

  it('is refused in another namespace and in none', async () => {
    for (const namespace of ['prod', '']) {
      const words = ['job', 'submit', '--task-id', 'a', '--group', 'shop', '--access', access('test')];
      expect(Object.values(await inside(namespace, ...words)).join()).toContain('NOT_PERMITTED');
    }
    const agent = new ServiceProcess(['agent', '--namespace', 'prod', '--group', 'ops', '--access', access('test')]);
    await agent.exited();
    expect(agent.output).toContain('does not allow work for group prod:ops');
  });
});

it('refuses names that are no namespaces, and groups that grow too long', async () => {
  const worker = { trackers: [tracker], runners: () => undefined };
  for (const namespace of ['a:b', '*', 'n'.repeat(33), 7 as never]) {
    expect(() => new JobClient({ gateway, namespace })).toThrow('namespace: ');
    expect(() => new TaskTracker({ ...worker, nodeGroup: 'a', namespace })).toThrow('namespace: ');
  }
  expect((await inside('a:b', 'job', 'list')).err).toContain('namespace: "a:b"');
  const long = 'g'.repeat(60);
  expect(() => new TaskTracker({ ...worker, nodeGroup: long, namespace: 'test' })).toThrow(`"test:${long}"`);
  await expect(clients.test.submit({ task_id: 'a', node_group: long })).rejects.toThrow('with its namespace');
  const path = file('long.yaml', `groups:\n  - node_group: ${long}\n`);
  expect((await inside('test', 'apply', path)).err).toMatch(/long.yaml:2: .*with its namespace/);
});
