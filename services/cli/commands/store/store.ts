import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { createLogger } from '../../../../shared/log/logger.ts';
import { registryKinds } from '../../../../shared/registry/registry.ts';
import {
  adoptStoreOf,
  copyStoreOf,
  migrateStore,
  openStoreTools,
  openToolsForChange,
} from '../../../job-tracker/app.ts';
import { formatRecord } from '../../output/output.ts';
import type { adoptOptions, backupOptions, setRegistryOptions } from './options.ts';
import type { StoreHandler } from './store-command.ts';

const log = createLogger('store', 'warn');

/** lts store check: checks the store, and exits with 1 if there are problems. */
export const checkStore: StoreHandler<object> = async ({ config, output }) => {
  const report = await (await openStoreTools(config, log)).check();
  const { store, identity, schema, registry, problems } = report;
  output.data(report, () =>
    formatRecord([
      ['store', store],
      ['store id', identity.storeId],
      ['cluster', identity.cluster],
      ['partitions', identity.partitions],
      ['schema', schema],
      ['registry', registry],
      ['state', problems.length === 0 ? 'OK' : 'problems found'],
      ...problems.map((problem): [string, string] => ['problem', problem]),
    ]),
  );
  return problems.length === 0 ? 'ok' : 'failed';
};

/** lts store backup: copies the store into one file. */
export const backupStore: StoreHandler<ValuesOf<typeof backupOptions>> = async ({ config, options, output }) => {
  const isStreamed = options.file === '-';
  if (isStreamed && config.store !== 'postgres')
    throw new LtsError('INVALID_ARGUMENT', '--file - is for PostgreSQL; name a file for the copy of an SQLite store');
  await (await openStoreTools(config, log)).backup(options.file);
  if (!isStreamed) output.data({ file: options.file }, () => `the store is copied to ${options.file}`);
  return 'ok';
};

/** lts store migrate: runs all migrations up to this version. */
export const runMigrate: StoreHandler<object> = async ({ config, output }) => {
  const ran = await migrateStore(config, log);
  output.data({ ran }, () => (ran.length === 0 ? 'the schema is up to date' : `ran ${ran.join(', ')}`));
  return 'ok';
};

/** lts store copy: copies an SQLite store into PostgreSQL, which trackers use from then on. */
export const runCopy: StoreHandler<object> = async ({ config, output }) => {
  const copied = await copyStoreOf(config, log);
  output.data({ copied }, () =>
    [
      `the store is copied: ${copied['schedule']} schedules, ${copied['live']} jobs that wait, ${copied['feedback']} owed results, ${copied['ended']} ended jobs`,
      'start the trackers with --store postgres from now on; the SQLite store stays as it is, and no tracker opens it',
    ].join('\n'),
  );
  return 'ok';
};

/** lts store adopt: makes this store the cluster's store, for trackers and workers. */
export const runAdopt: StoreHandler<ValuesOf<typeof adoptOptions>> = async ({ config, options, output }) => {
  const adopted = await adoptStoreOf(config, options, log);
  const { storeId, before, lastCommitAt, executing, dueRuns, dueSchedules } = adopted;
  const paused = adopted.pausedGroups.toSorted();
  const was =
    before === undefined ? 'it had none before' : before === storeId ? 'it did already' : `before, it used ${before}`;
  const said =
    config.zookeeper === undefined
      ? 'no ZooKeeper is configured, so nothing else had to change'
      : `cluster ${config.cluster} uses this store from now on; ${was}`;
  const next = options.paused
    ? [
        'No job starts until you resume its group, one at a time or with "lts queue resume --all":',
        ...paused.map((group) => `  lts queue resume ${group}`),
        ...adopted.pausedBefore.map((group) => `  ${group} was paused already`),
      ]
    : ['They start with the first JobTracker. To look at them first, run this command again with --paused.'];
  const counts = { executing, due_runs: dueRuns, due_schedules: dueSchedules };
  output.data(
    {
      store_id: storeId,
      before: before ?? null,
      last_commit_at: lastCommitAt,
      ...counts,
      paused,
      paused_before: adopted.pausedBefore,
    },
    () =>
      [
        `the epochs of ${storeId} are raised; ${said}`,
        formatRecord([
          ['last commit', commitTime(lastCommitAt)],
          ['runs on workers', executing],
          ['due runs', dueRuns],
          ['due schedules', dueSchedules],
        ]),
        ...next,
      ].join('\n'),
  );
  return 'ok';
};

/** lts store acknowledge: ends the problem STORE_REWOUND. */
export const runAcknowledge: StoreHandler<object> = async ({ config, output }) => {
  const losses = await (await openToolsForChange(config, log)).acknowledge();
  const acknowledged = losses.map((loss) => ({ noticed_at: loss.noticedAt, last_commit_at: loss.lastCommitAt }));
  const lines = losses.map((loss) => `acknowledged a rewind; last surviving commit: ${commitTime(loss.lastCommitAt)}`);
  output.data({ acknowledged }, () => lines.join('\n') || 'the store has no rewind to acknowledge');
  return 'ok';
};

function commitTime(at: number): string {
  return at === 0 ? 'none' : new Date(at).toISOString();
}

/** lts store set-registry: makes the store name another registry. */
export const runSetRegistry: StoreHandler<ValuesOf<typeof setRegistryOptions>> = async ({
  config,
  options,
  output,
}) => {
  const { registry } = config;
  if (registry === undefined)
    throw new LtsError('INVALID_ARGUMENT', `name the new registry with --registry: ${registryKinds.join(', ')}`);
  const before = await (await openToolsForChange(config, log)).setRegistry(registry, options.force);
  const was = before === undefined ? '' : before === registry ? ', as before' : ` in place of ${before}`;
  output.data({ registry, before: before ?? null }, () => `the store names the registry ${registry}${was}`);
  return 'ok';
};
