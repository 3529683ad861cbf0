import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type FailStore, openFailStore } from '../../../shared/failstore/fail-store.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { rejectedResult } from '../../../shared/grpc/submit-refusal.ts';
import { newId } from '../../../shared/ids.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../../test/kit/eventually.ts';
import { lastingPort } from '../../../test/kit/ports.ts';
import { gatewayRouter } from '../discover/router.ts';
import { TrackerClients } from '../discover/tracker-clients.ts';
import { FakeTrackerForClients } from '../../../test/kit/fake-tracker-for-clients.ts';
import { Drain } from './drain.ts';
import { submitEntry } from './entries.ts';
import { UnsentJobs } from './unsent-jobs.ts';

function put(store: FailStore, taskId: string): string {
  const instanceId = newId();
  const bytes = encodeJob({ task_id: taskId, node_group: 'g', instance_id: instanceId });
  store.put([
    submitEntry({
      bytes,
      nodeGroup: 'g',
      taskId,
      instanceId,
      sink: { settle: () => undefined },
      index: 0,
      late: false,
    }),
  ]);
  return instanceId;
}

/** A drain of this store towards one port. */
function drainTo(store: FailStore, port: number): { drain: Drain; close: () => Promise<void> } {
  const clients = new TrackerClients(systemClock);
  const unsentJobs = new UnsentJobs(store, silentLogger, systemClock, () => undefined);
  const router = gatewayRouter(`127.0.0.1:${port}`);
  const drain = new Drain({ router, clients, clock: systemClock }, unsentJobs, silentLogger, 100);
  const close = async (): Promise<void> => {
    await drain.close();
    clients.closeAll();
    store.close();
  };
  return { drain, close };
}

function openStore(): { store: FailStore; dir: string } {
  const dir = mkdtempSync(join(tmpdir(), 'drain-'));
  const options = { dir, nodeId: 'n', incarnation: newId(), maxBytes: 1e9, log: silentLogger };
  return { store: openFailStore(options), dir };
}

it('sends all other entries when one entry makes each call fail that contains it', async () => {
  const { store, dir } = openStore();
  const ids = Array.from({ length: 40 }, (_, i) => put(store, `t${i}`));
  const [breaking = ''] = ids.splice(17, 1);
  const tracker = new FakeTrackerForClients();
  tracker.onCall = (jobs) => {
    if (jobs.some(({ instance_id: id }) => id === breaking)) throw new LtsError('DRAINING', 'the connection is gone');
  };
  await tracker.start();
  const { drain, close } = drainTo(store, Number(tracker.address.split(':')[1]));
  onTestFinished(async () => {
    await close();
    tracker.stop();
    rmSync(dir, { recursive: true, force: true });
  });
  const left = (): boolean => {
    drain.wake();
    return ids.some((id) => store.get(id) !== undefined);
  };
  await eventually(() => !left());
  // On a busy machine the time of a call may be over before its answer has come.
  await eventually(() => {
    drain.wake();
    return store.get(breaking)?.lastError?.includes('the connection is gone');
  });
  // A later entry overtakes it, too.
  ids.push(put(store, 'later'));
  await eventually(() => !left());
  tracker.onCall = () => undefined;
  ids.push(breaking);
  await eventually(() => !left());
  expect(store.get(breaking)).toBeUndefined();
});

it('sends all waiting entries once a tracker is back, although new ones keep arriving', async () => {
  const { store, dir } = openStore();
  const first = put(store, 'first');
  let reads = 0;
  // Each read of the drain finds more entries.
  const growing = new Proxy(store, {
    get: (target, name): unknown => {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      if (name === 'pending') put(store, `more-${reads++}`);
      return (value as () => unknown).bind(target);
    },
  });
  const port = await lastingPort();
  const { drain, close } = drainTo(growing, port);
  const tracker = new FakeTrackerForClients();
  onTestFinished(async () => {
    await close();
    tracker.stop();
    rmSync(dir, { recursive: true, force: true });
  });
  await eventually(() => store.get(first)?.tries !== 0);
  await tracker.start(port);
  await eventually(() => {
    drain.wake();
    return store.get(first) === undefined;
  });
  expect(tracker.jobs.map(({ instance_id }) => instance_id)).toContain(first);
});

it('keeps a job that needs a newer tracker without holding up its group, and sends it after the update', async () => {
  const { store, dir } = openStore();
  const [newer = '', ...others] = ['newer', 'a', 'b'].map((taskId) => put(store, taskId));
  const tracker = new FakeTrackerForClients();
  tracker.onJob = ({ task_id: taskId }) =>
    taskId === 'newer' ? rejectedResult(newer, { reason: 'OLDER_TRACKER', message: 'field 99' }) : undefined;
  await tracker.start();
  const { drain, close } = drainTo(store, Number(tracker.address.split(':')[1]));
  onTestFinished(async () => {
    await close();
    tracker.stop();
    rmSync(dir, { recursive: true, force: true });
  });
  const entries = (): ReturnType<FailStore['list']> => (drain.wake(), store.list({ deadOnly: false, limit: 10 }));
  // More tries than a fault of the scheduler gets.
  await eventually(() => (entries()[0]?.tries ?? 0) > 10 && others.every((id) => store.get(id) === undefined));
  expect(entries()).toMatchObject([{ id: newer, dead: false, lastError: 'OLDER_TRACKER: field 99' }]);
  tracker.onJob = () => undefined;
  await eventually(() => entries().length === 0);
});
