import { readSecretLine } from '../../../../shared/config/secret-line.ts';
import { LtsError, messageOf } from '../../../../shared/errors/lts-error.ts';
import { type Clock, systemClock } from '../../../../shared/time/clock.ts';
import { withDeadline } from '../../../../shared/time/deadline.ts';
import { type DatabaseAddress, type Dialect, readAddress } from './address.ts';
import { type Connection, connectTimeoutMs, type Result } from './connection.ts';
import { connect, isLocked } from './drivers.ts';

const statementTimeoutMs = 30_000;
const lockRetryMs = 10;
/** Age at which a connection is replaced, since its address may lead to another server by then. */
const renewAfterMs = 60_000;

/** The database of an application. It runs one statement at a time, and connects again after a failure. */
export class Database {
  readonly dialect: Dialect;
  /** The host, port and name of the database, or its file. */
  readonly name: string;
  readonly #address: DatabaseAddress;
  readonly #passwordFile: string | undefined;
  readonly #clock: Clock = systemClock;
  #connection: Promise<Connection> | undefined;
  /** Resolves after the last queued statement. */
  #idle: Promise<unknown> = Promise.resolve();
  /** Monotonic time from which the next statement takes a new connection. */
  #renewAt = 0;
  #isClosed = false;

  /** Connects at the first statement. Throws CONFIG_INVALID for an unusable URL or file. */
  constructor(url: string, passwordFile: string | undefined) {
    this.#address = readAddress(url);
    this.dialect = this.#address.dialect;
    this.name = this.#address.name;
    this.#passwordFile = passwordFile;
    this.#readPassword();
  }

  async rows<Row>(sql: string, values: readonly string[] = []): Promise<Row[]> {
    return (await this.#enqueue(sql, values)).rows as Row[];
  }

  /** Returns the number of rows that the statement has changed. */
  async change(sql: string, values: readonly string[]): Promise<number> {
    return (await this.#enqueue(sql, values)).changes;
  }

  /** Lets the next statement connect again. */
  renew(): void {
    this.#renewAt = 0;
  }

  /** Ends the connection. Statements that have not ended fail. */
  close(): void {
    this.#isClosed = true;
    this.#disconnect();
  }

  #enqueue(sql: string, values: readonly string[]): Promise<Result> {
    const done = this.#idle.then(() => this.#run(sql, values));
    this.#idle = done.catch(() => undefined);
    return done;
  }

  async #run(sql: string, values: readonly string[]): Promise<Result> {
    try {
      if (this.#connection !== undefined && this.dialect !== 'sqlite' && this.#clock.monotonic() >= this.#renewAt) {
        await withDeadline((await this.#connection).close(), connectTimeoutMs, 'closing a connection', this.#clock);
        this.#connection = undefined;
      }
      if (this.#isClosed) throw new Error('the connection is closed');
      if (this.#connection === undefined) this.#renewAt = this.#clock.monotonic() + renewAfterMs;
      this.#connection ??= connect(this.#address, this.#readPassword());
      const result = this.#connection.then((connection) => this.#runWhenUnlocked(connection, sql, values));
      return await withDeadline(result, statementTimeoutMs, 'a statement', this.#clock);
    } catch (error) {
      this.#disconnect();
      const why = messageOf(error) || String((error as { code?: unknown }).code);
      throw new LtsError('OUTBOX_FAILED', `database ${this.name}: ${why}`);
    }
  }

  /** The deadline of the statement ends the tries, because it closes the connection. */
  async #runWhenUnlocked(connection: Connection, sql: string, values: readonly string[]): Promise<Result> {
    for (;;) {
      try {
        return await connection.run(sql, values);
      } catch (error) {
        if (!isLocked(error)) throw error;
      }
      await new Promise<void>((resolve) => void this.#clock.after(lockRetryMs, resolve));
    }
  }

  /** Each connection reads the file, so the password can change without a restart. */
  #readPassword(): string | undefined {
    return this.#passwordFile === undefined ? undefined : readSecretLine('the password file', this.#passwordFile);
  }

  #disconnect(): void {
    // A connection that could not be made has reported its error to its statement.
    void this.#connection?.then((connection) => connection.destroy()).catch(() => undefined);
    this.#connection = undefined;
  }
}
