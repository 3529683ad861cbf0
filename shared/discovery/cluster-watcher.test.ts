import { Server, type ServerWritableStream } from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';
import { eventually } from '../../test/kit/eventually.ts';
import { lastingPort } from '../../test/kit/ports.ts';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { contract } from '../grpc/contract.ts';
import type { ClusterMap } from '../grpc/generated/lts/v1/ClusterMap.ts';
import type { WatchClusterResponse } from '../grpc/generated/lts/v1/WatchClusterResponse.ts';
import { createServer, listen } from '../grpc/listen.ts';
import { type Logger, silentLogger } from '../log/logger.ts';
import { partitionOf } from '../partition.ts';
import type { Registry } from '../registry/registry.ts';
import { ClusterWatcher, type ClusterWatcherOptions } from './cluster-watcher.ts';

type Stream = ServerWritableStream<unknown, WatchClusterResponse>;

/** A tracker that only serves WatchCluster. */
class FakeTracker {
  readonly streams = new Set<Stream>();
  readonly #server: Server = createServer();
  address = '';
  opened = 0;
  map: ClusterMap | undefined;

  async start(port = 0): Promise<this> {
    this.#server.addService(contract.ClusterService.service, {
      watchCluster: (call: Stream) => {
        this.opened++;
        this.streams.add(call);
        call.on('cancelled', () => this.streams.delete(call));
        if (this.map !== undefined) call.write({ map: this.map });
      },
    });
    this.address = `127.0.0.1:${await listen(this.#server, '127.0.0.1', port)}`;
    return this;
  }

  send(map: ClusterMap): void {
    this.map = map;
    for (const stream of this.streams) stream.write({ map });
  }

  stop(): void {
    this.#server.forceShutdown();
  }
}

function mapOf(version: number, owner: string, ...others: string[]): ClusterMap {
  const trackers = [owner, ...others].map((address) => ({ node_id: `at-${address}`, address }));
  return {
    version,
    partitions: 4,
    trackers,
    owners: [0, 1, 2, 3].map((partition) => ({ partition, node_id: `at-${owner}` })),
  };
}

const trackers: FakeTracker[] = [];
const watchers: ClusterWatcher[] = [];

afterEach(() => {
  for (const watcher of watchers.splice(0)) watcher.close();
  for (const tracker of trackers.splice(0)) tracker.stop();
});

async function tracker(): Promise<FakeTracker> {
  const started = await new FakeTracker().start();
  trackers.push(started);
  return started;
}

/** For tests with a silent tracker. For all others the time is one that no busy machine needs. */
const soonMs = 300;

function watch(options: Partial<ClusterWatcherOptions>): ClusterWatcher {
  const watcher = new ClusterWatcher({ log: silentLogger, mapTimeoutMs: 20_000, ...options });
  watchers.push(watcher);
  return watcher;
}

/** Remembers what is told of searches that found none, and that one was found. */
function listening(): { log: Logger; missing: { tried: string[] }[]; found: unknown[] } {
  const missing: { tried: string[] }[] = [];
  const found: unknown[] = [];
  const log: Logger = {
    ...silentLogger,
    warn: (event, fields) => {
      if (event === 'tracker.missing') missing.push(fields as { tried: string[] });
    },
    info: (event, fields) => {
      if (event === 'stream.connected') found.push(fields);
    },
  };
  return { log, missing, found };
}

describe('ClusterWatcher', () => {
  it('knows owners from the map, accepts newer maps and ignores older ones', async () => {
    const one = await tracker();
    one.map = mapOf(5, '10.0.0.1:7401');
    const watcher = watch({ trackers: [one.address] });
    let changes = 0;
    watcher.onChange(() => changes++);
    expect(watcher.ownerOf('g')).toBeUndefined();
    await eventually(() => watcher.ownerOf('g') === '10.0.0.1:7401');
    expect(watcher.trackers).toEqual(['10.0.0.1:7401', one.address]);
    one.send(mapOf(3, '10.0.0.3:7401'));
    one.send(mapOf(6, '10.0.0.6:7401'));
    await eventually(() => watcher.map?.version === 6);
    expect(changes).toBe(3);
    expect(watcher.ownerOf('g')).toBe('10.0.0.6:7401');
  });

  it('finds the owner of each partition by the hash of the group', async () => {
    const one = await tracker();
    one.map = { ...mapOf(1, 'a:1', 'b:2'), owners: [{ partition: partitionOf('g', 4), node_id: 'at-b:2' }] };
    const watcher = watch({ trackers: [one.address] });
    await eventually(() => watcher.ownerOf('g') === 'b:2');
    const orphan = ['h', 'i', 'j', 'k', 'l'].find((group) => partitionOf(group, 4) !== partitionOf('g', 4));
    expect(orphan).toBeDefined();
    expect(watcher.ownerOf(orphan ?? '')).toBeUndefined();
  });

  it('follows hints until a newer map comes, and forgets those to dead trackers', async () => {
    const one = await tracker();
    one.map = mapOf(1, 'a:1');
    const watcher = watch({ trackers: [one.address] });
    watcher.recordOwner('g', 'early:1');
    expect(watcher.ownerOf('g')).toBe('early:1');
    await eventually(() => watcher.ownerOf('g') === 'a:1');
    watcher.recordOwner('g', 'b:2');
    watcher.recordOwner('g', '');
    watcher.recordOwner('g', 'unix:/etc/passwd');
    expect(watcher.ownerOf('g')).toBe('b:2');
    watcher.recordUnreachable('b:2');
    expect(watcher.ownerOf('g')).toBe('a:1');
    watcher.recordOwner('g', 'b:2');
    watcher.forgetOwner('b:2');
    expect(watcher.ownerOf('g')).toBe('a:1');
    watcher.forgetOwner(one.address);
    expect(one.streams.size).toBe(1);
    watcher.recordOwner('g', 'b:2');
    one.send(mapOf(2, 'c:3'));
    await eventually(() => watcher.ownerOf('g') === 'c:3');
  });

  it('drops a hint from a tracker that had not seen the newest map yet', async () => {
    const [one, two] = [await tracker(), await tracker()];
    one.map = two.map = mapOf(2, one.address);
    const watcher = watch({ trackers: [one.address, two.address] });
    await eventually(() => watcher.connected);
    const routes: (string | undefined)[] = [];
    watcher.onChange(() => routes.push(watcher.ownerOf('g')));
    watcher.recordOwner('g', 'displaced:1');
    await eventually(() => routes.length > 1);
    expect(routes).toEqual(['displaced:1', one.address]);
  });

  it('keeps the route of a hint if the watched tracker is the one with an old map', async () => {
    const [one, two] = [await tracker(), await tracker()];
    [one.map, two.map] = [mapOf(1, one.address), mapOf(2, two.address)];
    const watcher = watch({ trackers: [one.address, two.address] });
    await eventually(() => watcher.mapVersion === 1);
    const routes = new Set<string | undefined>();
    watcher.onChange(() => routes.add(watcher.ownerOf('g')));
    watcher.recordOwner('g', two.address);
    await eventually(() => watcher.mapVersion === 2);
    expect([...routes]).toEqual([two.address]);
  });

  it('gets the map even if many others of its process watch the same tracker', async () => {
    const one = await tracker();
    one.map = mapOf(1, 'a:1');
    // The server takes 256 streams per connection.
    const many = Array.from({ length: 260 }, () => watch({ trackers: [one.address] }));
    await eventually(() => many.every(({ connected }) => connected));
    expect(many.map((each) => each.ownerOf('g'))).toEqual(many.map(() => 'a:1'));
  });

  it('watches the next tracker when one is silent, refuses the call or ends the stream', async () => {
    const silent = await tracker();
    const good = await tracker();
    good.map = mapOf(1, 'a:1');
    const watcher = watch({
      trackers: [silent.address, `127.0.0.1:${await lastingPort()}`, good.address],
      mapTimeoutMs: soonMs,
    });
    await eventually(() => watcher.connected);
    expect(silent.opened).toBeGreaterThan(0);
    silent.map = mapOf(2, 'b:2');
    for (const stream of good.streams) stream.end();
    good.stop();
    await eventually(() => watcher.ownerOf('g') === 'b:2');
  });

  it('connects to a tracker whose first map always takes longer than the first timeout', async () => {
    const [slow, clock] = [await tracker(), new VirtualClock()];
    const watcher = watch({ trackers: [slow.address], clock, mapTimeoutMs: 2_000 });
    for (const tries of [1, 2, 3]) {
      await eventually(() => slow.opened === tries);
      await clock.advance(2_200);
    }
    await eventually(() => slow.opened === 4);
    await clock.advance(3_000);
    slow.send(mapOf(1, 'a:1'));
    await eventually(() => watcher.connected);
    expect(slow.opened).toBe(4);
  });

  it('leaves a tracker that does not answer calls for another one, although its stream is open', async () => {
    const [first, second] = [await tracker(), await tracker()];
    first.map = mapOf(1, first.address, second.address);
    second.map = mapOf(2, second.address, first.address);
    const watcher = watch({ trackers: [first.address, second.address] });
    await eventually(() => watcher.ownerOf('g') === first.address);
    watcher.recordUnreachable(second.address);
    expect(first.streams.size).toBe(1);
    watcher.recordUnreachable(first.address);
    await eventually(() => watcher.ownerOf('g') === second.address);
    await eventually(() => first.streams.size === 0);
  });

  it('watches a tracker again that was away', async () => {
    const port = await lastingPort();
    const watcher = watch({ trackers: [`127.0.0.1:${port}`] });
    const late = new FakeTracker();
    trackers.push(late);
    late.map = mapOf(1, 'a:1');
    await late.start(port);
    await eventually(() => watcher.connected);
    late.stop();
    await eventually(() => !watcher.connected);
    const again = new FakeTracker();
    trackers.push(again);
    again.map = mapOf(2, 'b:2');
    await again.start(port);
    await eventually(() => watcher.connected);
    expect(watcher.ownerOf('g')).toBe('b:2');
  });

  it('accepts smaller versions of the map once they persist', async () => {
    const one = await tracker();
    one.map = mapOf(9, 'a:1');
    const watcher = watch({ trackers: [one.address], settleMs: 200 });
    await eventually(() => watcher.map?.version === 9);
    one.send(mapOf(1, 'b:2'));
    await eventually(() => watcher.map?.version === 1);
    expect(watcher.ownerOf('g')).toBe('b:2');
  });

  it('learns trackers from the registry, also later ones', async () => {
    const one = await tracker();
    one.map = mapOf(1, 'a:1');
    let tell: ((members: never[]) => void) | undefined;
    const registry: Pick<Registry, 'watchMembers'> = {
      watchMembers: (kind, listener) => {
        expect(kind).toBe('job-tracker');
        tell = listener;
        return { close: () => undefined };
      },
    };
    const watcher = watch({ registry });
    expect(watcher.trackers).toEqual([]);
    tell?.([{ address: one.address }, { address: 'not an address' }] as never[]);
    expect(watcher.trackers).toEqual([one.address]);
    await eventually(() => watcher.connected);
  });

  it('logs that no tracker answers, with the reason of each address, and that one answers at last', async () => {
    const port = await lastingPort();
    const silent = await tracker();
    const other = new Server();
    const gateway = `127.0.0.1:${await listen(other, '127.0.0.1', 0)}`;
    const { log, missing, found } = listening();
    watch({ trackers: [`127.0.0.1:${port}`, silent.address, gateway], log, mapTimeoutMs: soonMs });
    await eventually(() => missing.length > 0);
    other.forceShutdown();
    expect(missing[0]?.tried).toEqual([
      expect.stringMatching(`^127\\.0\\.0\\.1:${port}: .*ECONNREFUSED`),
      `${silent.address}: no answer within ${soonMs} ms`,
      expect.stringContaining(`${gateway}: the server at ${gateway} is older than this release`),
    ]);
    expect(found).toEqual([]);
    silent.map = mapOf(1, 'a:1');
    await eventually(() => found.length > 0);
    expect(found).toEqual([expect.objectContaining({ address: silent.address })]);
    expect(missing).toHaveLength(1);
  });

  it('logs that the registry has no tracker, or has not answered', async () => {
    const { log, missing } = listening();
    const close = (): void => undefined;
    watch({ log, registry: { watchMembers: () => ({ close }) } });
    watch({ log, registry: { watchMembers: (_, listener) => (listener([]), { close }) } });
    await eventually(() => missing.length === 2);
    expect(missing.map(({ tried }) => tried)).toEqual([
      ['the registry (ZooKeeper) has not answered yet'],
      ['the registry (ZooKeeper) has no JobTracker of this cluster'],
    ]);
  });

  it('logs nothing while a tracker answers, or after it is closed', async () => {
    const one = await tracker();
    one.map = mapOf(1, one.address);
    const { log, missing, found } = listening();
    const clock = new VirtualClock();
    watch({ trackers: [one.address], log, clock });
    watch({ trackers: [`127.0.0.1:${await lastingPort()}`], log, clock }).close();
    await eventually(() => found.length > 0);
    await clock.advance(60_000);
    expect(missing).toEqual([]);
  });

  it('logs that a known tracker stays away', async () => {
    const one = await tracker();
    one.map = mapOf(1, one.address);
    const { log, missing, found } = listening();
    watch({ trackers: [one.address], log });
    await eventually(() => found.length > 0);
    one.stop();
    await eventually(() => missing.length > 0);
    expect(missing[0]?.tried).toEqual([expect.stringMatching(`^${one.address}: .*ECONNREFUSED`)]);
  });
});
