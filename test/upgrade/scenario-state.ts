import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as Library from '../../services/job-client/index.ts';
import { startNoticeReceiver } from '../kit/channels/notice-receiver.ts';
import { eventually } from '../kit/eventually.ts';
import { openDatabase, type OutboxDatabase } from '../kit/outbox-database.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import type { Line } from './scenario-jobs.ts';
import { kill, type Printed, type Services } from './services.ts';

const recorded = (text: string): { type: string; payload_text: string } => ({ type: 'record', payload_text: text });

/** Schedules that an application declares in its code. */
export const declared: { owner: string; revision: number; jobs: Library.NewJob[] } = {
  owner: 'shop',
  revision: 412,
  jobs: ['declared-kept', 'declared-dropped'].map((task_id) => ({
    task_id,
    node_group: 'work',
    type: 'record',
    payload: `declared ${task_id}`,
    cron_expression: '@yearly',
    start_time: Date.UTC(2090, 0, 1),
  })),
};

const definitions = {
  calendars: [
    { name: 'weekdays', rules: [{ days: ['SAT-SUN'] }] },
    { name: 'plant', bases: ['weekdays'], rules: [{ days: ['2020-10-02'] }, { days: ['2020-10-04'], open: true }] },
  ],
  channels: [{ name: 'ops', format: 'webhook', url: '{{secret.hook}}' }],
  // An approval has no reminder, so the age of the fixture causes no notice.
  alerts: [{ name: 'approvals', on: ['APPROVAL_WAITS'], to: ['ops'] }],
  failure_handlers: [{ name: 'failures', node_group: 'work', type: 'pay', handler_type: 'record' }],
  jobs: [
    {
      task_id: 'daily',
      node_group: 'work',
      type: 'period',
      cron_expression: '0 9 1-5 10 *',
      time_zone: 'Asia/Shanghai',
      calendar: { name: 'plant' },
      data_period: { unit: 'DAY' },
      limit_key: 'reports',
    },
  ],
};

const approval = (task_id: string): Line => ({
  task_id,
  workflow: {
    steps: [
      { name: 'check', job: recorded(`${task_id} checked`) },
      { name: 'ok', after: ['check'], job: { wait: { approval: true, text: `Pay ${task_id}?` } } },
      { name: 'pay', after: ['ok'], job: { type: 'pay', payload_text: `${task_id} paid` } },
    ],
  },
});

const readings = [
  'calendar get plant',
  'calendar month plant 2020-10',
  'channel list',
  'alert list',
  'alert history',
  'handler list',
  'key list work',
];

const effectsFile = ({ options }: Services): string => join(options.folder, 'effects.txt');

/** Returns the URL of a library of the release that the services run. */
export function libraryUrl({ options }: Services, service: string, file = 'index.js'): string {
  return pathToFileURL(join(options.release.root, 'dist/services', service, file)).href;
}

/** Returns the lines with this prefix that the runners have written, before and after the upgrade. */
export function effects(services: Services, prefix: string): string[] {
  const text = existsSync(effectsFile(services)) ? readFileSync(effectsFile(services), 'utf8') : '';
  return text.split('\n').filter((line) => line.startsWith(prefix));
}

/** Opens the database of the application: a file beside the SQLite store, or the database of the PostgreSQL store. */
export function applicationDatabase({ options }: Services): OutboxDatabase {
  return openDatabase(options.store.at(-1) ?? join(options.folder, 'application.db'));
}

/** Starts a tracker whose channel sends to this URL. The URL is a secret, so that the store does not have it. */
export async function startAlertingTracker(services: Services, url: string): Promise<ServiceProcess> {
  const [secrets, file] = [join(services.options.gates, 'secrets.yaml'), join(services.options.gates, 'hook')];
  writeFileSync(file, url, { mode: 0o600 });
  writeFileSync(secrets, JSON.stringify({ hook: { file } }));
  const tracker = await services.startTracker(`--retention 36500d --lost-after 10m --secrets ${secrets}`);
  await eventually(() => services.run('job list'), { everyMs: 200, what: 'the tracker owns its groups' });
  return tracker;
}

export function startRecordingWorker(
  services: Services,
  runners = 'state-runners.js',
  options = '--group work --node-id worker-1 --work-threads 32',
): ServiceProcess {
  return services.start(
    `task-tracker ${options} --trackers ${services.options.address}`,
    ['--runners', fileURLToPath(new URL(runners, import.meta.url))],
    { UPGRADE_EFFECTS: effectsFile(services), UPGRADE_LIBRARY: libraryUrl(services, 'task-tracker') },
  );
}

export function startGateway(services: Services): Promise<string> {
  const options = `--listen 127.0.0.1:0 --node-id gateway-1 --trackers ${services.options.address}`;
  return services.start(`job-client ${options}`).address();
}

/** Leaves a sleeper with a checkpoint and a signal, two open approvals, and runs that their paused keys hold. */
async function leaveWaitingRuns(services: Services): Promise<void> {
  await services.run('key limit work acme --in-order');
  for (const key of ['acme', 'reports']) await services.run(`key pause work ${key}`);
  for (const n of [1, 2, 3])
    await services.submit([{ task_id: `keyed-${n}`, type: 'slow', payload_text: `keyed ${n}`, limit_key: 'acme' }]);
  await services.run(
    'schedule backfill --group work --task-id daily --from 2020-10-01T00:00:00Z --before 2020-10-02T00:00:00Z',
  );
  await services.submit([{ task_id: 'sleeper', type: 'sleeper' }, approval('payout'), approval('refund')]);
  await services.run('job signal --group work --task-id sleeper paid --value receipt-4711');
  await services.until('the sleeper sleeps', (count) => count('sleeper', 'WAITING') === 1);
}

/** The calls for lts_outbox, which the recorded releases have. */
export interface OldOutboxLibrary {
  sqlOutbox: (options: { dialect: string }) => {
    schema: string;
    insert(jobs: Library.JobInput[]): Parameters<OutboxDatabase['commit']>[0];
  };
}
interface OldOutboxClient {
  relay(outbox: object, options: Pick<Library.RelayOptions, 'query'>): Library.Relay;
}

/** Leaves two rows that wait, and one whose job has run, as after a relay that was killed before its delete. */
async function leaveOutboxRows(services: Services, library: typeof Library, client: Library.JobClient): Promise<void> {
  const database = applicationDatabase(services);
  const outbox = (library as unknown as OldOutboxLibrary).sqlOutbox({ dialect: database.dialect });
  const row = (n: number): ReturnType<typeof outbox.insert> =>
    outbox.insert([{ task_id: `outbox-${n}`, node_group: 'work', type: 'record', payload: `outbox ${n}` }]);
  const first = row(1);
  await database.exec(outbox.schema);
  await database.commit(first);
  const relay = (client as unknown as OldOutboxClient).relay(outbox, { query: database.query });
  await services.until('the first row has run', (count) => count('outbox-1', 'SUCCEEDED') === 1);
  await relay.close();
  await database.commit(first, row(2), row(3));
  await database.close();
}

async function leaveFailStore(services: Services, library: typeof Library): Promise<void> {
  const client = new library.JobClient({ gateway: await startGateway(services) });
  const data_period = { from: Date.UTC(2020, 0, 1), until: Date.UTC(2020, 1, 1) };
  const job = { task_id: 'stored', node_group: 'work', type: 'period', limit_key: 'reports', data_period };
  const { outcome } = await client.submit(job);
  await client.close();
  if (outcome !== 'SUBMIT_OUTCOME_STORED_LOCALLY') throw new Error(`the submit without a tracker is ${outcome}`);
}

/**
 * Fills a store with calendars, periods, keys, waiting runs, the state of alerts and declared schedules, and leaves
 * rows in an outbox and a FailStore. Returns the final output of each command.
 */
export async function playState(services: Services): Promise<Printed> {
  const library = (await import(libraryUrl(services, 'job-client'))) as typeof Library;
  const receiver = await startNoticeReceiver('webhook');
  const tracker = await startAlertingTracker(services, receiver.url);
  startRecordingWorker(services);
  const file = join(services.options.gates, 'definitions.json');
  writeFileSync(file, JSON.stringify(definitions));
  await services.run(`apply ${file}`);
  await leaveWaitingRuns(services);
  const client = new library.JobClient({ trackers: [services.options.address] });
  await client.apply(declared);
  await leaveOutboxRows(services, library, client);
  await client.close();
  const isTold = async (): Promise<boolean> =>
    receiver.accepted.flatMap(({ json }) => json.alerts as unknown[]).length === 2 &&
    (await services.run<unknown[]>('alert history')).length === receiver.accepted.length;
  await eventually(isTold, { timeoutMs: 600_000, everyMs: 1_000, what: 'the notice of both approvals is stored' });
  const printed = await services.printAll(readings);
  await kill(tracker);
  await receiver.stop();
  await leaveFailStore(services, library);
  return { ...printed, writtenAt: Date.now() };
}
