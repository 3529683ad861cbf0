import { LtsError } from '../../shared/errors/lts-error.ts';
import { type Logger, loggerOf } from '../../shared/log/logger.ts';
import { joinMetrics } from '../../shared/metrics/scrape.ts';
import { isBundled } from '../../shared/on-demand.cjs';
import { Started } from '../../shared/started.ts';
import type { JobClient } from '../job-client/index.ts';
import type { RunningRelay } from '../job-client/relay/app.ts';
import type { RunningJobTracker } from '../job-tracker/app.ts';
import { jobTrackerSettings } from '../job-tracker/config.ts';
import type { Embedding } from '../standalone/app.ts';
import { settingsFor, type StandaloneConfig } from '../standalone/config.ts';
import type { TaskTracker, UndeliveredResult } from '../task-tracker/index.ts';
import { type MemberOptions, memberOptions, type Members, startMembers } from './members.ts';
import type { ServerSettings } from './server-settings.ts';
import { configOf, replicaOf } from './settings.ts';

/** Options of `Scheduler.start`. */
export interface SchedulerOptions extends MemberOptions {
  /** Folder of the store, on a local disk. `lts standalone --data-dir` can take it over. */
  dataDir: string;
  /** Whether to serve the gateway, the tracker and the console at the addresses of `lts standalone`. Default: no port. */
  ports?: boolean | undefined;
  /**
   * Whether several processes share one PostgreSQL. Each opens a port with mutual TLS for the others: by default any free
   * one, at the address from which it reaches the database. Default: one process at a time.
   */
  replicas?: boolean | { host?: string | undefined; port?: number | undefined } | undefined;
  /** Settings of the servers, such as `{ retention: '30d', consoleListen: '127.0.0.1:8080' }`. */
  settings?: ServerSettings | undefined;
}

const known = [...memberOptions, 'dataDir', 'ports', 'replicas', 'settings'] satisfies (keyof SchedulerOptions)[];

interface Servers {
  tracker: RunningJobTracker;
  gatewayAddress?: string;
  consoleUrl?: string | undefined;
}

/**
 * The whole scheduler inside an application, on an SQLite file or PostgreSQL.
 *
 *     const lts = await Scheduler.start({ dataDir: './data', workers: { billing: runners } });
 *     await lts.client.submit(invoice.job({ order: 12 }));
 */
export class Scheduler {
  /** The client of this scheduler. It is closed with it. */
  readonly client: JobClient;
  /** Address for the option `trackers` of further clients and workers. Without `ports`, and with `replicas`, only this thread can use it. */
  readonly address: string;
  /** host:port of the gateway. Undefined without `ports`. */
  readonly gatewayAddress: string | undefined;
  /** Address of the console. Undefined without `ports`, or if its port is taken. */
  readonly consoleUrl: string | undefined;
  /**
   * Resolves after drain(). Rejects when the store or a worker has failed for good, after all has been stopped. That ends
   * the process unless you handle it.
   */
  readonly closed: Promise<void>;
  readonly #started: Started;
  readonly #metrics: readonly { metrics(): string }[];
  readonly #workers: readonly TaskTracker[];
  #draining: Promise<void> | undefined;
  #onDrained: () => void = () => undefined;

  private constructor(
    { tracker, gatewayAddress, consoleUrl }: Servers,
    { client, workers }: Members,
    relay: RunningRelay | undefined,
    started: Started,
  ) {
    this.client = client;
    this.address = tracker.address;
    this.gatewayAddress = gatewayAddress;
    this.consoleUrl = consoleUrl;
    this.#started = started;
    this.#workers = workers;
    this.#metrics = [tracker, client, ...workers, ...(relay === undefined ? [] : [relay])];
    this.closed = new Promise((resolve, reject) => {
      this.#onDrained = resolve;
      for (const { closed } of [tracker, ...workers])
        closed.catch((error: Error) => {
          this.#onDrained = () => reject(error);
          void this.drain();
        });
    });
  }

  /**
   * Opens the store and starts the workers. Throws CONFIG_INVALID, STORE_LOCKED if another scheduler has the store, and
   * the errors of `TaskTracker.start`.
   */
  static async start(options: SchedulerOptions): Promise<Scheduler> {
    if (isBundled)
      throw new LtsError(
        'CONFIG_INVALID',
        'the scheduler cannot run from a bundle, because it reads its own files; mark light-task-scheduler as external in the bundler, and install it beside the bundle',
      );
    const config = configOf(options, known, options.dataDir, options.settings);
    const started = new Started();
    const draining = new AbortController();
    const embedding = { draining: draining.signal, replica: replicaOf(options.replicas, config) };
    try {
      const servers = await (options.ports ? withPorts : withoutPorts)(
        config,
        loggerOf(options.log),
        started,
        embedding,
      );
      const members = await startMembers(servers.tracker.address, options, { dataDir: config.dataDir }, started);
      const relay = await withRelay(config, servers.tracker.address, members.groups, loggerOf(options.log), started);
      started.add({ drain: async () => draining.abort() });
      return new Scheduler(servers, members, relay, started);
    } catch (error) {
      await started.drain();
      throw error;
    }
  }

  /** The results of all workers that drain() could not deliver, as in `TaskTracker.undelivered`. */
  get undelivered(): readonly UndeliveredResult[] {
    return this.#workers.flatMap((worker) => worker.undelivered);
  }

  /** Returns the metrics of tracker, client and workers in the text format of Prometheus. */
  metrics(): string {
    return joinMetrics(...this.#metrics.map((each) => each.metrics()));
  }

  /** Shuts down gracefully: the workers as in `TaskTracker.drain`, then the client and the store. Never rejects. */
  drain(): Promise<void> {
    return (this.#draining ??= this.#started.drain().then(() => this.#onDrained()));
  }

  /** Like drain(), for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.drain();
  }
}

async function withoutPorts(
  config: StandaloneConfig,
  log: Logger,
  started: Started,
  embedding: Embedding,
): Promise<Servers> {
  // Loaded only here, because in a bundle the import would fail before start() has named the remedy.
  const { startJobTracker } = await import('../job-tracker/app.ts');
  const deps = { log: log.child({ part: 'job-tracker' }), inProcess: true, ...embedding };
  return { tracker: started.add(await startJobTracker(settingsFor(jobTrackerSettings, config, {}), deps)) };
}

async function withRelay(
  config: StandaloneConfig,
  trackerAddress: string,
  workerGroups: readonly string[],
  log: Logger,
  started: Started,
): Promise<RunningRelay | undefined> {
  if (config.outbox === undefined) return undefined;
  const { startBuiltInRelay } = await import('../standalone/app.ts');
  const relay = startBuiltInRelay(config, trackerAddress, workerGroups, log);
  return relay && started.add(relay);
}

async function withPorts(
  config: StandaloneConfig,
  log: Logger,
  started: Started,
  embedding: Embedding,
): Promise<Servers> {
  const { startServers } = await import('../standalone/app.ts');
  const { tracker, gateway, pages } = await startServers(config, log, started, embedding);
  return { tracker, gatewayAddress: gateway.address, consoleUrl: typeof pages === 'object' ? pages.url : undefined };
}
