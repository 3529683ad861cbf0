import { bool, choice, path } from '../../../../shared/config/kinds.ts';
import { defineSettings, type SettingFields, type Settings } from '../../../../shared/config/settings.ts';
import { jobTrackerSettings } from '../../../job-tracker/config.ts';
import { processSettings } from '../../options/process-settings.ts';

/** The --output option of all store commands. */
export const outputSettings = defineSettings({
  output: { schema: choice(['table', 'json']), default: 'table', description: 'Output format.' },
});

const { cluster, zookeeper, zookeeperTls, store, dataDir, postgresUrl, postgresPooled, requireSyncReplica, lockWait } =
  jobTrackerSettings.fields;

/** All settings of a tracker process, since its config file may hold any of them. */
export const trackerSettings = {
  fields: { ...jobTrackerSettings.fields, ...processSettings.fields },
  checks: jobTrackerSettings.checks,
};

/** The tracker's settings that identify the store. Others are accepted and ignored. */
export const storeSettings: Settings = {
  fields: {
    cluster,
    registry: jobTrackerSettings.fields.registry,
    zookeeper,
    zookeeperTls,
    zookeeperLogin: jobTrackerSettings.fields.zookeeperLogin,
    store,
    dataDir,
    postgresUrl,
    postgresPasswordFile: jobTrackerSettings.fields.postgresPasswordFile,
    postgresPooled,
    requireSyncReplica,
    lockWait,
  },
  checks: [],
};

export const backupOptions = {
  file: {
    schema: path('file'),
    required: true,
    description: 'File for the copy. It must not exist yet. With PostgreSQL, - is standard output.',
  },
} as const satisfies SettingFields;

export const adoptOptions = {
  force: {
    schema: bool(),
    default: false,
    description:
      'Adopts the store even if trackers are registered, or if a tracker has marked its database server as a former primary.',
  },
  paused: {
    schema: bool(),
    default: false,
    description: 'Pauses all groups of the store, so that no job starts until lts queue resume.',
  },
} as const satisfies SettingFields;

export const setRegistryOptions = {
  force: {
    schema: bool(),
    default: false,
    description:
      'Changes the registry even if the store says that trackers own partitions, as it does after they were killed or after a restore.',
  },
} as const satisfies SettingFields;
