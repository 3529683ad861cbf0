import { ZooKeeperServer } from '../kit/zookeeper.js';
import { registryConformance } from './registry.js';
import { type ProxiedRegistry, proxiedRegistry } from './registry-on-zookeeper.js';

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
