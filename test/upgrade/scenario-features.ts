import { cpSync, mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../kit/eventually.ts';
import { lastingPort } from '../kit/ports.ts';
import type { Line } from './scenario-jobs.ts';
import type { Printed, Services } from './services.ts';

/** The password of the user anna. */
export const password = 'correct horse battery';

/** Options of the workers, without which they run no scripts and calls. */
export const workerOptions = ['--allow-programs', 'sh', '--allow-targets', '127.0.0.1'];

const step = (name: string, job: object, ...after: unknown[]): object => ({ name, job, after });
const [done, fail, gated, inputs] = ['done', 'fail', 'gated', 'inputs'].map((type) => ({ type })) as [
  object,
  object,
  object,
  object,
];
const loaded = { type: 'done', payload_text: '{"rows":3}' };
const cities = { count: 3, parameters: ['Beijing', 'Lisboa', 'Zürich'] };
const script = { program: 'sh', text: 'echo "$GREETING $1"', arguments: ['world'], environment: { GREETING: 'hello' } };
const never = { cron_expression: '@yearly', start_time: Date.UTC(2090, 0, 1) };

/** Runs that end, by their final state. */
const ended = (web: string): Record<string, Line[]> => ({
  SUCCEEDED: [
    {
      task_id: 'workflow-ended',
      workflow: {
        steps: [
          step('load', loaded),
          step('many', done, { step: 'load', conditions: [{ path: 'rows', above: 5 }] }),
          step('check', fail, 'load'),
          step('undo', { ...inputs, node_group: 'other' }, { step: 'check', when: 'FAILURE' }),
        ],
      },
    },
    { task_id: 'shards-ended', type: 'done', sharding: cities },
    { task_id: 'broadcast', type: 'done', sharding: { broadcast: true } },
    { task_id: 'script-ended', script },
    { task_id: 'web-call', web_call: { url: `http://${web}/ping`, headers: { 'x-api-key': 'secret' } } },
  ],
  FAILED: [
    {
      task_id: 'workflow-failed',
      workflow: { steps: [step('load', loaded), step('check', { type: 'fail' }, 'load')] },
    },
    {
      task_id: 'grpc-call',
      grpc_call: { address: web, method: 'shop.Orders/Close', plain_text: true, connect_timeout: 500 },
    },
  ],
});

/** Runs that are under way at the end, and schedules. */
const open: Line[] = [
  {
    task_id: 'workflow-open',
    workflow: {
      steps: [
        step('load', loaded),
        step('wait', gated, 'load'),
        step('elsewhere', { ...gated, node_group: 'other' }, 'load'),
        step('inner', { workflow: { steps: [step('first', done), step('second', gated, 'first')] } }),
        step('publish', inputs, 'load', 'wait', 'elsewhere', 'inner'),
      ],
    },
  },
  {
    task_id: 'workflow-held',
    workflow: { on_failure: 'HOLD', steps: [step('check', fail), step('go', done, 'check')] },
  },
  { task_id: 'shards-open', type: 'first-shard-ends', sharding: cities },
  { task_id: 'script-waiting', node_group: 'paused', script, placement: { nodes: ['worker-1'], only_nodes: true } },
  { task_id: 'load', type: 'done', ...never, followers: ['close'] },
  { task_id: 'bill', type: 'done', ...never, followers: ['close'] },
  { task_id: 'close', type: 'done', ...never, follows_all: ['load', 'bill'] },
  { task_id: 'nightly', ...never, workflow: { steps: [step('script', { script }), step('next', inputs, 'script')] } },
];

const readings = [
  'job list --limit 1000',
  'schedule list',
  'schedule history --group work --task-id nightly',
  'user list',
  'audit list --limit 1000',
  'type list',
  'queue list',
  ...[...Object.values(ended('')).flat(), ...open.slice(0, 3)].map(
    ({ task_id }) => `job get --group work --task-id ${task_id}`,
  ),
];

/** Makes certificates, tokens and users. One token is revoked. */
async function grantAccess(services: Services): Promise<void> {
  const { release, access = '' } = services.options;
  const authority = join(access, 'authority');
  const forLong = ['--expires', '36500d'];
  await release.json('access', 'init', '--dir', access, ...forLong);
  const callers = { billing: 'submit:work', revoked: 'submit:work', worker: 'work,submit:other' };
  for (const [name, roles] of Object.entries(callers)) {
    const options = ['--authority', authority, '--name', name, '--role', roles, '--out', join(access, name)];
    await release.json('token', 'create', ...options, ...forLong);
  }
  await services.startTracker('--lost-after 10m');
  await eventually(() => services.run('job list'), { everyMs: 200, what: 'the tracker owns its groups' });
  await services.run(`token revoke --name revoked --authority ${authority}`);
  const asAdmin = ['--target', services.target, '--access', join(access, 'admin')];
  const { code, err } = await release.withInput(
    password,
    'user',
    'add',
    'anna',
    '--role',
    'read,operate:work',
    ...asAdmin,
  );
  if (code !== 0) throw new Error(err);
  mkdirSync(join(access, 'anna'));
  cpSync(join(access, 'admin/ca.crt'), join(access, 'anna/ca.crt'));
}

/**
 * Fills a store, under access control, with workflows, shards, scripts, calls, followers, versions of schedules,
 * statistics, users and audit. Returns the final output of each command.
 */
export async function playFeatures(services: Services): Promise<Printed> {
  await grantAccess(services);
  for (const group of ['work', 'other']) services.startWorker(group, ...workerOptions, '--release', '2.3.1');
  const port = await lastingPort();
  const web = createServer((_, response) => response.end('pong'))
    .listen(port, '127.0.0.1')
    .unref();
  await eventually(async () => (await services.run<unknown[]>('node list')).length >= 3, { what: 'the workers' });
  for (const [state, lines] of Object.entries(ended(`127.0.0.1:${port}`))) {
    await services.submit(lines);
    await services.until(`runs are ${state}`, (count) => lines.every(({ task_id }) => count(task_id, state) === 1));
  }
  web.close();
  await services.run('queue pause paused');
  await services.submit(open);
  await services.run('schedule update --group work --task-id nightly --priority 5');
  // The follower then waits only for `bill`.
  await services.run('schedule trigger --group work --task-id load --wait');
  // Statistics are stored every ten seconds.
  await sleep(15_000);
  return services.printAll(readings);
}
