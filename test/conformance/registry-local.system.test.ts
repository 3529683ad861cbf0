import { LocalRegistry } from '../../shared/registry/registries/local.ts';
import { LocalRegistryHub } from '../../shared/registry/registries/local-hub.ts';
import { registryConformance } from './registry.ts';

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
