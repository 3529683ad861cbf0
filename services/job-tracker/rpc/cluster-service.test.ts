import { EventEmitter } from 'node:events';
import { expect, it } from 'vitest';
import type { Handlers } from '../../../shared/grpc/handlers.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { ClusterView } from '../cluster/cluster-view.ts';
import { clusterService } from './cluster-service.ts';

it('sends the map again when nothing changes for long, until the watcher leaves', async () => {
  const clock = new VirtualClock();
  const handlers = { serverStream: (serve: unknown) => serve } as unknown as Handlers;
  let changed = (): void => undefined;
  const view = {
    map: { version: 1 },
    stale: false,
    onChange: (listener: () => void) => {
      changed = listener;
      return () => undefined;
    },
  } as unknown as ClusterView;
  const written: number[] = [];
  const call = Object.assign(new EventEmitter(), { write: () => written.push(clock.now()) > 0 });
  const { WatchCluster } = clusterService(handlers, view, clock, silentLogger);
  const from = clock.now();
  (WatchCluster as unknown as (call: EventEmitter) => void)(call);
  await clock.advance(15_000);
  changed();
  await clock.advance(45_000);
  expect(written.map((at) => at - from)).toEqual([0, 15_000, 35_000, 55_000]);
  call.emit('cancelled');
  await clock.advance(60_000);
  expect(written).toHaveLength(4);
});

it('sends a watcher away while the tracker has no map, and keeps it once there is one', async () => {
  const clock = new VirtualClock();
  const handlers = { serverStream: (serve: unknown) => serve } as unknown as Handlers;
  const view = new ClusterView();
  view.judge(true, false);
  const { WatchCluster } = clusterService(handlers, view, clock, silentLogger);
  const watch = (): unknown[] => {
    const errors: unknown[] = [];
    const call = Object.assign(new EventEmitter(), {
      getPath: () => '/lts.v1.ClusterService/WatchCluster',
      write: () => true,
    }).on('error', (error) => errors.push(error));
    (WatchCluster as unknown as (call: EventEmitter) => void)(call);
    return errors;
  };
  const early = watch();
  await clock.advance(2_000);
  expect(early).toMatchObject([{ details: expect.stringContaining('watch another tracker') as string }]);
  const late = watch();
  view.update({ trackers: [], owners: [] } as never, 1);
  await clock.advance(60_000);
  expect(late).toEqual([]);
});
