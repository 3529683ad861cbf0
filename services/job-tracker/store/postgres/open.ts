import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { RegistryKind } from '../../../../shared/registry/registry.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { withDeadline } from '../../../../shared/time/deadline.ts';
import type { StoreIdentity } from '../queue-store.ts';
import type { DurabilitySetting } from '../durability-settings.ts';
import { Connection, type ConnectionOptions, serverName } from './connections/connection.ts';
import { acksNotDurable } from './connections/durability.ts';
import { functionSet, type FunctionSet, hasFunctions } from './function-sets.ts';
import { alone, type Migrated, migrate, type Migration, migrations, presentVersions } from './migrate.ts';
import { failureOf, PgFailure } from './pg-errors.ts';
import { acksNotReplicated } from './connections/replication.ts';
import { requireRegistry } from './registry/stored-registry.ts';
import { type RetentionLimits, makeTimePartitions } from './retention/time-partitions.ts';

/** Requirements of the store to open. */
export interface Wanted {
  cluster: string;
  /** Number of partitions. Undefined accepts any. */
  partitions: number | undefined;
  /** Refuses a server that confirms commits before a standby has them. */
  requireSyncReplica: boolean;
  /** Settings of durability that may be off, because the operator vouches for the storage. */
  acceptOff?: readonly DurabilitySetting[] | undefined;
  /** Determines the length of the time partitions. Undefined leaves their creation to a tracker. */
  keeps?: RetentionLimits | undefined;
  /** Refuses a schema that is not up to date, and creates nothing. */
  isSchemaFixed?: boolean | undefined;
  /** The registry of the tracker that opens it. Undefined accepts any. */
  registry?: RegistryKind | undefined;
  /** The migrations. Default: those of this release. */
  migrations?: readonly Migration[] | undefined;
  /** The functions. Default: those of this release. */
  functions?: FunctionSet | undefined;
  /** Whether contracting migrations run, too. */
  contract?: boolean | undefined;
}

/** The oldest server on which the store's tests pass. */
const oldestServer = 14;
/** Maximum time of the opening with its migrations. */
const openTimeoutMs = 60_000;

/** Runs several statements on a connection of their own. Rejects with PgFailure. */
export async function onConnection<T>(
  options: Omit<ConnectionOptions, 'statementTimeoutMs'>,
  clock: Clock,
  work: (connection: Connection, server: string) => Promise<T>,
  timeoutMs = openTimeoutMs,
): Promise<T> {
  const server = serverName(options.url);
  let connection: Connection | undefined;
  try {
    connection = await Connection.make({ ...options, statementTimeoutMs: 0 }, clock);
    const result = await withDeadline(work(connection, server), timeoutMs, `the work on store ${server}`, clock);
    await connection.close();
    return result;
  } catch (error) {
    connection?.destroy(error);
    throw error instanceof LtsError ? error : failureOf(server, error, connection !== undefined);
  }
}

/** Creates the store if it is missing, upgrades its schema, and checks the requirements. */
export async function openStore(
  connection: Connection,
  server: string,
  wanted: Wanted,
): Promise<{ identity: StoreIdentity; migrated: Migrated }> {
  await refuseUnfit(connection, server, wanted);
  const { migrations: known = migrations, contract = false, functions } = wanted;
  const opened = await alone(connection, async () => {
    if (wanted.isSchemaFixed) await requireMigrated(connection, server);
    const migrated = await migrate(connection, server, known, contract, functions);
    const identity = await identify(connection, server, wanted);
    if (wanted.registry !== undefined) await requireRegistry(connection, server, wanted.registry);
    return { identity, migrated };
  });
  if (wanted.keeps !== undefined && wanted.migrations === undefined && !wanted.isSchemaFixed)
    await makeTimePartitions((text, values) => connection.query(text, values), wanted.keeps);
  return opened;
}

async function requireMigrated(connection: Connection, server: string): Promise<void> {
  const present = await presentVersions(connection, server, migrations);
  const hasTables = migrations.every(({ version, contracting }) => contracting || present?.has(version));
  if (hasTables && (await hasFunctions(connection, functionSet))) return;
  throw refusal(
    'CONFIG_INVALID',
    `store ${server} lacks the schema of this release, and postgresFixedSchema is set; run lts store migrate as its owner`,
  );
}

/** Refuses a server whose settings could lose confirmed commits, or which cannot store all texts. */
async function refuseUnfit(
  connection: Connection,
  server: string,
  { requireSyncReplica, acceptOff = [] }: Wanted,
): Promise<void> {
  const { rows } = await connection.query<{ version: number; encoding: string; isolation: string }>(
    `SELECT current_setting('server_version_num')::int / 10000 AS version, current_setting('server_encoding') AS encoding,
       current_setting('default_transaction_isolation') AS isolation`,
    undefined,
  );
  const { version = 0, encoding = '', isolation = '' } = rows[0] ?? {};
  if (version < oldestServer)
    throw refusal(
      'CONFIG_INVALID',
      `the server of ${server} is PostgreSQL ${version}; ${oldestServer} or newer is needed`,
    );
  if (encoding !== 'UTF8')
    throw refusal('CONFIG_INVALID', `database ${server} has encoding ${encoding}; make one with encoding UTF8`);
  // With any other level, a commit that waited for the lock of an ownership row would see its old epoch.
  if (isolation !== 'read committed')
    throw refusal(
      'CONFIG_INVALID',
      `store ${server}: default_transaction_isolation is ${isolation}; set it to 'read committed', for the user of postgresUrl or for the database`,
    );
  const query = <R extends pg.QueryResultRow>(text: string): Promise<pg.QueryResult<R>> =>
    connection.query<R>(text, undefined);
  const unsafe =
    (await acksNotDurable(query, acceptOff)) ??
    (requireSyncReplica ? (await acksNotReplicated(query, true))?.message : undefined);
  if (unsafe !== undefined) throw refusal('STORE_UNSAFE', `store ${server}: ${unsafe}`);
}

/** Reads the identity of the store, or gives it one. */
async function identify(
  connection: Connection,
  server: string,
  { cluster, partitions }: Wanted,
): Promise<StoreIdentity> {
  const { rows } = await connection.query<StoreIdentity & Record<string, unknown>>(
    'SELECT store_id AS "storeId", cluster, partitions FROM lts.meta',
    undefined,
  );
  const found = rows[0];
  if (found === undefined)
    return establish(connection, { storeId: randomUUID(), cluster, partitions: partitions ?? 1 });
  if (found.cluster !== cluster) {
    throw refusal(
      'STORE_FOREIGN',
      `store ${server} is of cluster "${found.cluster}", not "${cluster}"; name the right database`,
    );
  }
  if (partitions !== undefined && found.partitions !== partitions) {
    throw refusal(
      'CONFIG_INVALID',
      `store ${server} was made with ${found.partitions} partitions, but --partitions is ${partitions}; set it to ${found.partitions}`,
    );
  }
  return found;
}

async function establish(connection: Connection, identity: StoreIdentity): Promise<StoreIdentity> {
  await connection.query('INSERT INTO lts.meta (one, store_id, cluster, partitions) VALUES (1, $1, $2, $3)', [
    identity.storeId,
    identity.cluster,
    identity.partitions,
  ]);
  await connection.query(
    'INSERT INTO lts.ownership (part, epoch) SELECT part, 0 FROM generate_series(0, $1::int - 1) AS part',
    [identity.partitions],
  );
  return identity;
}

function refusal(reason: 'STORE_FOREIGN' | 'CONFIG_INVALID' | 'STORE_UNSAFE', message: string): PgFailure {
  return new PgFailure(reason, message, { rolledBack: true, kind: 'other' });
}
