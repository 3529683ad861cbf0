import { availableParallelism, freemem, hostname, loadavg, totalmem } from 'node:os';
import type { ClusterWatcher } from '../../../shared/discovery/cluster-watcher.ts';
import { messageOf, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { type HealthSocket, openHealthSocket } from '../../../shared/health-socket/health-socket.ts';
import { reportToProbes } from '../../../shared/probes/probe-reports.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { clusterWatchOf } from './cluster-watch.ts';
import { leave } from './leave.ts';
import type { ThreadSettings, ToMain, ToStream, UndeliveredResult } from './messages.ts';
import { type NodeStore, openNodeStore } from './node-store.ts';
import { streamLogger } from './port-logger.ts';
import { TaskClaims } from './task-claims.ts';
import { openWorkCall } from './work-call.ts';
import { WorkerNode } from './worker-node.ts';

/** Sends a message to the side of the runners. The last one is 'left'. */
export type Post = (message: ToMain, transfer?: readonly ArrayBuffer[]) => void;

/** The side of a worker that has its streams and its FailStore. */
export interface ServedWorker {
  /** Handles a message of the runners' side. Call pump() after the last of several. */
  take(message: ToStream): void;
  pump(): void;
  /** Ends at once, because the other side has given this worker up, so that its tasks no longer run. */
  abandon(): void;
}

/** Starts the streams of a worker. Returns undefined after a failure, which it has posted. */
export function serveWorker(settings: ThreadSettings, clock: Clock, post: Post): ServedWorker | undefined {
  try {
    return serve(settings, clock, post);
  } catch (error) {
    const { reason, message } = toLtsError(error);
    post({ kind: 'fatal', reason, message: reason === 'INTERNAL' ? messageOf(error) : message });
    // Nothing is left to store.
    post({ kind: 'left' });
    return undefined;
  }
}

function serve(settings: ThreadSettings, clock: Clock, post: Post): ServedWorker {
  let isBlocked = (): boolean => false;
  const log = streamLogger(post, settings.directLog, () => isBlocked());
  const { store, node, owners, stop } = open(settings, clock, post, log);
  isBlocked = () => node.blockedMs > 0;
  const { nodeId } = store;
  const { dataDir, maxBlockedMs = Infinity } = settings;
  const takingOver = store.keepTakingOver(clock, (afterSeq) => node.takeStored(afterSeq));
  let leaving = false;
  const state = () => ({
    nodeId,
    address: '',
    leaving,
    unready: whyUnready(settings.nodeGroup, node, owners, leaving),
    failure: node.blockedMs > maxBlockedMs ? `${whyBlocked(node)}, longer than --max-blocked; restart it` : '',
  });
  // An agent reports for its coordinators, which come and go.
  const withoutDisk = (): HealthSocket | undefined => (settings.coordinator ? undefined : reportToProbes(state));
  const self = dataDir === false ? withoutDisk() : openHealthSocket({ dataDir, service: 'task-tracker', state, log });
  let ended: Promise<void> | undefined;
  const end = (afterGoodbye = 0): Promise<void> => {
    takingOver.close();
    self?.close();
    return (ended ??= stop(afterGoodbye));
  };
  post({ kind: 'ready', nodeId, incarnation: settings.incarnation });
  return {
    take(message) {
      if (message.kind !== 'leave') return node.take(message);
      leaving = true;
      takingOver.close();
      const limits = { graceMs: message.graceMs, deliverMs: settings.deliverMs };
      const failed = (error: unknown): number => {
        log.error('process.failed', { what: 'leaving', error });
        return 0;
      };
      void leave(node, limits, clock)
        .catch(failed)
        .then(async (afterGoodbye) => {
          // The tracker itself takes back the attempts that arrived after the Goodbye.
          const undelivered = afterGoodbye > 0 ? [] : undeliveredOf(node, dataDir !== false);
          await Promise.resolve(afterGoodbye).then(end).catch(failed);
          post({ kind: 'left', undelivered });
        });
    },
    pump: () => node.pump(),
    abandon() {
      if (ended !== undefined) return;
      node.close();
      end().catch(() => undefined);
    },
  };
}

function undeliveredOf({ results }: WorkerNode, hasDisk: boolean): UndeliveredResult[] {
  return results.unackedAttempts.map(({ instanceId, attempt, stored }) => ({
    instanceId,
    attempt,
    isStored: hasDisk && stored,
  }));
}

interface OpenWorker {
  store: NodeStore;
  node: WorkerNode;
  owners: ClusterWatcher;
  stop: (afterGoodbye: number) => Promise<void>;
}

function open(settings: ThreadSettings, clock: Clock, post: Post, log: Logger): OpenWorker {
  const { access, trackers, nodeGroup, incarnation, types, workThreads, tags, release, version } = settings;
  // This comes first, because it throws for an invalid connection string and no resource is held yet.
  const watch = clusterWatchOf(settings, log, clock);
  const store = openNodeStore(settings, log);
  const { owners, close } = watch();
  const node = new WorkerNode({
    hello: {
      node_id: store.nodeId,
      incarnation,
      node_group: nodeGroup,
      types: [...types],
      type_rules: settings.typeRules,
      work_threads: workThreads,
      tags: [...tags],
      resources: settings.resources,
      release,
      shards: true,
      cut_types: [...settings.cutTypes],
      workflows: true,
      kept_endings: true,
      journal_chunks: true,
      ...(settings.coordinator && { coordinator: settings.coordinator }),
      host: hostname(),
      pid: process.pid,
      version,
    },
    predecessors: store.predecessors,
    owners,
    trackers,
    results: store.results,
    lines: store.lines,
    claims: new TaskClaims(settings.claims),
    open: (address) => openWorkCall(address, access),
    stopWaitMs: settings.stopWaitMs,
    hostLoad,
    post,
    clock,
    log,
  });
  const stop = async (afterGoodbye: number): Promise<void> => {
    const closing = close();
    store.close(afterGoodbye);
    await closing;
  };
  return { store, node, owners, stop };
}

/** Returns the reason why the worker accepts no tasks now, or '' if it does. */
function whyUnready(nodeGroup: string, node: WorkerNode, owners: ClusterWatcher, leaving: boolean): string {
  if (leaving) return 'it is shutting down';
  if (node.link.owned === undefined) {
    const why = owners.connected
      ? 'no JobTracker owns it yet, or its owner does not answer'
      : `no JobTracker answers (${owners.tried.join('; ')})`;
    return `no owner of group ${nodeGroup} is connected: ${why}`;
  }
  return node.blockedMs > 0 ? whyBlocked(node) : '';
}

function whyBlocked({ blockedMs }: WorkerNode): string {
  return `a runner has blocked the thread of the runners for ${blockedMs} ms`;
}

/** The larger of the CPU load per core in the last minute and the used part of the memory, with two decimals. */
function hostLoad(): number {
  const [lastMinute = 0] = loadavg();
  const load = Math.max(lastMinute / availableParallelism(), 1 - freemem() / totalmem());
  return Math.round(load * 100) / 100;
}
