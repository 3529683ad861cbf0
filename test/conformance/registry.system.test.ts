import { ZooKeeperServer } from '../kit/zookeeper.ts';
import { registryConformance } from './registry.ts';
import { type ProxiedRegistry, proxiedRegistry } from './registry-on-zookeeper.ts';

registryConformance('ZooKeeper', async () => {
  const server = await ZooKeeperServer.start();
  const made: ProxiedRegistry[] = [];
  return {
    make: async (cluster) => {
      const one = await proxiedRegistry(server.port, cluster, { sessionTimeoutMs: 4_000 });
      made.push(one);
      return one;
    },
    close: async () => {
      for (const one of made) await one.close();
      await server.stop();
    },
  };
});
