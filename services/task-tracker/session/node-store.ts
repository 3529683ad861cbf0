import { createHash, randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { makeDataFolder } from '../../../shared/disk/data-folder.ts';
import { type FailStore, openFailStore } from '../../../shared/failstore/fail-store.ts';
import { endpointsOf, type StoreScope } from '../../../shared/failstore/folder-identity.ts';
import { keepTakingOver } from '../../../shared/failstore/keep-taking-over.ts';
import { isHeld } from '../../../shared/failstore/owner-lock.ts';
import { UnopenedStore } from '../../../shared/failstore/unopened-store.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { FailStoreLines, type LineStore, MemoryLines } from '../report/line-store.ts';
import { FailStoreResults, noResultStore, type ResultStore } from '../report/result-store.ts';
import type { ThreadSettings } from './messages.ts';

const maxWorkersPerFolder = 1_000;

/** The name of this node, and the place for what it cannot deliver: its FailStore, or memory. */
export interface NodeStore {
  nodeId: string;
  results: ResultStore;
  lines: LineStore;
  /** Returns the incarnations that are known to have ended. */
  predecessors: () => readonly string[];
  /** Keeps taking over what ended processes have left in the data folder. */
  keepTakingOver(clock: Clock, onTaken: (afterSeq: number) => void): { close(): void };
  /** Warns of undelivered entries, except those of `afterGoodbye` attempts: see `leave`. */
  close(afterGoodbye?: number): void;
}

/** Opens the store of a node. Throws the errors of openFailStore. */
export function openNodeStore(settings: ThreadSettings, log: Logger): NodeStore {
  const { dataDir, failStoreBytes } = settings;
  const maxLineBytes = failStoreBytes / 4;
  if (dataDir === false)
    return {
      nodeId: settings.nodeId ?? randomNodeId(),
      results: noResultStore,
      lines: new MemoryLines(maxLineBytes),
      predecessors: () => [],
      keepTakingOver: () => ({ close: () => undefined }),
      close: () => undefined,
    };
  const { nodeId, store } = takeIdentity(settings, dataDir, log);
  return {
    nodeId,
    results: new FailStoreResults(store, log),
    lines: new FailStoreLines(store, maxLineBytes, log),
    predecessors: () => store.predecessors,
    keepTakingOver: (clock, onTaken) => keepTakingOver(store, clock, onTaken),
    close: (afterGoodbye = 0) => {
      const { entries, dead } = store.counts;
      if (entries > afterGoodbye) log.warn('failstore.left', { entries, dead, folder: resolve(store.folder) });
      store.close();
    },
  };
}

/**
 * Takes the given node id, or the first one of this host and data folder that no live process holds. So several workers
 * in one folder are several nodes, and a restarted worker finds what it left. Throws the errors of openFailStore.
 */
function takeIdentity(settings: ThreadSettings, dataDir: string, log: Logger): { nodeId: string; store: FailStore } {
  const { nodeId, cluster, nodeGroup, incarnation, failStoreBytes } = settings;
  makeDataFolder(dataDir);
  const dir = join(dataDir, 'task-tracker', encodeURIComponent(nodeGroup));
  const scope: StoreScope = {
    kind: 'task-tracker',
    cluster,
    nodeGroup,
    endpoints: endpointsOf(settings.trackers, settings.zookeeper),
  };
  const options = { dir, incarnation, scope, maxBytes: failStoreBytes };
  if (nodeId !== undefined) return { nodeId, store: openFailStore({ ...options, nodeId, log }) };
  const place = createHash('sha256').update(resolve(dir)).digest('hex').slice(0, 4);
  for (let number = 1; ; number++) {
    const candidate = `${hostname().slice(0, 100)}-${place}-${number}`;
    const folder = join(dir, encodeURIComponent(candidate));
    // Opening a FailStore costs much more than this check, and blocks all streams of this process.
    if (number < maxWorkersPerFolder && isHeld(folder)) continue;
    const store = openFailStore({
      ...options,
      nodeId: candidate,
      log: number < maxWorkersPerFolder ? quietLogger(log) : log,
    });
    if (store instanceof UnopenedStore) {
      const unique = randomNodeId();
      return { nodeId: unique, store: openFailStore({ ...options, nodeId: unique, log }) };
    }
    if (store.folder === folder || number >= maxWorkersPerFolder) return { nodeId: candidate, store };
    store.close();
  }
}

/** Returns a name for a worker that holds no folder, and so cannot tell which names of this host are in use. */
function randomNodeId(): string {
  return `${hostname().slice(0, 100)}-${randomBytes(4).toString('hex')}`;
}

/** Hides messages about folders of other workers, because they are no errors here. */
function quietLogger(log: Logger): Logger {
  return { ...log, warn: () => undefined };
}
