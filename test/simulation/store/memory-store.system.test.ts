import { queueStoreConformance } from '../../conformance/store/suite.ts';
import { MemoryDatabase } from './memory-database.ts';
import { MemoryStore } from './memory-store.ts';

/** The simulation is only valid if its store behaves like every other adapter. */
queueStoreConformance('memory', async () => {
  const db = new MemoryDatabase('test', 4, '00000000-0000-4000-8000-000000000000');
  const opened: MemoryStore[] = [];
  return {
    connect: ({ cluster = 'test', partitions = 4 } = {}) => {
      const store = new MemoryStore(db, { cluster, partitions });
      opened.push(store);
      return store;
    },
    destroy: async () => {
      for (const store of opened) await store.close();
    },
  };
});
