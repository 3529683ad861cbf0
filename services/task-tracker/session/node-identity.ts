import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { makeDataFolder } from '../../../shared/disk/data-folder.js';
import { type FailStore, openFailStore } from '../../../shared/failstore/fail-store.js';
import { endpointsOf, type StoreScope } from '../../../shared/failstore/folder-identity.js';
import { isHeld } from '../../../shared/failstore/owner-lock.js';
import type { Logger } from '../../../shared/log/logger.js';
import type { ThreadSettings } from './messages.js';

const maxWorkersPerFolder = 1_000;

/** Identity of this process: its node id and the FailStore of that node. */
export interface NodeIdentity {
  nodeId: string;
  store: FailStore;
}

/**
 * Takes the given node id, or the first one of this host and data folder that no live process holds. So several workers
 * in one folder are several nodes, and a restarted worker finds what it left. Throws the errors of openFailStore.
 */
export function takeIdentity(settings: ThreadSettings, log: Logger): NodeIdentity {
  const { nodeId, cluster, nodeGroup, dataDir, incarnation, failStoreBytes } = settings;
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
    if (store.folder === folder || number >= maxWorkersPerFolder) return { nodeId: candidate, store };
    store.close();
  }
}

/** Hides messages about folders of other workers, because they are no errors here. */
function quietLogger(log: Logger): Logger {
  return { ...log, warn: () => undefined };
}
