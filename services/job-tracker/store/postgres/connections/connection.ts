import { Socket } from 'node:net';
import pg from 'pg';
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { withDeadline } from '../../../../../shared/time/deadline.ts';
import {
  driverAddress,
  InvalidAddress,
  type PostgresAddress,
  type PostgresHost,
  readAddress,
} from '../../../../../shared/postgres/address.ts';
import { withOfferedTls } from '../../../../../shared/postgres/offered-tls.ts';
import { choosePrimary } from './choose-primary.ts';
import { readAdoptionText, readNoteText, writeNoteText } from './promotion-note.ts';
import { isFormer, noteTimeline, type ServerTimeline, successorOf } from './timelines.ts';
import { withPassword } from './password-file.ts';
import { PgFailure, refusesConnectionCheck, refusesOptions } from '../pg-errors.ts';

/** Options of a connection. */
export interface ConnectionOptions {
  /** Address of the server, postgres://user:password@host:port/database?sslmode=…. Never logged or shown. */
  url: string;
  /** Purpose of the connection, shown in pg_stat_activity as lts/<what>/<who>. */
  what: string;
  who: string;
  /** Whether a pooler in transaction mode stands in between, which refuses options of the session. */
  pooled: boolean;
  /** Time after which the server gives up a statement. 0 means never. */
  statementTimeoutMs: number;
  /** Accepts a former primary if no other host accepts writes, so that it can be checked and adopted. */
  acceptsFormer?: boolean;
  /** A frequent statement that the session parses only once, unless a pooler stands in between. */
  prepared?: string | undefined;
}

/** The server and the role of a connection, with the defaults of the driver, by the names of libpq. */
export interface Target {
  host: string;
  port: number;
  user: string | undefined;
  dbname: string | undefined;
}

type Check = (connection: Connection) => Promise<void>;

/** Maximum time to connect to one host. */
const connectTimeoutMs = 5_000;
const goodByeTimeoutMs = 1_000;
/** Time within which the server notices that the client is gone, also during a statement. */
const goneAfterMs = 10_000;
const checkEveryMs = 2_000;
const idleInTransactionMs = 10_000;
/** The function of PostgreSQL in which a commit waits for its synchronous standby. */
const standbyWait = 'SyncRepWaitForLSN';

/** Reads bigints as numbers: those of the schema are times, sequences and counts, which fit. */
const types = new pg.TypeOverrides();
types.setTypeParser(20, Number);
types.setTypeParser(1016, (text: string) => text.slice(1, -1).split(',').filter(Boolean).map(Number));

/** Names of the servers that have refused the options of a session, as poolers do. */
export const knownPoolers = new Set<string>();
/** Names of the servers that cannot see closed sockets during a statement. */
const serversWithoutCheck = new Set<string>();

/** An established connection, which may be lost later. */
export class Connection {
  /** The server's timeline when the connection was made. */
  timeline: ServerTimeline | undefined;
  readonly #acceptsFormer: boolean;
  readonly #client: pg.Client;
  readonly #socket = new Socket();
  readonly #clock: Clock;
  readonly #server: string;
  /** Called when the connection is lost, for each call without an answer. */
  readonly #waiting = new Set<(error: unknown) => void>();
  /** The text of the statement that has a name in this session. */
  #prepared: string | undefined;
  #why: unknown;
  #isLost = false;

  private constructor(
    options: ConnectionOptions,
    address: PostgresAddress,
    host: PostgresHost,
    clock: Clock,
    checks: boolean,
  ) {
    this.#clock = clock;
    this.#acceptsFormer = options.acceptsFormer ?? false;
    this.#server = serverName(options.url);
    this.#client = makeClient(options, withPassword(address), host, this.#socket, checks);
    this.#client.on('error', (error) => this.#end(error));
    this.#client.on('end', () => this.#end(undefined));
    this.#client.on('notice', (notice) => this.#onNotice(notice));
  }

  /**
   * Connects and runs `check` within the time limit. Of several hosts, it takes the one that accepts writes. Rejects with
   * the error of the server, the network or the check.
   */
  static async make(options: ConnectionOptions, clock: Clock, check?: Check): Promise<Connection> {
    const address = readAddress(options.url);
    const { hosts } = address;
    const prepare: Check = async (made) => {
      await (check ?? (hosts.length > 1 ? requireWritable : undefined))?.(made);
      made.timeline = await timelineOf(made, made.#server);
      if (made.timeline !== undefined) noteTimeline(made.timeline);
    };
    const connect = (host: PostgresHost): Promise<Connection> =>
      withOfferedTls(address, host, (chosen) => Connection.#connect(options, chosen, host, clock, prepare));
    return choosePrimary(serverName(options.url), hosts.map(connect), clock, options.acceptsFormer);
  }

  static async #connect(
    options: ConnectionOptions,
    address: PostgresAddress,
    host: PostgresHost,
    clock: Clock,
    check?: Check,
  ): Promise<Connection> {
    const pooled = options.pooled || knownPoolers.has(serverName(options.url));
    const checks = !serversWithoutCheck.has(serverName(options.url));
    const connection = new Connection({ ...options, pooled }, address, host, clock, checks);
    const timer = clock.after(
      connectTimeoutMs,
      () => connection.destroy(new Error(`no connection within ${connectTimeoutMs} ms`)),
      { unref: true },
    );
    try {
      await connection.#unlessLost(connection.#client.connect());
      // Behind a pooler, the next statement may reach a session that does not know the name.
      if (options.prepared !== undefined && !pooled && !(await connection.isPooled()))
        connection.#prepared = options.prepared;
      // The check comes last: once it has found a former primary, the connection takes no further query.
      await check?.(connection);
    } catch (error) {
      connection.destroy(error);
      if (!pooled && refusesOptions(error)) knownPoolers.add(connection.#server);
      else if (checks && refusesConnectionCheck(error)) serversWithoutCheck.add(connection.#server);
      else throw connection.#why ?? error;
      return await Connection.#connect(options, address, host, clock, check);
    } finally {
      timer.cancel();
    }
    return connection;
  }

  get target(): Target {
    const { host, port, user, database } = this.#client;
    return { host, port, user, dbname: database };
  }

  /** The address of this host towards the server. Undefined on a Unix socket. */
  get localAddress(): string | undefined {
    return this.#socket.localAddress;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  /** Sends one statement, or several without values, without waiting for earlier answers. */
  query<R extends pg.QueryResultRow>(text: string, values: readonly unknown[] | undefined): Promise<pg.QueryResult<R>> {
    if (!this.#acceptsFormer && isFormer(this.timeline)) this.destroy(new Error('another server has been promoted'));
    if (this.#isLost) return Promise.reject(this.#why ?? new Error('the connection was lost'));
    const statement = text === this.#prepared ? { name: 'lts', text } : text;
    return this.#unlessLost(this.#client.query<R>(statement, values as unknown[] | undefined));
  }

  /**
   * Whether a pooler stands in between. Then the session is not the one that was greeted, and its settings would stay
   * for the next client.
   */
  async isPooled(): Promise<boolean> {
    const { rows } = await this.query<{ pid: number }>('SELECT pg_backend_pid() AS pid', undefined);
    return rows[0]?.pid !== (this.#client as { processID?: number | null }).processID;
  }

  /** Ends the connection at once, whatever runs on it. */
  destroy(why: unknown): void {
    this.#end(why);
    this.#socket.destroy();
  }

  /** Ends the session, without waiting for a server that no longer answers. */
  async close(): Promise<void> {
    this.#isLost = true;
    const timer = this.#clock.after(goodByeTimeoutMs, () => this.#socket.destroy());
    await this.#client.end().catch(() => undefined);
    timer.cancel();
  }

  /** Closes a connection that was not chosen. Tells a former primary of the newer one, if this tracker was on that. */
  async decline(): Promise<void> {
    const newer = this.timeline && successorOf(this.timeline);
    if (newer !== undefined) {
      const note = this.#client.query(writeNoteText, [this.timeline?.installation, newer, this.#clock.now()]);
      // If this fails, the next connection tries again.
      await withDeadline(note, goodByeTimeoutMs, 'noting a promotion', this.#clock).catch(() => undefined);
    }
    await this.close();
  }

  #end(why: unknown): void {
    if (!this.#isLost) this.#why = why;
    this.#isLost = true;
    for (const reject of this.#waiting) reject(this.#why ?? new Error('the server closed the connection'));
    this.#waiting.clear();
  }

  /** Rejects when the connection is lost, since the driver does not settle every call of a destroyed socket. */
  #unlessLost<T>(answer: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#waiting.add(reject);
      const settle = (then: () => void): void => {
        this.#waiting.delete(reject);
        then();
      };
      answer.then(
        (value) => settle(() => resolve(value)),
        (error: unknown) => settle(() => reject(error)),
      );
    });
  }

  /**
   * Recognises the warning of a commit whose wait for the standby was ended: it is stored on this server alone, and the
   * server reports success. The warning has no code of its own and a translated text, so only the name of its function
   * identifies it.
   */
  #onNotice({ routine, message = '' }: { routine?: string | undefined; message?: string | undefined }): void {
    if (routine !== standbyWait) return;
    const text = `store ${this.#server}: ${message}; what was committed may be missing on the stand-by, so it is not confirmed`;
    this.destroy(new PgFailure('STORE_FAILED', text, { rolledBack: false, kind: 'away' }));
  }
}

const probe = `SELECT pg_is_in_recovery() AS standby, current_setting('default_transaction_read_only') = 'on' AS "readOnly"`;

/** Throws the error of a write when the server accepts none. */
export async function requireWritable(connection: Connection): Promise<void> {
  const { rows } = await connection.query<{ standby: boolean; readOnly: boolean }>(probe, undefined);
  if (rows[0]?.standby !== true && rows[0]?.readOnly !== true) return;
  const why = rows[0].standby ? 'the server is a stand-by' : 'default_transaction_read_only is on';
  throw Object.assign(new Error(why), { code: '25006', severity: 'ERROR' });
}

/** SQLSTATEs of errors that pass: of the connection, a conflict, resources, a lock, a cancel, or the system. */
const passingStates = /^(08|40|53|55P03|57|58)/;

/**
 * Undefined if the server does not show its log, as standbys and some hosted servers. Rejects after an error that passes,
 * because a connection without a timeline would stay with a former primary.
 */
async function timelineOf(connection: Connection, server: string): Promise<ServerTimeline | undefined> {
  const read = (text: string, values?: unknown[]): Promise<string | undefined> =>
    connection.query<{ value: string }>(text, values).then(
      ({ rows }) => rows[0]?.value,
      (error: Error & { code?: string }) =>
        connection.isLost || passingStates.test(error.code ?? '') ? Promise.reject(error) : undefined,
    );
  const file = await read('SELECT pg_walfile_name(pg_current_wal_lsn()) AS value');
  if (file === undefined) return undefined;
  const installation = (await read('SELECT (pg_control_system()).system_identifier::text AS value')) ?? '';
  const number = Number.parseInt(file.slice(0, 8), 16);
  const store = (await read('SELECT left(store_id::text, 18) AS value FROM lts.meta')) ?? '';
  const adoptedAt = Number((store && (await read(readAdoptionText))) ?? 0);
  const isNoted = store !== '' && (await read(readNoteText, [installation, number])) !== undefined;
  return { server, installation, store, adoptedAt, number, isNoted };
}

function makeClient(
  { what, who, pooled, statementTimeoutMs }: ConnectionOptions,
  address: PostgresAddress,
  host: PostgresHost,
  socket: Socket,
  checks = true,
): pg.Client {
  const [name, given] = ['application_name', 'options'].map((each) => address.parameters.get(each));
  const settings = {
    tcp_user_timeout: goneAfterMs,
    ...(checks && { client_connection_check_interval: checkEveryMs }),
    idle_in_transaction_session_timeout: idleInTransactionMs,
    statement_timeout: statementTimeoutMs,
    // Parallel workers take longer to start than our reads take.
    max_parallel_workers_per_gather: 0,
    jit: 'off',
    // A warning is the only sign that a commit did not wait for its standby.
    client_min_messages: 'warning',
  };
  const config: pg.ClientConfig = {
    connectionString: driverAddress(address, host),
    // Only sessions whose names begin with lts/ are ended when their owner is paused.
    application_name: `lts/${what}/${who}${name === undefined ? '' : `/${name}`}`.slice(0, 63),
    keepAlive: true,
    keepAliveInitialDelayMillis: goneAfterMs,
    stream: () => socket,
    // Sends statements without waiting for earlier answers.
    pipeline: true,
    types,
  };
  const ours = pooled ? [] : Object.entries(settings).map(([setting, value]) => `-c ${setting}=${value}`);
  // The last value of a setting counts, so those of the address win.
  const all = [...ours, ...(given === undefined ? [] : [given])];
  if (all.length > 0) config.options = all.join(' ');
  try {
    return new pg.Client(config);
  } catch (error) {
    const isFile = (error as { syscall?: unknown }).syscall !== undefined;
    throw new InvalidAddress(`: ${messageOf(error)}${isFile ? '; correct sslrootcert, sslcert or sslkey' : ''}`);
  }
}

/** Returns host:port/database for messages, without user and password. Several hosts have commas between them. */
export function serverName(url: string): string {
  const options = { url, what: '', who: '', pooled: true, statementTimeoutMs: 0 };
  const address = readAddress(url);
  const clients = address.hosts.map((host) => makeClient(options, address, host, new Socket()));
  return `${clients.map(({ host, port }) => `${host}:${port}`).join()}/${clients[0]?.database ?? ''}`;
}
