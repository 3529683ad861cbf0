import { expect, it } from 'vitest';
import type { OwnedGroups } from '../../../services/job-tracker/core/queue/owned-groups.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { listInstances } from '../../../services/job-tracker/operations/status/list-instances.ts';
import { listSchedules } from '../../../services/job-tracker/features/schedules/lists/list-schedules.ts';
import type { SearchClock } from '../../../services/job-tracker/core/reads/paging.ts';
import { received } from '../../kit/received.ts';
import type { ListInstancesRequest } from '../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ListInstancesResponse } from '../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { ListSchedulesRequest } from '../../../shared/grpc/generated/lts/v1/ListSchedulesRequest.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../shared/ids.ts';
import { planOf, planToText, type SchedulePlan } from '../../../shared/schedule/schedule-plan.ts';
import { admit, cancel, finish, retry, alter, enroll, OpenStore, type StoreFixture, t0 } from './fixture.ts';

const standingClock: SearchClock = { monotonic: () => 0 };

async function pagesOfRuns(
  store: QueueStore,
  request: ListInstancesRequest,
  clock = standingClock,
): Promise<ListInstancesResponse[]> {
  const parts = {
    store,
    clock: { ...clock, now: () => 0 },
    ownership: { requireAccepting: () => undefined },
    groups: { executions: new Map() } as OwnedGroups,
  };
  const pages: ListInstancesResponse[] = [];
  do {
    const token = pages.at(-1)?.next_page_token ?? '';
    pages.push(await listInstances(parts, received('AdminService/ListInstances', { ...request, page_token: token })));
  } while (pages.at(-1)?.next_page_token);
  return pages;
}

/** The task ids of all pages, 100 s after the beginning of time. */
async function schedulesOf(store: QueueStore, request: ListSchedulesRequest): Promise<string> {
  const names: unknown[] = [];
  let token = '';
  do {
    const page = await listSchedules(
      { store, clock: standingClock, calendars: { allShown: (rows) => Promise.resolve([...rows]) } },
      received('ScheduleService/ListSchedules', { ...request, page_token: token }),
      t0 + 100_000,
    );
    names.push(...(page.schedules ?? []).map(({ job }) => job?.task_id));
    token = page.next_page_token ?? '';
  } while (token !== '');
  return names.join(' ');
}

/** Searches that no index answers, and the order of schedules by time. */
export function textSearches(fixture: () => StoreFixture): void {
  it('returns instances in the order of their ids, up to the size of a page', async () => {
    const open = await OpenStore.of(fixture().connect());
    const live = admit({ taskId: 'live' });
    const large = ['a', 'b', 'c'].map((taskId) => admit({ taskId, job: Buffer.alloc(1024 * 1024, taskId) }));
    await open.commit([live, ...large]);
    await open.commit(large.map(({ id }) => cancel({ id })));
    const rows = await open.store.status.findInstances([newId(), live.id, ...large.map(({ id }) => id).toReversed()]);
    expect(rows.map((row) => row && `${row.taskId} ${row.state}`)).toEqual([
      undefined,
      'live READY',
      'c CANCELLED',
      'b CANCELLED',
    ]);
    expect(rows[2]?.job?.toString('utf8', 0, 2)).toBe('cc');
  });

  it('leads from the id of an ignored duplicate to the run that had its task', async () => {
    const open = await OpenStore.of(fixture().connect());
    const [first, second] = [admit(), admit()];
    await open.commit([first, second]);
    const answers = [first.id, second.id, newId()].map((id) => open.store.status.findIgnored(id));
    expect(await Promise.all(answers)).toEqual([undefined, { type: second.type, existingId: first.id }, undefined]);
  });

  it('returns the same of many instances as of one', async () => {
    const open = await OpenStore.of(fixture().connect());
    const [ended, retried] = [await open.running({ taskId: 'ended' }), await open.running({ taskId: 'retried' })];
    await open.running({ taskId: 'running' });
    await open.commit([finish(ended), retry(retried, t0 + 1_000)]);
    for (const taskId of ['ended', 'retried', 'running']) {
      const one = await open.store.status.findInstance({ nodeGroup: 'group', taskId });
      const job = taskId === 'ended' ? one?.job : undefined;
      expect(await open.store.status.findInstances([one?.id ?? ''])).toEqual([{ ...one, job }]);
    }
  });

  it('returns jobs in the order of their ids, with a place for those that are gone', async () => {
    const open = await OpenStore.of(fixture().connect());
    const [a, b] = [admit({ taskId: 'a' }), admit({ taskId: 'b' })];
    await open.commit([a, b]);
    expect(await open.store.status.findJobs([b.id, newId(), a.id])).toEqual([b.job, Buffer.alloc(0), a.job]);
    expect(await open.store.status.findJobs([])).toEqual([]);
  });

  it('searches large payloads in steps that say how far they got, and skips none', async () => {
    const open = await OpenStore.of(fixture().connect());
    for (let i = 0; i < 44; i++) {
      const payload = Buffer.alloc(2 ** 20, '.');
      if (i % 3 === 0) payload.write('Needle', 2 ** 20 - 6);
      await open.one(admit({ taskId: `t${i}`, createdAt: t0 + i, job: encodeJob({ payload }) }));
    }
    const pages = await pagesOfRuns(open.store, { text: 'needle', in_payloads: true });
    expect(pages.map(({ searched_after: at }) => at)).toEqual([t0 + 3, 0]);
    expect(pages.flatMap(({ instances = [] }) => instances.map(({ job }) => job?.task_id))).toEqual(
      Array.from({ length: 15 }, (_, i) => `t${42 - 3 * i}`),
    );
    expect(await pagesOfRuns(open.store, { text: 'needle' })).toMatchObject([{ instances: [], filtered: true }]);
  });

  it('ends a call of a slow search early, and skips no run', async () => {
    const open = await OpenStore.of(fixture().connect());
    const tasks = Array.from({ length: 2_500 }, (_, i) => (i % 100 === 0 ? `needle-${i}` : `hay-${i}`));
    for (let at = 0; at < tasks.length; at += 500)
      await open.commit(tasks.slice(at, at + 500).map((taskId) => admit({ taskId })));
    let now = 0;
    const pages = await pagesOfRuns(open.store, { text: 'needle' }, { monotonic: () => (now += 2_000) });
    expect(pages).toHaveLength(2);
    expect(pages.flatMap(({ instances = [] }) => instances.map(({ job }) => job?.task_id))).toEqual(
      tasks.filter((task) => task.startsWith('needle')).toReversed(),
    );
    expect(await pagesOfRuns(open.store, { text: 'needle' })).toHaveLength(1);
  });

  it.each([1, 2, 100])('finds schedules by text and by their next time, in pages of %i', async (size) => {
    const open = await OpenStore.of(fixture().connect());
    const plan = planToText(planOf({ cron_expression: '0 3 * * *' }, t0) as SchedulePlan);
    await open.commit([
      enroll({ plan, taskId: 'acme/a', nextAt: t0 + 90_000 }),
      enroll({ plan, taskId: 'b', nextAt: t0 + 2_000, nodeGroup: 'second', partition: 1, type: 'for-ACME' }),
      enroll({ plan, taskId: 'c', nextAt: t0 + 1_000, nodeGroup: 'third' }),
      enroll({ plan, taskId: 'acme/suspended' }),
    ]);
    await open.commit([
      enroll({ plan, taskId: 'd', nextAt: t0 + 2_000 }),
      alter('suspend', { taskId: 'acme/suspended' }),
    ]);
    const found = (request: ListSchedulesRequest): Promise<string> =>
      schedulesOf(open.store, { ...request, page_size: size });
    expect(await found({ text: 'Acme' })).toBe('acme/a acme/suspended b');
    expect(await found({ text: '%' })).toBe('');
    expect(await found({ by_next_time: true })).toBe('c b d acme/a');
    expect(await found({ by_next_time: true, node_group: 'group' })).toBe('d acme/a');
    expect(await found({ by_next_time: true, node_groups: ['sec*', 'third'] })).toBe('c b');
    expect(await found({ overdue: true })).toBe('c b d');
    expect(await found({ overdue: true, text: 'acme' })).toBe('b');
    expect(await found({ overdue: true, state: 'SCHEDULE_STATE_SUSPENDED' })).toBe('');
  });
}
