import { describe, expect, it } from 'vitest';
import { silentLogger } from '../../../shared/log/logger.ts';
import { LocalRegistry } from '../../../shared/registry/registries/local.ts';
import { LocalRegistryHub } from '../../../shared/registry/registries/local-hub.ts';
import { settle, VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { DrainedNodes } from './drained-nodes.ts';

const anyone = (): void => undefined;

function follower(hub: LocalRegistryHub): { nodes: DrainedNodes; changes: () => number } {
  const nodes = new DrainedNodes(new LocalRegistry(hub), new VirtualClock(), silentLogger);
  let changes = 0;
  nodes.follow(() => changes++);
  return { nodes, changes: () => changes };
}

describe('DrainedNodes', () => {
  it('shares one list between all trackers, and reports changes', async () => {
    const hub = new LocalRegistryHub();
    const [here, there] = [follower(hub), follower(hub)];
    expect(here.nodes.known).toBe(false);
    await settle();
    expect(here.nodes.known).toBe(true);
    expect(
      await Promise.all([here.nodes.drain({ nodeId: 'w1' }, anyone), there.nodes.drain({ nodeId: 'w2' }, anyone)]),
    ).toEqual([true, true]);
    await settle();
    for (const { nodes } of [here, there])
      expect(nodes.byUser.map(({ nodeId }) => nodeId).toSorted()).toEqual(['w1', 'w2']);
    expect(await there.nodes.drain({ nodeId: 'w1' }, anyone)).toBe(false);
    expect(await there.nodes.undrain('w1', () => true)).toBe(true);
    expect(await there.nodes.undrain('w1', () => true)).toBe(false);
    await settle();
    expect([here.nodes.has('w1'), here.nodes.has('w2')]).toEqual([false, true]);
    expect(here.changes()).toBeGreaterThanOrEqual(3);
  });

  it('distinguishes nodes that shut down from drained ones, and forgets nodes that have left', async () => {
    const { nodes } = follower(new LocalRegistryHub());
    await nodes.leaving('a', 'a-1', () => true);
    await nodes.leaving('b', 'b-1', (incarnation) => incarnation !== 'a-1');
    await settle();
    expect([nodes.isLeaving('a-1'), nodes.isLeaving('b-1'), nodes.has('b')]).toEqual([false, true, false]);
    expect(nodes.byUser).toEqual([]);
    expect(await nodes.undrain('b', () => true)).toBe(false);
  });

  it.each([
    ['no JSON', 'x'],
    ['another form', '{"a":1}'],
    ['too many', JSON.stringify(Array.from({ length: 1_001 }, () => ({ nodeId: 'w', incarnation: '', since: 0 })))],
  ])('treats no node as drained when the list cannot be read: %s', async (_what, text) => {
    const hub = new LocalRegistryHub();
    await new LocalRegistry(hub).document('drained').write(Buffer.from(text), 'create');
    const { nodes } = follower(hub);
    await settle();
    expect([nodes.known, nodes.byUser.length]).toEqual([true, 0]);
    await nodes.drain({ nodeId: 'w1' }, anyone);
    await settle();
    expect(nodes.has('w1')).toBe(true);
  });

  it('logs that the list cannot be read, without its text', async () => {
    const hub = new LocalRegistryHub();
    const registry = new LocalRegistry(hub);
    await registry
      .document('drained')
      .write(Buffer.from(JSON.stringify(Array.from({ length: 2_000 }, () => 'secret'))), 'create');
    const told: unknown[] = [];
    new DrainedNodes(registry, new VirtualClock(), {
      ...silentLogger,
      error: (_event, fields) => void told.push(fields),
    }).follow(() => undefined);
    await settle();
    expect(told).toEqual([{ what: expect.stringContaining('cannot be read') }]);
  });

  it('refuses to drain more than 1,000 nodes', async () => {
    const hub = new LocalRegistryHub();
    const full = Array.from({ length: 1_000 }, (_, i) => ({ nodeId: `w${i}`, incarnation: '', since: 0 }));
    await new LocalRegistry(hub).document('drained').write(Buffer.from(JSON.stringify(full)), 'create');
    await expect(follower(hub).nodes.drain({ nodeId: 'one more' }, anyone)).rejects.toMatchObject({
      reason: 'INVALID_ARGUMENT',
    });
  });
});
