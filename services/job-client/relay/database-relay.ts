import type { GroupOf } from '../../../shared/access/submit-guard.ts';
import { messageOf, toLtsError } from '../../../shared/errors/lts-error.ts';
import { LogThrottle } from '../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { systemClock, type Timer } from '../../../shared/time/clock.ts';
import { withDeadline } from '../../../shared/time/deadline.ts';
import { callOwner } from '../discover/call-owner.ts';
import type { OutboxRelay } from '../transactional/outbox-relay.ts';
import type { ClientDeps } from '../wire-client.ts';
import type { Database } from './database/database.ts';
import { requireLiveTable } from './live-table.ts';
import { countOldRows } from './old-outbox.ts';
import { restrictedTable } from './restricted-table.ts';
import { SubmitTable } from './submit-table.ts';
import { countRows, findOutbox } from './tables.ts';

const checkEveryMs = 10_000;
/** Interval of the checks while they fail, as before the application has run its migrations. */
const retryEveryMs = 1_000;
const callTimeoutMs = 5_000;
/** Maximum wait for the jobs in flight. Their rows stay, and the next relay gets the same answers. */
const closeTimeoutMs = 5_000;

/** Runs a relay once the database has its table, and reports the state of that to the trackers. */
export class DatabaseRelay {
  readonly #database: Database;
  readonly #client: ClientDeps;
  readonly #log: Logger;
  readonly #groups: readonly string[] | undefined;
  readonly #throttle = new LogThrottle(systemClock);
  #relay: OutboxRelay | undefined;
  #timer: Timer | undefined;
  #failure = 'the database has not answered yet';
  #isClosed = false;

  /** @param groups the groups of a built-in relay; undefined if the servers check its token */
  constructor(database: Database, client: ClientDeps, log: Logger, groups: readonly string[] | undefined) {
    this.#database = database;
    this.#client = client;
    this.#log = log;
    this.#groups = groups;
    void this.#check();
  }

  /** The reason why the table cannot be read, or the empty text. */
  get failure(): string {
    return this.#failure;
  }

  /** Submits the rows that wait now. Rejects if the database cannot be read. */
  async flush(): Promise<void> {
    if (this.#relay === undefined) await findOutbox(this.#database);
    await this.#serve().flush();
  }

  /** Stops the relays, and closes the client and the database. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    const stopping = withDeadline(this.#client.relays.close(), closeTimeoutMs, 'stopping the relay', systemClock);
    await stopping.catch((error: unknown) => this.#log.warn('outbox.failed', { error }));
    this.#database.close();
    await this.#client.finishSending(0);
    await this.#client.close();
  }

  /** A relay that cannot read its database reports nothing, so that it cannot hide the reports of one that can. */
  async #check(): Promise<void> {
    try {
      const { place, hasOldTable } = await findOutbox(this.#database);
      await requireLiveTable(this.#database);
      if (this.#isClosed) return;
      this.#serve();
      const { refused, oldestAgeMs } = await countRows(this.#database);
      const unmoved = hasOldTable ? await countOldRows(this.#database) : 0;
      this.#failure = '';
      // The problem for refused rows leads to `lts outbox status`, which names both kinds.
      await this.#report(place, refused + unmoved, oldestAgeMs);
    } catch (error) {
      this.#failure = messageOf(error);
      // The address may lead to a better server by now.
      this.#database.renew();
      if (!this.#isClosed && this.#throttle.shouldLog(this.#failure)) this.#log.error('outbox.failed', { error });
    }
    const delayMs = this.#failure === '' ? checkEveryMs : retryEveryMs;
    if (!this.#isClosed) this.#timer = systemClock.after(delayMs, () => void this.#check());
  }

  #serve(): OutboxRelay {
    const table = new SubmitTable(this.#database, this.#client.clock);
    return (this.#relay ??= this.#client.relays.startOn(
      this.#groups === undefined ? table : restrictedTable(table, this.#groups, this.#groupOf),
    ));
  }

  readonly #groupOf: GroupOf = async (id) => {
    try {
      const request = { instance_id: id, without_payload: true };
      return (await callOwner(this.#client, 'AdminService/GetInstance', request, callTimeoutMs)).instance?.job
        ?.node_group;
    } catch (error) {
      if (['INSTANCE_NOT_FOUND', 'INVALID_ARGUMENT'].includes(toLtsError(error).reason)) return undefined;
      throw error;
    }
  };

  /** Ignores a failure: the next report follows. */
  async #report(place: string, refused: number, oldestAgeMs: number): Promise<void> {
    const request = {
      database: place.slice(-200),
      refused,
      oldest_age: oldestAgeMs,
      // Without tokens, everybody sees all problems, so one for the cluster is enough.
      node_groups: this.#client.clients.hasToken ? [...(this.#groups ?? [])] : [],
    };
    await callOwner(this.#client, 'AdminService/ReportRelay', request, callTimeoutMs).catch(() => undefined);
  }
}
