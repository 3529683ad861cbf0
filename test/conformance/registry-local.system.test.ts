import { LocalRegistry } from '../../shared/registry/registries/local.js';
import { LocalRegistryHub } from '../../shared/registry/registries/local-hub.js';
import { registryConformance } from './registry.js';

registryConformance('local', async () => {
  const hubs = new Map<string, LocalRegistryHub>();
  return {
    make: async (cluster) => {
      const hub = hubs.get(cluster) ?? new LocalRegistryHub();
      hubs.set(cluster, hub);
      const registry = new LocalRegistry(hub);
      await registry.start();
      return {
        registry,
        interrupt: () => registry.suspend(),
        heal: () => registry.resume(),
        expire: async () => registry.expire(),
      };
    },
    close: async () => undefined,
  };
});
