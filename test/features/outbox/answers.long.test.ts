// Rows of the outbox while the scheduler is away, refuses them, or has seen them before.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import * as tracing from '@opentelemetry/api';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startJobClient } from '../../../services/job-client/app.ts';
import { jobClientSettings } from '../../../services/job-client/config.ts';
import { JobClient, newId } from '../../../services/job-client/index.ts';
import { startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { group, Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { insertOf } from '../../kit/outbox-database.ts';
import { lts } from '../../kit/lts.ts';
import { OtlpReceiver, startSdk } from '../../kit/otlp.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { openApplication, unserved } from './application.ts';

const suite = new Suite();
const retentionMs = 7 * 86_400_000;
const newFile = (): string => join(suite.folder, `${newId()}.db`);

beforeAll(() => suite.start('sqlite'));
afterAll(() => suite.stop());

it("keeps a row out of the gateway's FailStore while the trackers are away, and backs off", async () => {
  const link = await TcpProxy.start(Number(suite.trackerAddress.split(':')[1]));
  onTestFinished(() => link.stop());
  link.refuse();
  const flags = { listen: '127.0.0.1:0', trackers: link.connect, dataDir: newFile(), submitTimeout: '100ms' };
  const { values } = loadSettings(jobClientSettings, { flags, env: {} });
  const gateway = await startJobClient(values, { log: silentLogger });
  onTestFinished(() => gateway.drain());
  const stored = (): string | undefined =>
    /^lts_failstore_entries\{.*state="pending".*\} (\d+)/m.exec(gateway.metrics())?.[1];
  const app = await openApplication(newFile(), { gateway: gateway.address, submitTimeout: 500, dataDir: newFile() });
  const [id = ''] = await app.commit(unserved('away'));

  const fourth = await eventually(() => app.logged('outbox.postponed')[3]);
  expect(fourth).toMatchObject({ group: 'unserved', tries: 4 });
  expect(fourth.at - (app.logged('outbox.postponed')[2]?.at ?? Infinity)).toBeGreaterThanOrEqual(2_000);
  expect(stored()).toBe('0');

  // An ordinary submit is stored, and the gateway then stores the whole group without a try. Rows still stay.
  const other = new JobClient({ gateway: gateway.address, submitTimeout: 120_000 });
  onTestFinished(() => other.close());
  expect((await other.submit(unserved('ordinary'))).outcome).toBe('SUBMIT_OUTCOME_STORED_LOCALLY');
  expect(await app.relay.flush()).toEqual({ submitted: 0, duplicates: 0, refused: 0, postponed: ['unserved'] });
  expect(stored()).toBe('1');
  expect(await app.relay.status()).toMatchObject({ waiting: 1, refused: 0 });

  link.heal();
  await app.emptied();
  expect((await suite.client.get({ instance_id: id })).job?.task_id).toBe('away');
});

it.each(['', 'test'])(
  'deletes an old row whose run is known, and reports another (namespace "%s")',
  async (namespace) => {
    const app = await openApplication(newFile(), { gateway: suite.address, namespace });
    const known = await eventually(async () => {
      const job = unserved('known', { instance_id: newId(Date.now() - retentionMs + 1_500) });
      await app.client.submit(job);
      return job;
    });
    await eventually(() =>
      expect(app.client.submit(known))
        .rejects.toThrow('older than the retention')
        .then(() => true),
    );
    const [, unknown] = await app.commit(
      known,
      unserved('unknown', { instance_id: newId(Date.now() - 2 * retentionMs) }),
    );
    await app.relay.flush();
    expect(await app.relay.status()).toMatchObject({ waiting: 0, refusedRows: [{ instance_id: unknown }] });
    expect(app.logged('outbox.refused')).toMatchObject([{ instanceId: unknown }]);
  },
);

it('makes no run of a duplicate that comes again after the waiting job has gone', async () => {
  const app = await openApplication(newFile(), { gateway: suite.address });
  const { instance_id: waiting } = await app.client.submit(unserved('twice'));
  const insert = insertOf(app.db.dialect, [unserved('twice')]);
  await app.db.commit(insert);
  await app.relay.flush();
  await app.client.cancel(unserved('twice'));
  // As after a kill between submit and delete.
  await app.db.commit(insert);
  await app.relay.flush();
  expect(app.logged('outbox.duplicate')).toMatchObject([{ waiting }, { waiting }]);
});

it('refuses only the rows that its token does not permit, and keeps all under an invalid token', async () => {
  const [access, foreign] = [newFile(), newFile()];
  for (const dir of [access, foreign]) await lts(['access', 'init', '--dir', dir]);
  const create = ['token', 'create', '--authority', join(access, 'authority'), '--name', 'shop', '--role'];
  expect(await lts([...create, 'submit:unserved', '--out', join(access, 'shop')])).toMatchObject({ code: 0 });
  const free = '127.0.0.1:0';
  const flags = { listen: free, trackerListen: free, consoleListen: 'none', dataDir: newFile(), access };
  const { values } = loadSettings(standaloneSettings, { flags, env: {} });
  const services = await startStandalone(values, { log: silentLogger });
  onTestFinished(() => services.drain());
  cpSync(join(access, 'shop'), join(access, 'invalid'), { recursive: true });
  cpSync(join(foreign, 'admin', 'token'), join(access, 'invalid', 'token'));

  for (const target of [{ gateway: services.address }, { trackers: [services.trackerAddress] }]) {
    const file = newFile();
    const invalid = await openApplication(file, { ...target, access: join(access, 'invalid') });
    const jobs = Array.from({ length: 9 }, () => unserved(newId()));
    // This one is in the same call as the permitted rows.
    const flow = unserved('flow', { workflow: { steps: [{ name: 'bill', job: { node_group: 'billing' } }] } });
    await invalid.commit({ task_id: 'forbidden', node_group: 'billing' }, ...jobs.slice(0, 4), flow, ...jobs.slice(4));
    expect(await invalid.relay.flush()).toMatchObject({ submitted: 0, refused: 0 });
    expect(invalid.logged('outbox.postponed')[0]?.['why']).toMatch(/^TOKEN_INVALID: /);

    // The first relay goes on, and must leave the lease to this one.
    const app = await openApplication(file, { ...target, access: join(access, 'shop') });
    await app.emptied();
    const error = expect.stringMatching(/^NOT_PERMITTED: /) as string;
    expect((await app.relay.status()).refusedRows).toMatchObject([
      { task_id: 'forbidden', error },
      { task_id: 'flow', error },
    ]);
    for (const job of jobs) expect((await app.client.get(job)).job?.task_id).toBe(job.task_id);
  }
});

it('continues the trace of the insert, and not that of the relay', async () => {
  const otlp = new OtlpReceiver();
  const stopSdk = startSdk(await otlp.start(), 10);
  onTestFinished(() => stopSdk().then(() => otlp.stop()));
  const tracer = tracing.trace.getTracer('shop');
  const app = await tracer.startActiveSpan('start', () =>
    openApplication(newFile(), { gateway: suite.address, tracing }),
  );
  const [request, insert] = tracer.startActiveSpan(
    'request',
    (span) =>
      [
        span.spanContext(),
        insertOf('sqlite', [{ task_id: 'traced', node_group: group, type: 'nothing' }], { tracing }),
      ] as const,
  );
  await app.db.commit(insert);
  const run = await suite.ended(insert.ids[0] ?? '');
  const span = await eventually(() => otlp.spans.find(({ parentSpanId }) => parentSpanId === request.spanId));
  expect(run.job?.trace_parent).toBe(`00-${request.traceId}-${span.spanId}-01`);
});
