import { checkCallerFolder } from '../../../shared/access/access-folder.ts';
import { formatAddress } from '../../../shared/config/address.ts';
import { accessFor, clockFor } from '../../../shared/grpc/in-process.ts';
import { openHealthSocket } from '../../../shared/health-socket/health-socket.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { Scrape } from '../../../shared/metrics/scrape.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { toRouter } from '../discover/to-router.ts';
import { addOutboxes } from '../metrics.ts';
import { wireClient } from '../wire-client.ts';
import type { RelayConfig } from './config.ts';
import { Database } from './database/database.ts';
import { DatabaseRelay } from './database-relay.ts';
import { findOutbox } from './tables.ts';

export interface RelayOptions {
  url: string;
  passwordFile: string | undefined;
  trackers: readonly string[];
  gateway?: string | undefined;
  access?: string | undefined;
  /** Set for a relay inside the scheduler, which may submit only to these groups. */
  groups?: readonly string[];
}

/** A running relay. */
export interface RunningRelay {
  /** The database, without its user and password. */
  readonly address: string;
  /** The reason why the relay cannot read its database, or the empty text. */
  failure(): string;
  /** Returns its metrics in the text format of Prometheus. */
  metrics(): string;
  /** Submits the rows that wait now. Rejects if the database cannot be read. */
  flush(): Promise<void>;
  /** Stops after the jobs in flight. Other rows stay for the next relay. Never rejects. */
  drain(): Promise<void>;
}

const submitTimeoutMs = 10_000;

/** Starts a relay, even if neither the database nor a tracker is reachable. Throws CONFIG_INVALID. */
export function openRelay(
  { url, passwordFile, trackers, gateway, groups, ...given }: RelayOptions,
  log: Logger,
): RunningRelay {
  const database = new Database(url, passwordFile);
  if (given.access !== undefined) checkCallerFolder(given.access, systemClock.now());
  const access = given.access ?? accessFor(trackers);
  const clock = clockFor(trackers);
  const client = wireClient({
    router: toRouter({ trackers, gateway, access }, log, clock),
    log,
    clock,
    access,
    submitTimeoutMs,
    // Rows never go into a FailStore, since their table keeps them.
    dataDir: undefined,
    nodeId: 'relay',
    scope: { cluster: '', nodeGroup: '', endpoints: [] },
    failStoreBytes: 0,
  });
  const relay = new DatabaseRelay(database, client, log, groups);
  return {
    address: database.name,
    failure: () => relay.failure,
    metrics() {
      const scrape = new Scrape();
      const states = client.relays.states();
      const beforeFirstRead = { waiting: 0, refused: 0, oldestAgeMs: 0, isFailing: true };
      addOutboxes(scrape, states.length > 0 ? states : [beforeFirstRead]);
      return scrape.text();
    },
    flush: () => relay.flush(),
    drain: () => relay.close(),
  };
}

/** Deletes all rows of the outbox in the database of a test. Throws CONFIG_INVALID or OUTBOX_FAILED. */
export async function emptyOutbox(url: string): Promise<void> {
  const database = new Database(url, undefined);
  try {
    // The test may create the table later. If it does not, the relay reports that.
    if (await findOutbox(database).catch(() => undefined)) await database.change('DELETE FROM lts_submit', []);
  } finally {
    database.close();
  }
}

/** Starts the service `lts relay`. Rejects with CONFIG_INVALID. */
export async function startRelay(config: RelayConfig, { log }: { log: Logger }): Promise<RunningRelay> {
  const options: RelayOptions = {
    url: config.from,
    passwordFile: config.fromPasswordFile,
    trackers: config.trackers.map(formatAddress),
    gateway: config.gateway && formatAddress(config.gateway),
    access: config.access,
  };
  const relay = openRelay(options, log);
  let leaving = false;
  const health = openHealthSocket({
    dataDir: config.dataDir,
    service: 'relay',
    state: () => ({ nodeId: relay.address, address: '', leaving, unready: relay.failure() }),
    log,
  });
  return {
    ...relay,
    async drain() {
      leaving = true;
      await relay.drain();
      health.close();
    },
  };
}
