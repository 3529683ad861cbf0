import type { Logger } from '../../../../shared/log/logger.ts';
import type { Registry, RegistryKind } from '../../../../shared/registry/registry.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { DurabilitySetting } from '../durability-settings.ts';
import type { QueueStore } from '../queue-store.ts';
import type { Timelines } from '../rewinds.ts';
import type { StoreTools } from '../store-tools.ts';
import type { Copied } from '../copy/copy-store.ts';
import { serverName } from './connections/connection.ts';
import { postgresUrlOf } from './connections/password-file.ts';
import { forgetTimelines, loadTimelines, timelinesOf } from './connections/timelines.ts';
import { migrations, presentVersions } from './migrate.ts';
import { onConnection } from './open.ts';
import { createPostgresStore } from './postgres-store.ts';
import type { ProcessLeaseOptions } from './process-lease.ts';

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
      new (await import('./registry/postgres-registry.ts')).PostgresRegistry({ ...link, sessionTimeoutMs, log }),
    tools: async (partitions) => {
      loadTimelines(server, dataDir);
      return new (await import('./postgres-tools.ts')).PostgresTools(url, pooled, { ...wanted, partitions }, clock);
    },
    copyFrom: async (file, lockWaitMs, partitions) => {
      loadTimelines(server, dataDir);
      const target = { url, pooled, wanted: { ...wanted, keeps, partitions } };
      return (await import('../copy/copy-store.ts')).copyStore({ file, cluster, lockWaitMs }, target, clock);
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
