import { existsSync, renameSync, rmSync } from 'node:fs';
import { LtsError, messageOf } from '../../../../shared/errors/lts-error.ts';
import type { Member, RegistryKind } from '../../../../shared/registry/registry.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { refuseHolders } from '../named-registry.ts';
import type { StoreIdentity } from '../queue-store.ts';
import { acknowledgeLosses, type Loss } from '../rewinds.ts';
import type { AdoptedStore, AdoptOptions, StoreReport, StoreTools } from '../store-tools.ts';
import { PostgresCatalog } from './catalog.ts';
import { readAddress } from '../../../../shared/postgres/address.ts';
import type { Connection, ConnectionOptions, Target } from './connections/connection.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import { isFormer } from './connections/timelines.ts';
import { dump } from './dump.ts';
import { findProblems } from './invariants.ts';
import { alone, migrate, migrations, presentVersions } from './migrate.ts';
import { onConnection, openStore, type Wanted } from './open.ts';
import { forgetTrackers, holders, leasedTrackers, namedRegistry, replaceRegistry } from './registry/stored-registry.ts';
import { recordRestore } from './restore.ts';
import { makePrivateFile } from '../../../../shared/disk/private-files.ts';

/** Maximum time of a check, a backup or a contracting migration. */
const timeoutMs = 3_600_000;

/** Tools on the schema lts of one database. */
export class PostgresTools implements StoreTools {
  readonly #url: string;
  readonly #pooled: boolean;
  readonly #wanted: Wanted;
  readonly #clock: Clock;

  constructor(url: string, pooled: boolean, wanted: Wanted, clock: Clock) {
    this.#url = url;
    this.#pooled = pooled;
    this.#wanted = wanted;
    this.#clock = clock;
  }

  check(): Promise<StoreReport> {
    return this.#connected({ what: 'check', acceptsFormer: true }, async (connection, server) => {
      const present = await presentVersions(connection, server, migrations);
      if (present === undefined) throw new LtsError('NOT_FOUND', `${server} has no store; check postgresUrl`);
      const { rows } = await connection.query<StoreIdentity & Record<string, unknown>>(
        'SELECT store_id AS "storeId", cluster, partitions FROM lts.meta',
        undefined,
      );
      const identity = rows[0];
      if (identity === undefined)
        throw new LtsError('STORE_DAMAGED', `store ${server}: lts.meta is empty; restore it from a backup`);
      const problems = migrations
        .filter(({ version }) => !present.has(version))
        .map(({ name }) => `migration ${name} has not run; see lts store migrate`);
      if (identity.cluster !== this.#wanted.cluster)
        problems.push(`the store belongs to cluster "${identity.cluster}", but --cluster is "${this.#wanted.cluster}"`);
      if (isFormer(connection.timeline))
        problems.push('this server is a former primary, and JobTrackers refuse it; stop it and use the newer server');
      problems.push(...(await findProblems(connection)));
      const registry = (await namedRegistry(connection)) ?? '';
      return { store: server, identity, schema: Math.max(0, ...present), registry, problems };
    });
  }

  migrate(): Promise<string[]> {
    return this.#connected(
      { what: 'migrate' },
      async (connection, server) =>
        (await openStore(connection, server, { ...this.#wanted, contract: true })).migrated.ran,
    );
  }

  adopt(options: AdoptOptions): Promise<AdoptedStore> {
    return this.#connected({ what: 'adopt', acceptsFormer: options.force ?? false }, (connection, server) =>
      alone(connection, async () => {
        await migrate(connection, server, migrations, false);
        await forgetTrackers(connection);
        return recordRestore((text, values) => connection.query(text, values), options);
      }),
    );
  }

  acknowledge(): Promise<Loss[]> {
    return this.#connected({ what: 'acknowledge' }, async (connection, server) => {
      if ((await presentVersions(connection, server, migrations)) === undefined)
        throw new LtsError('NOT_FOUND', `${server} has no store; check postgresUrl`);
      const query: RunStatement = (text, values) => connection.query(text, values);
      return acknowledgeLosses(new PostgresCatalog(query, query));
    });
  }

  trackers(): Promise<readonly Member[]> {
    return this.#connected({ what: 'look' }, async (connection, server) =>
      (await presentVersions(connection, server, migrations)) === undefined ? [] : leasedTrackers(connection),
    );
  }

  setRegistry(kind: RegistryKind, force: boolean): Promise<string | undefined> {
    return this.#connected({ what: 'set-registry' }, async (connection, server) => {
      if ((await presentVersions(connection, server, migrations)) === undefined)
        throw new LtsError('NOT_FOUND', `${server} has no store; check postgresUrl`);
      const before = await namedRegistry(connection);
      if (before !== kind && !force) {
        const leased = (await leasedTrackers(connection)).map(({ nodeId }) => nodeId);
        refuseHolders(server, [...new Set([...(await holders(connection)), ...leased])]);
      }
      await openStore(connection, server, this.#wanted);
      if (before !== kind) await replaceRegistry(connection, kind);
      return before;
    });
  }

  async backup(file: string): Promise<void> {
    if (file === '-') return dump(readAddress(this.#url), await this.#findServer(), undefined);
    if (existsSync(file)) throw new LtsError('INVALID_ARGUMENT', `${file} exists; name a new file`);
    const unfinished = `${file}.unfinished`;
    try {
      rmSync(unfinished, { force: true });
      makePrivateFile(unfinished);
    } catch (error) {
      throw new LtsError('STORE_FAILED', `cannot write ${file}: ${messageOf(error)}`, { cause: error });
    }
    try {
      await dump(readAddress(this.#url), await this.#findServer(), unfinished);
      renameSync(unfinished, file);
    } finally {
      rmSync(unfinished, { force: true });
    }
  }

  /**
   * Finds the server for pg_dump. Refuses a pooler: pg_dump leaves an empty search_path in its session, with which the
   * queries of the next client would fail.
   */
  #findServer(): Promise<Target> {
    const options = { url: this.#url, what: 'backup', who: String(process.pid), pooled: true };
    return onConnection(options, this.#clock, async (connection, server) => {
      if (!(await connection.isPooled())) return connection.target;
      const what = `${server} is the address of a pooler, and pg_dump would disturb others who share its sessions`;
      throw new LtsError('CONFIG_INVALID', `${what}; give the address of the server itself with --postgres-url`);
    });
  }

  #connected<T>(
    use: Pick<ConnectionOptions, 'what' | 'acceptsFormer'>,
    work: (connection: Connection, server: string) => Promise<T>,
  ): Promise<T> {
    return onConnection(
      { url: this.#url, who: String(process.pid), pooled: this.#pooled, ...use },
      this.#clock,
      work,
      timeoutMs,
    );
  }
}
