import { afterAll, beforeAll, expect, it } from 'vitest';
import { silentLogger } from '../../shared/log/logger.ts';
import { ZooKeeperRegistry } from '../../shared/registry/registries/zookeeper/zookeeper-registry.ts';
import type { RegistryState } from '../../shared/registry/registry.ts';
import { eventually } from '../kit/eventually.ts';
import { ZooKeeperServer } from '../kit/zookeeper.ts';
import { memberNamed } from './registry.ts';

let servers: ZooKeeperServer[] = [];

beforeAll(async () => {
  servers = await ZooKeeperServer.startEnsemble(3);
});
afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
});

it('sessions, members and places survive when three servers are killed one after another', async () => {
  const connect = servers.map((server) => server.connect).join();
  const states: RegistryState[] = [];
  const make = async (id: string) => {
    const registry = new ZooKeeperRegistry({ connect, cluster: 'c', sessionTimeoutMs: 5_000, log: silentLogger });
    registry.onState((state) => states.push(state));
    await registry.start();
    const registration = registry.register(memberNamed(id));
    const election = registry.elect('lead', id);
    await registration.ready();
    await eventually(() => election.sequence !== undefined);
    return { registry, registration, election };
  };
  const [a, b] = [await make('a'), await make('b')];
  await eventually(() => a.election.leading);
  for (const server of servers) {
    await server.kill();
    await eventually(async () => a.election.leading && (await b.registry.electionNodes('lead')).length === 2);
    await server.restart();
  }
  expect([a.election.sequence, b.election.sequence]).toEqual([0, 1]);
  expect(b.election.leading).toBe(false);
  expect(states).toContain('SUSPENDED');
  await Promise.all([a.registry.close(), b.registry.close()]);
});
