// System parts: postgres.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient, outboxSchema } from '../../services/job-client/index.ts';
import { type NoticeReceiverFixture, startNoticeReceiver } from '../kit/channels/notice-receiver.ts';
import { eventually } from '../kit/eventually.ts';
import { lastingPort } from '../kit/ports.ts';
import { sized } from '../kit/sized.ts';
import { releasesWith, unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { postponeDeadlines, restored } from './restore.ts';
import { applicationUrl } from './scenario-outboxes.ts';
import {
  applicationDatabase,
  declared,
  effects,
  startAlertingTracker,
  startGateway,
  startRecordingWorker,
} from './scenario-state.ts';
import { Services } from './services.ts';

const lts = new Release();

function untilSucceeded(services: Services, ...tasks: string[]): Promise<void> {
  return services.until(`${tasks.join(', ')} succeeded`, (count) =>
    tasks.every((task) => count(task, 'SUCCEEDED') > 0),
  );
}

async function expectApproval(services: Services, client: JobClient, task_id: string): Promise<void> {
  expect(effects(services, task_id)).toEqual([`${task_id} checked`]);
  await client.workflows.approve({ task_id, node_group: 'work' }, { step: 'ok', comment: 'as agreed' });
  await untilSucceeded(services, task_id);
  expect(effects(services, task_id)).toEqual([`${task_id} checked`, `${task_id} paid as agreed`]);
}

async function expectSleeper(services: Services): Promise<void> {
  await services.run('job signal --group work --task-id sleeper shipped --value parcel-9');
  await untilSucceeded(services, 'sleeper');
  expect(effects(services, 'sleeper')).toEqual([
    'sleeper begins',
    'sleeper ends {"page":3,"city":"Zürich"} receipt-4711 parcel-9',
  ]);
}

async function expectKeyInOrder(services: Services): Promise<void> {
  await services.submit([{ task_id: 'keyed-4', type: 'slow', payload_text: 'keyed 4', limit_key: 'acme' }]);
  expect(effects(services, 'keyed')).toEqual([]);
  await services.run('key resume work acme');
  await untilSucceeded(services, 'keyed-4');
  expect(effects(services, 'keyed')).toEqual([1, 2, 3, 4].flatMap((n) => [`keyed ${n} begins`, `keyed ${n} ends`]));
}

async function expectFailStore(services: Services): Promise<void> {
  const gateway = await startGateway(services);
  await services.until('the paused key holds the stored job', (count) => count('stored', 'WAITING') === 1);
  await services.run('key resume work reports');
  await untilSucceeded(services, 'stored');
  await eventually(
    async () => (await lts.json<{ total: number }>('failstore', 'list', '--target', gateway)).total === 0,
  );
  expect(effects(services, 'stored')).toEqual(['stored 2020-01-01T00:00:00.000Z 2020-02-01T00:00:00.000Z']);
}

/** The run for 1 October is stored. The 2nd is a holiday, the 3rd a Saturday, and the 4th an open Sunday. */
async function expectCalendarAndPeriods(services: Services): Promise<void> {
  await services.run(
    'schedule backfill --group work --task-id daily --from 2020-10-02T00:00:00Z --before 2020-10-06T00:00:00Z',
  );
  await eventually(() => effects(services, 'daily 2020').length >= 3);
  expect(effects(services, 'daily 2020')).toEqual([
    'daily 2020-09-29T16:00:00.000Z 2020-09-30T16:00:00.000Z',
    'daily 2020-10-02T16:00:00.000Z 2020-10-03T16:00:00.000Z',
    'daily 2020-10-03T16:00:00.000Z 2020-10-04T16:00:00.000Z',
  ]);
}

async function expectDeclared(services: Services, client: JobClient): Promise<void> {
  expect(await client.apply({ ...declared, revision: 411, jobs: [] })).toMatchObject({ superseded: true });
  const { changes } = await client.apply({ ...declared, revision: 413, jobs: declared.jobs.slice(0, 1) });
  expect(Object.fromEntries(changes.map(({ name, outcome }) => [name, outcome]))).toEqual({
    'declared-kept': 'DEFINITION_OUTCOME_UNCHANGED',
    'declared-dropped': 'DEFINITION_OUTCOME_DELETED',
  });
  await services.run('schedule trigger --group work --task-id declared-kept --wait');
  expect(effects(services, 'declared')).toEqual(['declared declared-kept']);
}

async function expectOutbox(services: Services, client: JobClient): Promise<void> {
  const database = applicationDatabase(services);
  onTestFinished(() => database.close());
  expect(await database.query('SELECT 1 FROM lts_outbox', [])).toHaveLength(3);
  await database.exec(outboxSchema(database.dialect));
  expect(await lts.json('outbox', 'move', '--from', applicationUrl(services))).toEqual({ moved: 3 });
  const relay = client.relay({ dialect: database.dialect, query: database.query });
  await untilSucceeded(services, 'outbox-2', 'outbox-3');
  await relay.flush();
  await relay.close();
  expect(await database.query('SELECT 1 FROM lts_outbox UNION SELECT 1 FROM lts_submit', [])).toEqual([]);
  expect(effects(services, 'outbox').toSorted()).toEqual(['outbox 1', 'outbox 2', 'outbox 3']);
}

/** Only a tracker that knows the former notice tells the end of `payout`, and does not tell of `refund` again. */
async function expectOnlyTheEndTold(receiver: NoticeReceiverFixture): Promise<void> {
  await eventually(() => receiver.accepted.length > 0, { everyMs: 200, what: 'a notice' });
  expect(receiver.requests.flatMap(({ json }) => json.alerts as unknown[])).toMatchObject([
    { status: 'resolved', labels: { kind: 'APPROVAL_WAITS', subject: 'payout' } },
  ]);
}

// CI takes the oldest, whose stores pass the most migrations.
const releases = releasesWith('state').slice(0, sized(1, Infinity));

describe.each(releases)('calendars, keys, waiting runs, alerts and outboxes of release %s', (release) => {
  it.each(['sqlite', 'postgres'] as const)('continue on %s, and repeat no work', async (kind) => {
    const { folder, printed: recorded } = unpack(release, `state-${kind}`);
    const { writtenAt, ...printed } = recorded;
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const store = await restored(kind, folder, postponeDeadlines(kind, Number(writtenAt)));
    const receiver = await startNoticeReceiver('webhook');
    onTestFinished(() => receiver.stop());
    const address = `127.0.0.1:${await lastingPort()}`;
    const services = new Services({ release: lts, folder, gates: join(folder, 'gates'), store, address });
    onTestFinished(() => services.killAll());
    await startAlertingTracker(services, receiver.url);
    expect(await services.printAll(Object.keys(printed))).toMatchObject(printed);

    const client = new JobClient({ trackers: [address] });
    onTestFinished(() => client.close());
    startRecordingWorker(services);
    await expectApproval(services, client, 'payout');
    // This job fails for lack of an input, so the stored failure handler records its payload.
    await services.submit([{ task_id: 'fails', type: 'pay', payload_text: 'handled' }]);
    await expectSleeper(services);
    await expectKeyInOrder(services);
    await expectFailStore(services);
    await expectCalendarAndPeriods(services);
    await expectDeclared(services, client);
    await expectOutbox(services, client);
    await eventually(() => effects(services, 'handled').length === 1);
    await expectOnlyTheEndTold(receiver);
    await expectApproval(services, client, 'refund');
    expect(effects(services, '')).toEqual([...new Set(effects(services, ''))]);
    expect(await lts.lts('store', 'check', '--data-dir', folder, ...store)).toMatchObject({ code: 0 });
  });
});
