import { Writable } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { createHandlers } from '../../../../../shared/grpc/handlers.ts';
import { ResultStreams } from '../../../../../shared/grpc/result-streams.ts';
import { silentLogger } from '../../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import { OwnedGroups } from '../../queue/owned-groups.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import { ResultWatches } from './result-watches.ts';

it.each([
  ['keeps a slow watcher', 100, 300, []],
  ['drops a watcher that reads nothing', 1e9, 300, ['the peer read nothing for 20000 ms']],
  ['drops a watcher that is far behind', 100, 100_001, ['the watcher is 100000 results behind; watch again']],
])('%s, and reads nothing without a watcher', async (_, frameMs, results, expected) => {
  const clock = new VirtualClock();
  const findInstances = vi.fn<(ids: readonly string[]) => Promise<InstanceRow[]>>(async (ids) =>
    ids.map((id) => ({ id, message: '' }) as InstanceRow),
  );
  const store = { status: { findInstances }, readFeedback: async () => [] };
  const watches = new ResultWatches({ store, groups: new OwnedGroups(1) });
  const streams = new ResultStreams(
    {} as never,
    (group, watcher) => watches.watch(group, watcher, []),
    clock,
    silentLogger,
  );
  const errors: unknown[] = [];
  let seen = 0;
  const write = (frame: object, _: string, done: () => void): void =>
    void clock.after(frameMs, () => ((seen += Number('instance' in frame)), done()));
  const request = { instance_id: '', submit_node_group: 'shop' };
  const call = Object.assign(new Writable({ objectMode: true, write }), { request, getPath: () => '' });
  call.on('error', (error) => errors.push((error as { details?: string }).details));
  (streams.handler(createHandlers(silentLogger)) as (call: unknown) => void)(call);
  for (let n = 0; n < results; n++) watches.owed('shop', String(n));
  await clock.advance(60_000);
  expect([errors, seen]).toEqual([expected, expected.length === 0 ? results : 0]);

  if (expected.length === 0) call.emit('cancelled');
  findInstances.mockClear();
  watches.owed('shop', 'later');
  await clock.advance(60_000);
  expect(findInstances).not.toHaveBeenCalled();
});
