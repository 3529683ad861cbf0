import { credentials } from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import { createServer, listen, shutDown } from '../../../shared/grpc/listen.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { RepairFixture } from '../../harness/tracker/repair-fixture.ts';
import { jobTrackerSettings } from '../../../services/job-tracker/config.ts';
import type { InstanceRow } from '../../../services/job-tracker/store/status-store.ts';
import { serve } from '../../../services/job-tracker/rpc/serve.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

/** Starts a whole tracker, and returns functions that call its AdminService. */
async function start() {
  const fixture = await RepairFixture.start();
  closing.push(() => fixture.stop());
  const server = createServer();
  serve(server, fixture.parts, loadSettings(jobTrackerSettings, { flags: {}, env: {} }).values, silentLogger);
  const port = await listen(server, '127.0.0.1', 0);
  closing.push(() => shutDown(server, 0));
  const admin = new contract.AdminService(`127.0.0.1:${port}`, credentials.createInsecure());
  closing.push(() => admin.close());
  /** Returns the id of the found instance, or the reason of the refusal. */
  const get = (name: { instance_id?: string; task_id?: string; node_group?: string }): Promise<string> =>
    new Promise((resolve) =>
      admin.getInstance(name, (error, response) =>
        resolve(error === null ? (response?.instance?.instance_id ?? '') : String(error.metadata.get('lts-reason')[0])),
      ),
    );
  return { fixture, get };
}

/** Delays searches by task until the test releases them. Those by id are not delayed. */
function holdSearches({ store }: RepairFixture): { task: string; goOn: () => void }[] {
  const begun: { task: string; goOn: () => void }[] = [];
  const findInstance = store.status.findInstance.bind(store);
  store.status.findInstance = (target) =>
    'id' in target
      ? findInstance(target)
      : new Promise<InstanceRow | undefined>((resolve) =>
          begun.push({ task: target.taskId, goOn: () => resolve(findInstance(target)) }),
        );
  return begun;
}

describe('GetInstance', () => {
  it('searches one task after the other, and answers calls by id at once', async () => {
    const { fixture, get } = await start();
    const ids = [await fixture.submit(), await fixture.submit()] as const;
    const begun = holdSearches(fixture);
    const [one, two] = ids.map((task_id) => get({ task_id, node_group: 'g' }));
    await fixture.until(() => begun.length > 0, 'a search begins');
    // The first calls have been taken by the time this one, sent after them, is answered.
    expect(await get({ instance_id: ids[1] })).toBe(ids[1]);
    expect(begun).toHaveLength(1);
    begun[0]?.goOn();
    await fixture.until(() => begun.length > 1, 'the next one begins');
    begun[1]?.goOn();
    expect(await Promise.all([one, two])).toEqual(ids);
    expect(begun.map(({ task }) => task).toSorted()).toEqual(ids.toSorted());
  });

  it('refuses a search that could not start within 5 s, also behind one for an ended schedule', async () => {
    const { fixture, get } = await start();
    const id = await fixture.submit();
    const begun = holdSearches(fixture);
    let found: (() => void) | undefined;
    fixture.store.status.findPastSchedule = () => new Promise((resolve) => (found = () => resolve(undefined)));
    const past = fixture.parts.schedules.get({ nodeGroup: 'g', taskId: 'none' }).catch((error: unknown) => error);
    // The call first searches for a live schedule.
    await fixture.until(() => found !== undefined, 'the search for the schedule begins');
    const search = get({ task_id: id, node_group: 'g' });
    expect(await get({ instance_id: id })).toBe(id);
    await fixture.ticks(6);
    expect(begun).toEqual([]);
    found?.();
    expect(await past).toMatchObject({ reason: 'NOT_FOUND' });
    expect(await search).toBe('TOO_MANY_CALLS');
    const again = get({ task_id: id, node_group: 'g' });
    await fixture.until(() => begun.length === 1, 'a later one begins at once');
    begun[0]?.goOn();
    expect(await again).toBe(id);
  });
});
