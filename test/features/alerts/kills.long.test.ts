import { afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { type NoticeReceiverFixture, startNoticeReceiver } from '../../kit/channels/notice-receiver.ts';
import { startSmtpServer } from '../../kit/channels/smtp-server.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';

const cleanUps: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).toReversed()) await cleanUp();
});

/** A notice of the webhook. */
interface Told {
  id: string;
  status: string;
  alerts: { status: string; labels: Record<string, string>; annotations: Record<string, string> }[];
}

/** Starts trackers with a worker, and a webhook that `lts alert setup` has set up. */
async function start(
  store: 'sqlite' | 'postgres',
): Promise<{ cluster: Cluster; hook: NoticeReceiverFixture; told: () => Told[] }> {
  const cluster = await Cluster.start({ trackers: store === 'postgres' ? 3 : 2, store });
  const hook = await startNoticeReceiver('webhook', 'key');
  cleanUps.push(
    () => hook.stop(),
    () => cluster.stop(),
  );
  await cluster.startWorker('w1', { workThreads: 64 });
  await run(cluster, 'alert', 'setup', 'ops', '--format', 'webhook', '--url', hook.url, '--sign-with', 'key');
  const told = (): Told[] =>
    hook.accepted.slice(2).map(({ headers, json }) => ({ ...(json as Told), id: String(headers['idempotency-key']) }));
  return { cluster, hook, told };
}

async function run(cluster: Cluster, ...words: string[]): Promise<string> {
  const ended = await lts([...words, '--target', (await cluster.ownerOf(group)).address]);
  expect(ended).toMatchObject({ code: 0 });
  return ended.out;
}

const summaries = ({ alerts }: Told): string[] => alerts.map(({ annotations }) => annotations['summary'] ?? '');

it.concurrent.for(['sqlite', 'postgres'] as const)(
  '10,000 failures with killed owners on %s make one first notice, and the last number is exact',
  async (store) => {
    const cluster = await Cluster.start({ trackers: store === 'postgres' ? 3 : 2, store });
    const mail = await startSmtpServer();
    const client = new JobClient({ trackers: cluster.addresses, dataDir: cluster.folder });
    try {
      await cluster.startWorker('w1', { workThreads: 64 });
      await run(
        cluster,
        'alert',
        'setup',
        'ops',
        '--format',
        'mail',
        '--url',
        mail.url,
        '--mail-to',
        'ops@example.com',
      );
      for (let batch = 0; batch < 10; batch++) {
        const job = { node_group: group, type: 'fail', ext_params: { history: cluster.history } };
        await client.submitMany(Array.from({ length: 1_000 }, (_, i) => ({ ...job, task_id: `${batch}-${i}` })));
        if (batch % 3 !== 2) continue;
        const owner = await cluster.ownerOf(group);
        await owner.kill();
        await owner.start();
      }
      const subjects = (): string[] => [
        ...new Map(mail.mails.slice(1).map((each) => [each.headers['message-id'], each.subject])).values(),
      ];
      await eventually(() => subjects().at(-1)?.includes('10000 runs of type fail'), {
        timeoutMs: 900_000,
        everyMs: 500,
      });
      // Only the first notice comes before the five minutes for further news.
      expect(subjects().length).toBeLessThanOrEqual(2);
      expect(subjects().filter((subject) => !/\d+ runs of type fail in group work failed$/.test(subject))).toEqual([]);
      expect(mail.mails.at(-1)).toMatchObject({
        isEncrypted: true,
        text: expect.stringContaining('it fails each time'),
      });
    } finally {
      await client.close();
      await cluster.stop();
      await mail.stop();
    }
  },
);

it('a stopped PostgreSQL under three trackers makes one notice and one "solved", and a rolling restart none', async () => {
  const { cluster, told } = await start('postgres');
  for (const tracker of cluster.trackers) {
    await tracker.restart([]);
    await cluster.evenly();
  }
  await cluster.postgres?.kill('SIGINT');
  await eventually(() => told().length > 0, { timeoutMs: 600_000, everyMs: 500 });
  for (const { address } of cluster.trackers)
    expect(await lts(['problem', 'list', '--target', address])).toMatchObject({
      code: 1,
      out: expect.stringContaining('STORE_AWAY'),
    });
  await cluster.postgres?.restart();
  await eventually(async () => told().length > 1 && (await run(cluster, 'alert', 'history')).includes('Solved'), {
    timeoutMs: 600_000,
    everyMs: 500,
  });
  const headline = 'The store is unavailable, so no job can start or finish';
  expect(told().map((each) => [each.status, ...summaries(each)])).toEqual([
    ['firing', headline],
    ['resolved', `Solved: ${headline}`],
  ]);
  expect(await run(cluster, 'problem', 'list')).toBe('');
});

it('a sender that is killed while its receiver hangs is followed by the same notice, and a killed worker stays listed', async () => {
  const { cluster, hook, told } = await start('sqlite');
  hook.fault = 'hang';
  await run(
    cluster,
    'job',
    'submit',
    '--group',
    group,
    '--task-id',
    'a',
    '--type',
    'fail',
    '--param',
    `history=${cluster.history}`,
  );
  const first = await eventually(() => hook.requests[2], { timeoutMs: 600_000 });
  await (await cluster.ownerOf(group)).kill();
  cluster.workers[0]?.kill();
  hook.fault = undefined;
  const [again] = await eventually(() => told().length > 0 && told(), { timeoutMs: 600_000 });
  expect([again?.id, again && summaries(again)]).toEqual([
    first.headers['idempotency-key'],
    ['1 run of type fail in group work failed'],
  ]);
  await eventually(async () => /w1 +work +GONE, last seen/.test(await run(cluster, 'node', 'list')), { everyMs: 500 });
  expect(await run(cluster, 'node', 'list', '-o', 'json')).not.toContain('w1');
  expect(await run(cluster, 'problem', 'list')).toContain('Group work has lost 1 worker');
});
