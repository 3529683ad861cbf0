import type { Logger } from '../../../../shared/log/logger.js';
import type { Registry, RegistryKind } from '../../../../shared/registry/registry.js';
import type { Clock } from '../../../../shared/time/clock.js';
import type { DurabilitySetting } from '../durability-settings.js';
import type { QueueStore } from '../queue-store.js';
import type { Timelines } from '../rewinds.js';
import type { StoreTools } from '../store-tools.js';
import type { Copied } from '../copy/copy-store.js';
import { serverName } from './connections/connection.js';
import { postgresUrlOf } from './connections/password-file.js';
import { forgetTimelines, loadTimelines, timelinesOf } from './connections/timelines.js';
import { migrations, presentVersions } from './migrate.js';
import { onConnection } from './open.js';
import { createPostgresStore } from './postgres-store.js';
import type { ProcessLeaseOptions } from './process-lease.js';

/** The settings of a tracker that concern PostgreSQL. */
interface PostgresSettings extends Record<'postgresUrl' | 'postgresPasswordFile' | 'nodeId', string | undefined> {
  postgresPooled: boolean;
  postgresFixedSchema: boolean;
  requireSyncReplica: boolean;
  acceptOff: readonly DurabilitySetting[];
  cluster: string;
  dataDir: string;
  retention: number;
  retentionSize: number | undefined;
}

/** The parts that work on one PostgreSQL. Each is loaded at its first use. */
export interface ConfiguredPostgres {
  timelines: Timelines;
  forgetTimelines(): void;
  store(partitions: number, registry: RegistryKind, lock: ProcessLeaseOptions | undefined): QueueStore;
  registry(sessionTimeoutMs: number, log: Logger): Promise<Registry>;
  tools(partitions: number | undefined): Promise<StoreTools>;
  copyFrom(file: string, lockWaitMs: number, partitions: number): Promise<Copied>;
  /** Whether the store does not exist yet. False if that cannot be determined. */
  isMissing(): Promise<boolean>;
  /** Whether the store exists and lacks a migration that a tracker would run. */
  isOutdated(): Promise<boolean>;
  /** Returns the address from which this host reaches the server. */
  localHost(): Promise<string>;
}

export function configuredPostgres(settings: PostgresSettings, clock: Clock): ConfiguredPostgres {
  const {
    postgresPooled: pooled,
    postgresFixedSchema: isSchemaFixed,
    cluster,
    dataDir,
    requireSyncReplica,
    acceptOff,
  } = settings;
  const url = postgresUrlOf(settings) ?? '';
  const server = serverName(url);
  const link = { url, pooled, who: settings.nodeId ?? String(process.pid), clock };
  const look = { ...link, what: 'look' };
  const wanted = { cluster, requireSyncReplica, acceptOff };
  const keeps = { retentionMs: settings.retention, maxBytes: settings.retentionSize };
  return {
    timelines: timelinesOf(server),
    forgetTimelines: () => forgetTimelines(server),
    store: (partitions, registry, lock) =>
      createPostgresStore({ ...link, ...wanted, dataDir, keeps, isSchemaFixed, partitions, registry, lock }),
    registry: async (sessionTimeoutMs, log) =>
      new (await import('./registry/postgres-registry.js')).PostgresRegistry({ ...link, sessionTimeoutMs, log }),
    tools: async (partitions) => {
      loadTimelines(server, dataDir);
      return new (await import('./postgres-tools.js')).PostgresTools(url, pooled, { ...wanted, partitions }, clock);
    },
    copyFrom: async (file, lockWaitMs, partitions) => {
      loadTimelines(server, dataDir);
      const target = { url, pooled, wanted: { ...wanted, keeps, partitions } };
      return (await import('../copy/copy-store.js')).copyStore({ file, cluster, lockWaitMs }, target, clock);
    },
    isMissing: () =>
      onConnection(look, clock, async (made) => !(await presentVersions(made, server, migrations))).catch(() => false),
    isOutdated: () =>
      onConnection(look, clock, async (made) => {
        const present = await presentVersions(made, server, migrations);
        return present !== undefined && migrations.some((each) => !each.contracting && !present.has(each.version));
      }),
    localHost: () => onConnection(look, clock, async ({ localAddress }) => localAddress ?? '127.0.0.1'),
  };
}
