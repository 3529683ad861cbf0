import { join, resolve } from 'node:path';
import { makeDataFolder } from '../../shared/disk/data-folder.ts';
import { type FailStore, openFailStore } from '../../shared/failstore/fail-store.ts';
import type { StoreScope } from '../../shared/failstore/folder-identity.ts';
import { keepTakingOver } from '../../shared/failstore/keep-taking-over.ts';
import { newId } from '../../shared/ids.ts';
import { LogThrottle } from '../../shared/log/log-throttle.ts';
import type { Logger } from '../../shared/log/logger.ts';
import type { Clock } from '../../shared/time/clock.ts';
import type { CallDeps } from './discover/call-owner.ts';
import { Cutoff } from './discover/cutoff.ts';
import type { Router } from './discover/router.ts';
import { TrackerClients } from './discover/tracker-clients.ts';
import { Drain } from './unsent/drain.ts';
import { orderKeyOfEntry } from './unsent/entries.ts';
import { UnsentJobs } from './unsent/unsent-jobs.ts';
import { Canceller } from './submit/canceller.ts';
import { Submitter } from './submit/submitter.ts';
import { Relays } from './transactional/relays.ts';

/** Options that the library and the gateway share. */
export interface WireClientOptions {
  router: Router;
  log: Logger;
  clock: Clock;
  /** Folder with certificates and token. Undefined means plain text. */
  access: string | undefined;
  /** Namespace of the library's calls. */
  namespace?: string;
  /** User agent that trackers see. */
  agent?: string;
  /** Submit timeout in milliseconds: see SubmitterSettings. */
  submitTimeoutMs: number;
  /** Folder of this node's data; without it there is no FailStore. */
  dataDir: string | undefined;
  /** Stable name of the node, by which it finds its FailStore again. */
  nodeId: string;
  /** Identifies the nodes that share FailStores in the data folder: see StoreScope. */
  scope: Omit<StoreScope, 'kind'>;
  failStoreBytes: number;
}

/** The wired components of a JobClient. */
export interface ClientDeps extends CallDeps {
  submitter: Submitter;
  canceller: Canceller;
  unsentJobs: UnsentJobs | undefined;
  relays: Relays;
  /** Makes the drain start a pass soon. */
  wakeDrain(): void;
  /** Answers the submitted jobs and sends the stored ones, for at most this time. Nothing is sent afterwards. */
  finishSending(timeoutMs: number): Promise<void>;
  /**
   * Waits for the answers to submitted jobs, then closes all components. Jobs still unanswered are stored or refused.
   */
  close(): Promise<void>;
}

const maxJobs = 20_000;
const maxBytes = 64 * 1024 * 1024;

/** Wires the components. Throws the errors of openFailStore. */
export function wireClient(options: WireClientOptions): ClientDeps {
  const { router, log, clock, submitTimeoutMs: timeoutMs } = options;
  const clients = new TrackerClients(clock, options.access, options.agent);
  const cutoff = new Cutoff();
  const throttle = new LogThrottle(clock);
  const warn = (warning: string): void => {
    if (throttle.shouldLog(warning)) log.warn('job.warning', { warning });
  };
  const deps: CallDeps = { router, clients, clock, cutoff, warn };
  const store = openStore(options);
  const wakeDrain = (): void => drain?.wake();
  const unsentJobs = store === undefined ? undefined : new UnsentJobs(store, log, clock, () => drain?.stored());
  const drain = unsentJobs === undefined ? undefined : new Drain(deps, unsentJobs, log, Math.max(timeoutMs, 1_000));
  const takingOver = store === undefined ? undefined : keepTakingOver(store, clock, wakeDrain);
  const submitter = new Submitter(deps, { timeoutMs, maxJobs, maxBytes, unsentJobs });
  const relays = new Relays({ ...deps, namespace: options.namespace, log, timeoutMs, outcomes: submitter.outcomes });
  const subscription = router.onChange(wakeDrain);
  return {
    ...deps,
    namespace: options.namespace,
    submitter,
    canceller: new Canceller(deps, unsentJobs, timeoutMs),
    unsentJobs,
    relays,
    wakeDrain,
    finishSending: async (limitMs) => {
      const timer = clock.after(limitMs, () => cutoff.cut());
      takingOver?.close();
      wakeDrain();
      await submitter.whenIdle();
      await drain?.sendRest();
      timer.cancel();
      cutoff.cut();
    },
    close: async () => {
      await relays.close();
      await submitter.whenIdle();
      subscription.close();
      takingOver?.close();
      await drain?.close();
      router.close();
      clients.closeAll();
      if (store !== undefined) closeStore(store, log);
    },
  };
}

function closeStore(store: FailStore, log: Logger): void {
  const { entries, dead } = store.counts;
  if (entries > 0) log.warn('failstore.left', { entries, dead, folder: resolve(store.folder) });
  store.close();
}

function openStore({ dataDir, nodeId, scope, failStoreBytes, log, clock }: WireClientOptions): FailStore | undefined {
  if (dataDir === undefined) return undefined;
  makeDataFolder(dataDir);
  const store = openFailStore({
    dir: join(dataDir, 'failstore', 'job-client'),
    nodeId,
    scope: { kind: 'job-client', ...scope },
    incarnation: newId(),
    maxBytes: failStoreBytes,
    orderKeyOf: orderKeyOfEntry,
    log,
    clock,
  });
  const { entries, dead } = store.counts;
  if (entries > 0)
    log.info('failstore.stored', { what: 'left from an earlier run', entries, dead, folder: store.folder });
  return store;
}
