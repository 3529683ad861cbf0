import { bool, choice, path } from '../../../../shared/config/kinds.js';
import {
  defineSettings,
  type SettingFields,
  type Settings,
  type ValuesOf,
} from '../../../../shared/config/settings.js';
import { type JobTrackerConfig, jobTrackerSettings } from '../../../job-tracker/config.js';
import type { ExitName } from '../../exit-codes.js';
import type { Output } from '../../output/output.js';
import { processSettings } from '../../options/process-settings.js';

/** What a handler of a command that works on a store gets. */
export interface StoreCall<Options> {
  /** Settings of the tracker, from the same places as the tracker's. */
  config: JobTrackerConfig;
  options: Options;
  output: Output;
}

/** Runs the command and returns how it ended. Throws LtsError. */
export type StoreHandler<Options> = (call: StoreCall<Options>) => Promise<ExitName>;

/** A command that works on a store without a server: `lts store <name>`. */
export interface StoreCommand {
  name: string;
  description: string;
  options: SettingFields;
  examples: readonly string[];
  handler: () => Promise<StoreHandler<never>>;
}

function storeCommand<const F extends SettingFields>(
  row: Omit<StoreCommand, 'handler' | 'options'> & { options: F; handler: () => Promise<StoreHandler<ValuesOf<F>>> },
): StoreCommand {
  return row;
}

/** How data is printed; of every one of them. */
export const outputSettings = defineSettings({
  output: { schema: choice(['table', 'json']), default: 'table', description: 'Format in which data is printed.' },
});

const { cluster, zookeeper, zookeeperTls, store, dataDir, postgresUrl, postgresPooled, requireSyncReplica, lockWait } =
  jobTrackerSettings.fields;

/** All settings of a tracker's process: its file may hold any of them. */
export const trackerSettings = {
  fields: { ...jobTrackerSettings.fields, ...processSettings.fields },
  checks: jobTrackerSettings.checks,
};

/** The tracker's settings that identify the store. Others are accepted and ignored. */
export const storeSettings: Settings = {
  fields: {
    cluster,
    zookeeper,
    zookeeperTls,
    store,
    dataDir,
    postgresUrl,
    postgresPooled,
    requireSyncReplica,
    lockWait,
  },
  checks: [],
};

export const checkOptions = {} as const satisfies SettingFields;
export const migrateOptions = {} as const satisfies SettingFields;
export const copyOptions = {} as const satisfies SettingFields;
export const backupOptions = {
  file: {
    schema: path('file'),
    required: true,
    description: 'File for the copy. It must not exist yet. With PostgreSQL, - is standard output.',
  },
} as const satisfies SettingFields;
export const adoptOptions = {
  force: { schema: bool(), default: false, description: 'Adopts the store even if trackers are registered.' },
} as const satisfies SettingFields;

/** Every command that works on a store by itself, by the settings of the JobTracker. */
export const storeCommands: readonly StoreCommand[] = [
  storeCommand({
    name: 'check',
    description: 'Checks the identity of the store and whether its data is intact. Changes nothing.',
    options: checkOptions,
    examples: ['lts store check --data-dir ./data', 'LTS_POSTGRES_URL=… lts store check --store postgres'],
    handler: async () => (await import('./store.js')).checkStore,
  }),
  storeCommand({
    name: 'backup',
    description: 'Copies the store into a file, as it is at one moment. Trackers can keep running.',
    options: backupOptions,
    examples: ['lts store backup --data-dir ./data --file queue-backup.db'],
    handler: async () => (await import('./store.js')).backupStore,
  }),
  storeCommand({
    name: 'migrate',
    description: 'Runs all migrations, also those that remove what an older tracker needs.',
    options: migrateOptions,
    examples: [],
    handler: async () => (await import('./store.js')).migrateTheStore,
  }),
  storeCommand({
    name: 'copy',
    description:
      'Moves an SQLite store into an empty PostgreSQL while no tracker runs: schedules, waiting jobs, undelivered results, limits, and ended jobs.',
    options: copyOptions,
    examples: ['lts store copy --data-dir ./data --store postgres --postgres-url postgres://lts@db/lts'],
    handler: async () => (await import('./store.js')).copyTheStore,
  }),
  storeCommand({
    name: 'adopt',
    description:
      'Use this after a restore. Makes this store the one of the cluster in ZooKeeper, if there is one, and lets workers accept it although they have seen a later state.',
    options: adoptOptions,
    examples: ['lts store adopt --zookeeper 127.0.0.1:2181 --data-dir ./restored', 'lts store adopt --data-dir ./data'],
    handler: async () => (await import('./store.js')).adoptTheStore,
  }),
];
