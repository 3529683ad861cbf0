import { join } from 'node:path';
import { configOf } from '../../../services/embedded/settings.ts';
import { jobTrackerSettings } from '../../../services/job-tracker/config.ts';
import { retentionRoundMs } from '../../../services/job-tracker/core/recover/retention.ts';
import { serve } from '../../../services/job-tracker/rpc/serve.ts';
import { createPostgresStore } from '../../../services/job-tracker/store/postgres/postgres-store.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { createSqliteStore } from '../../../services/job-tracker/store/sqlite/sqlite-store.ts';
import { inlineThreads } from '../../../services/job-tracker/store/sqlite/threads/inline-threads.ts';
import { Tracker } from '../../../services/job-tracker/tracker.ts';
import { settingsFor } from '../../../services/standalone/config.ts';
import { InProcessServer } from '../../../shared/grpc/in-process-server.ts';
import { newId } from '../../../shared/ids.ts';
import { silentLogger as log } from '../../../shared/log/logger.ts';
import { LocalRegistry } from '../../../shared/registry/registries/local.ts';
import type { TestClock } from '../../../shared/time/test-clock.ts';
import { version } from '../../../shared/version.ts';

export const retentionMs = 2 * 3_600_000;
const foreverMs = 1_000 * 365 * 86_400_000;

/** State that outlasts a restart of the tracker. */
export interface Site {
  clock: TestClock;
  address: string;
  dataDir: string;
  /** Address of an empty database. Without it, the store is SQLite. */
  postgresUrl: string | undefined;
  /** Calls of the store that have not ended. */
  pending: Set<Promise<unknown>>;
  commits: number;
  /** Rows that the store has returned. A filtered list of parts counts as a scan of 1,000. */
  rowsRead: number;
}

export interface PlayedTracker {
  tracker: Tracker;
  server: InProcessServer;
  /** Starts a round of the retention. */
  purge(): void;
  stop(): Promise<void>;
}

/** Starts a tracker as the test scheduler does, but on either store, and at an address that its successor has too. */
export async function startPlayedTracker(site: Site): Promise<PlayedTracker> {
  const { clock, address, dataDir } = site;
  const own = { pingInterval: foreverMs, retention: retentionMs, diskReserve: 0 };
  const config = {
    ...settingsFor(jobTrackerSettings, configOf({}, [], dataDir), own),
    partitions: 1,
    grace: foreverMs,
    sendsAheadInPlayedTime: true,
  };
  const [store, registry, incarnation] = [
    await storeOf(site, config.cluster),
    new LocalRegistry(undefined, log),
    newId(),
  ];
  const tracker = new Tracker({
    ...{ config, store, registry, incarnation, clock, log, spread: false, alone: true, newId: clock.test.newId },
    onFailed: (error) => {
      throw error;
    },
    sendNotice: () => Promise.reject(new Error('there is no channel')),
    consoleUrl: () => '',
  });
  const { chores } = tracker.deps;
  const startChores = chores.start.bind(chores);
  // The retention runs only in `purge`. Its timer follows real time, and would delete rows in the middle of a slow test.
  chores.start = (often) => startChores((periodMs, chore) => periodMs === retentionRoundMs || often(periodMs, chore));
  await tracker.deps.ownership.open();
  const server = Object.assign(new InProcessServer(clock), { address });
  serve(server, tracker.deps, config, log, undefined);
  await registry.start();
  tracker.start({
    kind: 'job-tracker',
    nodeId: 'tracker',
    nodeGroup: '',
    incarnation,
    address,
    version,
    startedAt: clock.now(),
  });
  await new Promise<void>((resolve) => tracker.onServing((serving) => serving && resolve()));
  return {
    tracker,
    server,
    purge: () => startChores((periodMs, chore) => periodMs === retentionRoundMs && chore()),
    stop: async () => {
      server.close();
      tracker.stopTaking();
      await tracker.flushed();
      await tracker.leave();
      await Promise.all([registry.close(), store.close()]);
    },
  };
}

async function storeOf(site: Site, cluster: string): Promise<QueueStore> {
  const { clock, dataDir, postgresUrl: url } = site;
  const wanted = { cluster, partitions: 1 };
  const store = url
    ? createPostgresStore({ url, who: 'tracker', ...wanted })
    : createSqliteStore({
        file: join(dataDir, 'queue.db'),
        startThread: await inlineThreads(clock, () => undefined),
        clock,
        ...wanted,
      });
  // A tracker follows the clock of its store, and that of PostgreSQL cannot be played.
  const health = store.health.bind(store);
  store.health = async () => ({ ...(await health()), clockOffsetMs: 0 });
  return watched(store, site);
}

function rowsOf(call: string | symbol, read: unknown): number {
  if (call === 'listByIds') return 1_000;
  if (!/^(find|list)/.test(String(call))) return 0;
  return [(read as { rows?: unknown[] } | undefined)?.rows ?? read].flat().length;
}

/** Returns a store, or one of its facets, that records its calls. */
function watched<T extends object>(store: T, site: Site): T {
  return new Proxy(store, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member instanceof Object ? watched(member, site) : member;
      return (...args: unknown[]): unknown => {
        const result: unknown = member.apply(target, args);
        if (name === 'commit' || name === 'settleFeedback') site.commits++;
        if (!(result instanceof Promise)) return result;
        result.then(
          (read) => (site.rowsRead += rowsOf(name, read)),
          () => undefined,
        );
        const ended: Promise<unknown> = Promise.allSettled([result]).then(() => site.pending.delete(ended));
        site.pending.add(ended);
        return result;
      };
    },
  });
}
