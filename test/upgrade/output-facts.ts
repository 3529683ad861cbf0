import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.js';
import { startNoticeReceiver } from '../kit/channels/notice-receiver.js';
import { eventually } from '../kit/eventually.js';
import { lastingPort } from '../kit/ports.js';
import type { Facts } from './promises.js';
import { parseOutput, type Release } from './release.js';

/**
 * Commands in an order in which each has something to print. {worker} is the id of the only worker, {folder} the data
 * folder, {lonely} a gateway without a tracker, {nobody} an address without a listener, {hook} a receiver of notices,
 * {workflow} the id of a workflow whose steps wait for decisions, {sources} the files of other schedulers.
 */
const tour = [
  'job submit --task-id a --group demo --type echo --param a=b --need-feedback --submit-group shop --wait',
  'job submit --task-id b --group demo --type fail --payload b --wait',
  'job submit --task-id c --group demo --retry-delay 1s --trigger-time +1h',
  'job submit --file {folder}/jobs.jsonl',
  'job submit --task-id c --group demo --nonsense',
  'job submit --task-id c --group demo --target {nobody}',
  'job submit --task-id d --group demo --type sleep --payload 1h --wait --wait-timeout 100ms',
  'job get --task-id a --group demo',
  'job get --task-id nothing --group demo',
  'job list',
  'job logs --task-id a --group demo',
  'job explain --task-id c --group demo',
  'job cancel --task-id c --group demo',
  'schedule list',
  'schedule get --task-id cron --group demo',
  'schedule suspend --task-id cron --group demo',
  'schedule resume --task-id cron --group demo',
  'schedule trigger --task-id cron --group demo',
  'schedule delete --task-id cron --group demo',
  'schedule preview --cron @daily --count 2',
  'schedule preview --cron @daily --count 2 --json',
  'job submit --task-id s --group demo --type echo --shards 2 --wait',
  'job get --task-id s --group demo',
  'job submit --file {folder}/workflow.jsonl --wait',
  'job get --task-id w --group demo',
  'job retry --task-id b --group demo',
  'job retry --group demo --type fail --dry-run',
  'job cancel --group demo --type nothing',
  'apply {folder}/definitions.json --dry-run',
  'apply {folder}/definitions.json',
  'export',
  'schedule update --task-id applied --group demo --priority 5',
  'schedule history --task-id applied --group demo',
  'schedule forecast',
  'schedule backfill --task-id applied --group demo --from -3d --dry-run',
  'import crontab {folder}/crontab --group cron --zone UTC',
  'failure list',
  'type list',
  'audit list',
  'audit export',
  'queue pause idle',
  'queue resume idle',
  'access init --dir {folder}/access',
  'access renew --dir {folder}/access',
  'token create --authority {folder}/access/authority --name app --role submit',
  'token list --authority {folder}/access/authority',
  'node list',
  'node drain {worker}',
  'node undrain {worker}',
  'node check',
  'node check --self --data-dir {folder}',
  'queue limit demo --backlog 100000 --max-running 10 --starts-per-second 100',
  'queue list',
  'cluster',
  'feedback list',
  'feedback resend --submit-group shop',
  'job submit --task-id f --group demo --target {lonely}',
  'failstore list --target {lonely}',
  'failstore resend --target {lonely}',
  'store check --data-dir {folder}',
  'store backup --data-dir {folder} --file {folder}/copy.db',
  'store migrate --data-dir {folder}',
  'store adopt --data-dir {folder}',
  'config job-tracker',
  'apply {folder}/catalog.json',
  'apply {folder}/owned.json --owner shop --revision 1',
  'schedule get --task-id owned --group demo',
  'calendar month plant 2020-10',
  'import calendar {folder}/holidays.csv --name holidays',
  'import xxl-job {sources}/xxl-job.sql --zone UTC --group demo',
  'import quartz {sources}/quartz.sql --zone UTC --group demo',
  'import lts {sources}/lts_cron_job_queue.csv --zone UTC',
  'import elasticjob {folder}/application.yml --zone UTC --group demo',
  'key limit demo acme --max-running 2 --starts-per-second 10',
  'key pause demo acme',
  'job submit --task-id k --group demo --type echo --limit-key acme',
  'job signal --task-id k --group demo paid --value receipt',
  'job get --task-id k --group demo',
  'job explain --task-id k --group demo',
  'key list demo',
  'key resume demo acme',
  'job get --task-id decided --group demo',
  'problem list',
  'step approve {workflow} yes --comment fine',
  'step reject {workflow} no',
  'workflow hold {workflow}',
  'step retry {workflow} retried',
  'step succeed {workflow} passed',
  'step skip {workflow} skipped',
  'workflow release {workflow}',
  'alert setup ops --format webhook --url {hook}',
  'alert test ops',
  'alert history',
  'alert silence NO_WORKER --group demo --for 1h --reason moving',
  ...['calendar', 'handler', 'silence', 'alert', 'channel'].flatMap((noun) => [
    `${noun} list`,
    `${noun} get spare`,
    `${noun} delete spare`,
  ]),
  // Without a worker, the answer always has a cause.
  'job submit --task-id later --group idle --trigger-time +1h',
  'job run-now --task-id later --group idle',
];

const sources = join(packageRoot, 'test/harness/import/sources');

/** Lines of the batch: a job, a duplicate that is refused, and a schedule. */
const batch = [
  { task_id: 'e', node_group: 'demo', type: 'sleep', trigger_time: 4_000_000_000_000 },
  { task_id: 'e', node_group: 'demo', type: 'sleep' },
  { task_id: 'cron', node_group: 'demo', type: 'echo', cron_expression: '@yearly' },
];

/** Files that the commands read. */
const files = {
  'jobs.jsonl': batch.map((job) => JSON.stringify(job)).join('\n'),
  'workflow.jsonl': JSON.stringify({
    task_id: 'w',
    node_group: 'demo',
    workflow: {
      steps: [
        { name: 'a', job: { type: 'echo' } },
        { name: 'b', job: { type: 'echo' }, after: ['a'] },
      ],
    },
  }),
  'definitions.json': JSON.stringify({
    jobs: [{ task_id: 'applied', node_group: 'demo', type: 'echo', cron_expression: '@daily' }],
  }),
  'catalog.json': JSON.stringify({
    calendars: ['plant', 'spare'].map((name) => ({ name, rules: [{ days: ['SAT-SUN'], note: 'weekend' }] })),
    failure_handlers: [{ name: 'spare', node_group: 'demo', type: 'nothing', handler_type: 'echo' }],
    channels: [{ name: 'spare', format: 'webhook', url: '{{secret.unused}}' }],
    alerts: [{ name: 'spare', on: ['RUNS_LONG'], after: '1h' }],
    silences: [{ name: 'spare', until: 4_000_000_000_000 }],
  }),
  'owned.json': JSON.stringify({
    jobs: [
      {
        task_id: 'owned',
        node_group: 'demo',
        cron_expression: '@yearly',
        time_zone: 'UTC',
        calendar: { name: 'plant' },
        data_period: { unit: 'DAY' },
      },
    ],
  }),
  'decided.jsonl': JSON.stringify({
    task_id: 'decided',
    node_group: 'demo',
    workflow: {
      on_failure: 'HOLD',
      steps: [
        ...['yes', 'no'].map((name) => ({ name, job: { wait: { approval: true, text: 'Pay?' } } })),
        ...['retried', 'passed', 'skipped'].map((name) => ({ name, job: { type: 'fail' } })),
      ],
    },
  }),
  'holidays.csv': 'date,note\n2090-10-01,National Day\n',
  'application.yml':
    'elasticjob: { jobs: { bill: { elasticJobClass: shop.Bill, cron: 0 0 2 * * ?, shardingTotalCount: 2 } } }',
  crontab: '0 0 1 1 * true\n',
};

/** Adds the field names of each object in a document by its path. All objects of a list count as one. */
export function addFields(facts: Facts, place: string, value: unknown): void {
  if (Array.isArray(value)) for (const one of value) addFields(facts, place, one);
  else if (typeof value === 'object' && value !== null)
    for (const [name, inner] of Object.entries(value)) {
      // A name with a space is a key of the user's data.
      if (name.includes(' ')) continue;
      const names = (facts[place] ??= []);
      if (!names.includes(name)) names.push(name);
      addFields(facts, `${place} .${name}`, inner);
    }
}

/** Submits the workflow `decided`, and returns its id when its steps wait for decisions. */
async function startWorkflow(lts: Release, folder: string, gateway: string): Promise<string> {
  await lts.json('job', 'submit', '--file', join(folder, 'decided.jsonl'), '--target', gateway);
  type Shown = { instance: { instance_id: string }; steps: { state: string; instance_id: string }[] };
  return eventually(
    async () => {
      const { instance, steps } = await lts.json<Shown>(
        ...`job get --task-id decided --group demo --target ${gateway}`.split(' '),
      );
      const failed = steps.filter(({ state }) => state.endsWith('FAILED'));
      return failed.length === 3 && steps.every((step) => step.instance_id) && instance.instance_id;
    },
    { everyMs: 300, what: 'the steps wait for decisions' },
  );
}

/** Returns the exit code of each command, and the fields of its JSON with `-o json`. */
export async function outputFacts(lts: Release): Promise<Facts> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-tour-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const [gateway, tracker, lonely, nobody] = (await Promise.all(
    Array.from({ length: 4 }, async () => `127.0.0.1:${await lastingPort()}`),
  )) as [string, string, string, string];
  const started = [
    lts.start('standalone', '--data-dir', folder, '--listen', gateway, '--tracker-listen', tracker),
    lts.start(
      ...`job-client --data-dir ${folder}/lonely --listen ${lonely} --trackers ${nobody} --submit-timeout 50ms`.split(
        ' ',
      ),
    ),
  ];
  const receiver = await startNoticeReceiver('webhook');
  const facts: Facts = {};
  try {
    const worker = await eventually(
      async () => {
        const nodes = await lts.json<{ kind: string; node_id: string }[]>('node', 'list', '--target', gateway);
        return nodes.find(({ kind }) => kind === 'NODE_KIND_TASK_TRACKER')?.node_id;
      },
      { everyMs: 500, what: 'the worker is connected' },
    );
    await started[1]?.address();
    const workflow = await startWorkflow(lts, folder, gateway);
    const places: Record<string, string> = { folder, worker, lonely, nobody, workflow, sources, hook: receiver.url };
    for (const command of tour) {
      const words = command.replaceAll(/\{(\w+)\}/g, (_, name: string) => places[name] ?? '').split(' ');
      const asksServer =
        !/^(store|config|schedule preview|access|token create|import (?!crontab))|--target|--self/.test(command);
      // These lists are filled in the background.
      if (/^(type|failure|audit) list/.test(command))
        await eventually(async () => (await lts.json<unknown[]>(...words, '--target', gateway)).length > 0, {
          everyMs: 300,
          what: command,
        });
      if (command === 'problem list')
        await eventually(
          async () => (await lts.lts(...words, '--target', gateway, '-o', 'json')).out.includes('APPROVAL_WAITS'),
          { everyMs: 300, what: command },
        );
      const { code, out } = await lts.lts(...words, ...(asksServer ? ['--target', gateway] : []), '-o', 'json');
      const subject = `output of ${command.replaceAll(/[{}]/g, '')}`;
      facts[subject] = [`exit=${code}`];
      addFields(facts, subject, parseOutput(out));
    }
  } finally {
    for (const process of started) process.kill();
    await Promise.all(started.map((process) => process.exited()));
    await receiver.stop();
    rmSync(folder, { recursive: true });
  }
  return facts;
}
