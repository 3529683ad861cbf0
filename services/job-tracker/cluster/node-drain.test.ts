import { beforeEach, describe, expect, it } from 'vitest';
import { GroupSet } from '../../../shared/access/group-set.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { LocalRegistryHub } from '../../../shared/registry/registries/local-hub.ts';
import { LocalRegistry } from '../../../shared/registry/registries/local.ts';
import { settle, VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { DrainedNodes } from './drained-nodes.ts';
import { NodeDrain } from './node-drain.ts';

describe('NodeDrain', () => {
  let hub: LocalRegistryHub;
  let nodes: DrainedNodes;
  let drain: NodeDrain;
  let trackers: string[];

  beforeEach(() => {
    hub = new LocalRegistryHub();
    trackers = ['a', 'b'];
    nodes = drained();
    nodes.follow(() => undefined);
    drain = drainBy(nodes);
  });

  const drained = (): DrainedNodes => new DrainedNodes(new LocalRegistry(hub), new VirtualClock(), silentLogger);
  const drainBy = (known: DrainedNodes): NodeDrain =>
    new NodeDrain(known, {
      trackers: () => trackers.map((nodeId) => ({ nodeId, incarnation: `${nodeId}-1`, address: '' })),
      workers: () => ['w1', 'w2'].map((nodeId) => ({ nodeId, group: 'g' })),
    });
  /** A tracker that has heard of no drain. */
  const notToldYet = (): NodeDrain => drainBy(drained());

  it('lets the operator of a group drain no tracker or foreign worker, even by the id of an own worker', async () => {
    const known = drained();
    known.follow(() => undefined);
    const workers = [
      { nodeId: 'a', group: 'shop' },
      { nodeId: 'a', group: 'bank' },
      { nodeId: 'secret', group: 'bank' },
    ];
    const own = new NodeDrain(known, {
      trackers: () => [{ nodeId: 'a', incarnation: 'a-1', address: '' }],
      workers: () => workers,
    });
    const [shop, bank] = [new GroupSet(['shop']), new GroupSet(['bank'])];
    expect(await own.drain('a', shop)).toBe(true);
    expect(await own.undrain('a', bank)).toBe(false);
    await settle();
    expect([known.has('a', 'shop'), known.has('a', 'bank'), known.has('a')]).toEqual([true, false, false]);
    await expect(own.drain('secret', shop)).rejects.toThrow(/known are a$/);
    await own.drain('secret');
    await settle();
    await expect(own.undrain('secret', bank)).rejects.toMatchObject({ reason: 'NOT_PERMITTED' });
    expect(await own.undrain('a')).toBe(true);
  });

  it('drains trackers and workers, and lists the known nodes when an id is unknown', async () => {
    expect(await drain.drain('a')).toBe(true);
    expect(await drain.drain('w1')).toBe(true);
    expect(await drain.drain('w1')).toBe(false);
    await expect(drain.drain('w3')).rejects.toMatchObject({
      reason: 'NOT_FOUND',
      message: expect.stringContaining('a, b, w1, w2'),
    });
    await expect(drain.drain('')).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
  });

  it('refuses to drain the last tracker that takes partitions', async () => {
    await drain.drain('a');
    await settle();
    await expect(drain.drain('b')).rejects.toMatchObject({ reason: 'LAST_TRACKER' });
    expect(drain.ignored).toBe(false);
    trackers = ['a'];
    expect(drain.ignored).toBe(true);
  });

  it('refuses to drain the last tracker also when several are drained at the same time', async () => {
    trackers = ['a', 'b', 'c'];
    const all = await Promise.allSettled(trackers.map((nodeId) => notToldYet().drain(nodeId)));
    await settle();
    expect(all.filter(({ status }) => status === 'fulfilled')).toHaveLength(2);
    expect(all.find((each) => each.status === 'rejected')).toMatchObject({ reason: { reason: 'LAST_TRACKER' } });
    expect(nodes.byUser).toHaveLength(2);
    const [last] = nodes.byUser;
    expect(await drain.drain(last?.nodeId ?? '')).toBe(false);
  });

  it('does not count trackers that are shutting down', async () => {
    await nodes.leaving('b', 'b-1', () => true);
    await settle();
    await expect(drain.drain('a')).rejects.toMatchObject({ reason: 'LAST_TRACKER' });
  });

  it('undrains also a node that is away, and lists the drained nodes when another is named', async () => {
    await drain.drain('w1');
    await drain.drain('w2');
    await settle();
    trackers = [];
    expect(await new NodeDrain(nodes, { trackers: () => [], workers: () => [] }).undrain('w1')).toBe(true);
    expect(await drain.undrain('w1')).toBe(false);
    await settle();
    await expect(drain.undrain('w3')).rejects.toMatchObject({
      reason: 'NOT_FOUND',
      message: expect.stringContaining('drained nodes: w2'),
    });
  });
});
