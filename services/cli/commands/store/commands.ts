import { adoptOptions, backupOptions, setRegistryOptions } from './options.ts';
import { type StoreCommand, storeCommand } from './store-command.ts';

/** Help text of `lts store`. */
export const storeNoun =
  'The store itself: check, backup, migrate, copy, adopt, acknowledge, set-registry. Uses the settings of the JobTracker, but calls none.';

/** Commands that open the store directly, with the settings of the JobTracker. */
export const storeCommands: readonly StoreCommand[] = [
  storeCommand({
    name: 'check',
    description: 'Checks the identity of the store and whether its data is intact. Changes nothing.',
    options: {},
    examples: ['lts store check --data-dir ./data', 'LTS_POSTGRES_URL=… lts store check --store postgres'],
    exitMeanings: { ok: 'The store is intact.', failed: 'The store has problems, or the command failed.' },
    handler: async () => (await import('./store.ts')).checkStore,
  }),
  storeCommand({
    name: 'backup',
    description: 'Writes a consistent snapshot of the store to a file. Trackers can keep running.',
    options: backupOptions,
    examples: ['lts store backup --data-dir ./data --file queue-backup.db'],
    handler: async () => (await import('./store.ts')).backupStore,
  }),
  storeCommand({
    name: 'migrate',
    description: 'Runs all migrations, including those that remove what an older tracker needs.',
    options: {},
    examples: ['lts store migrate --data-dir ./data'],
    handler: async () => (await import('./store.ts')).runMigrate,
  }),
  storeCommand({
    name: 'copy',
    description:
      'Moves an SQLite store into an empty PostgreSQL while no tracker runs: schedules, waiting jobs, undelivered results, limits, and ended jobs.',
    options: {},
    examples: ['lts store copy --data-dir ./data --store postgres --postgres-url postgres://lts@db/lts'],
    handler: async () => (await import('./store.ts')).runCopy,
  }),
  storeCommand({
    name: 'adopt',
    description:
      'Registers a restored backup as the store of the cluster, so that running workers accept its older data.',
    options: adoptOptions,
    examples: [
      'lts store adopt --zookeeper 127.0.0.1:2181 --data-dir ./restored',
      'lts store adopt --data-dir ./data --paused',
    ],
    handler: async () => (await import('./store.ts')).runAdopt,
  }),
  storeCommand({
    name: 'acknowledge',
    description:
      'Closes the problems STORE_REWOUND and STORE_MOVED, once you have checked what a restore or a failover has lost. Trackers can keep running.',
    options: {},
    examples: ['lts store acknowledge --data-dir ./data', 'LTS_POSTGRES_URL=… lts store acknowledge --store postgres'],
    handler: async () => (await import('./store.ts')).runAcknowledge,
  }),
  storeCommand({
    name: 'set-registry',
    description:
      'Records in the store that the cluster uses the registry given by --registry. Stop all trackers first. Afterwards, trackers with another registry refuse to start.',
    options: setRegistryOptions,
    examples: ['LTS_POSTGRES_URL=… lts store set-registry --store postgres --registry postgres'],
    handler: async () => (await import('./store.ts')).runSetRegistry,
  }),
];
