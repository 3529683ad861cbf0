import { availableParallelism, freemem, hostname, loadavg, totalmem } from 'node:os';
import { type MessagePort, parentPort, receiveMessageOnPort } from 'node:worker_threads';
import { ClusterWatcher } from '../../../shared/discovery/cluster-watcher.js';
import { messageOf, toLtsError } from '../../../shared/errors/lts-error.js';
import { keepTakingOver } from '../../../shared/failstore/keep-taking-over.js';
import type { Logger } from '../../../shared/log/logger.js';
import { ZooKeeperRegistry } from '../../../shared/registry/registries/zookeeper/zookeeper-registry.js';
import { openHealthSocket } from '../../../shared/health-socket/health-socket.js';
import { systemClock } from '../../../shared/time/clock.js';
import { FailStoreLines } from '../report/line-store.js';
import { FailStoreResults } from '../report/result-store.js';
import { leave } from './leave.js';
import type { ThreadSettings, ToMain, ToStream } from './messages.js';
import { type NodeIdentity, takeIdentity } from './node-identity.js';
import { portLogger } from './port-logger.js';
import { openWorkCall } from './work-call.js';
import { WorkerNode } from './worker-node.js';

/*
 * The entry of the stream thread: it holds the streams and the FailStores of all workers of this process, so that code
 * which blocks the main thread stops neither heartbeats nor time limits. Each worker has a port of its own to the main
 * thread: it begins with that and ends after 'leave', or when the main thread closes it.
 */

/** Startup data of a worker. */
export interface WorkerStart {
  port: MessagePort;
  settings: ThreadSettings;
  /** Counter that is incremented before each abort, so that the main thread checks for it between two runs. */
  aborts: Int32Array;
}

const waiting: WorkerStart[] = [];

parentPort?.on('message', (start: WorkerStart) => {
  if (waiting.push(start) === 1) systemClock.soon(beginNext);
});

/** Starts one worker per turn of the event loop, so that the others' heartbeats run in between. */
function beginNext(): void {
  begin(waiting[0] as WorkerStart);
  waiting.shift();
  if (waiting.length > 0) systemClock.soon(beginNext);
}

function begin(start: WorkerStart): void {
  const { port, aborts } = start;
  const post = (message: ToMain, transfer: readonly ArrayBuffer[] = []): void => {
    port.postMessage(message, transfer);
    if (message.kind === 'abort') Atomics.add(aborts, 0, 1);
  };
  try {
    serve(start, post);
  } catch (error) {
    const { reason, message } = toLtsError(error);
    post({ kind: 'fatal', reason, message: reason === 'INTERNAL' ? messageOf(error) : message });
    // Nothing is left to store.
    post({ kind: 'left' });
    port.close();
  }
}

type Post = (message: ToMain, transfer?: readonly ArrayBuffer[]) => void;

function serve({ port, settings }: WorkerStart, post: Post): void {
  const log = portLogger(post);
  const { nodeId, store, node, owners, stop } = open(settings, post, log);
  const takingOver = keepTakingOver(store, systemClock, (afterSeq) => node.takeStored(afterSeq));
  let leaving = false;
  const unready = (): string => whyUnready(settings.nodeGroup, node, owners, leaving);
  const self = openHealthSocket({
    dataDir: settings.dataDir,
    service: 'task-tracker',
    state: () => ({ nodeId, address: '', leaving, unready: unready() }),
    log,
  });
  let ended: Promise<void> | undefined;
  const end = (): Promise<void> => {
    takingOver.close();
    self.close();
    return (ended ??= stop());
  };
  const take = (message: ToStream): void => {
    if (message.kind !== 'leave') return node.take(message);
    leaving = true;
    takingOver.close();
    const limits = { graceMs: message.graceMs, deliverMs: settings.deliverMs };
    const failed = (error: unknown): void => log.error('process.failed', { what: 'leaving', error });
    void leave(node, limits, systemClock)
      .catch(failed)
      .then(end)
      .catch(failed)
      .then(() => {
        post({ kind: 'left' });
        port.close();
      });
  };
  port.on('message', (message: ToStream) => {
    take(message);
    // Messages that have queued up meanwhile go into the same frames.
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port))
      take(next.message as ToStream);
    node.pump();
  });
  port.on('close', () => {
    if (ended !== undefined) return;
    // The main thread has abandoned this worker, so its tasks no longer run.
    node.close();
    end().catch(() => undefined);
  });
  post({ kind: 'ready', nodeId, incarnation: settings.incarnation });
}

interface OpenWorker extends NodeIdentity {
  node: WorkerNode;
  owners: ClusterWatcher;
  stop: () => Promise<void>;
}

function open(settings: ThreadSettings, post: Post, log: Logger): OpenWorker {
  const {
    access,
    zookeeper,
    zookeeperTls: tls,
    cluster,
    trackers,
    nodeGroup,
    incarnation,
    types,
    workThreads,
    tags,
    release,
    version,
    failStoreBytes,
  } = settings;
  // The registry is created first, because it throws for an invalid connection string and no resource is held yet.
  const registry =
    zookeeper === undefined
      ? undefined
      : new ZooKeeperRegistry({ connect: zookeeper, tls, cluster, log, keepTrying: true });
  const { nodeId, store } = takeIdentity(settings, log);
  registry?.start().catch((error: unknown) => log.warn('registry.failed', { error }));
  const owners = new ClusterWatcher({ trackers, log, access, ...(registry && { registry }) });
  const node = new WorkerNode({
    hello: {
      node_id: nodeId,
      incarnation,
      node_group: nodeGroup,
      types: [...types],
      work_threads: workThreads,
      tags: [...tags],
      resources: settings.resources,
      release,
      shards: true,
      workflows: true,
      host: hostname(),
      pid: process.pid,
      version,
    },
    predecessors: () => store.predecessors,
    owners,
    trackers,
    results: new FailStoreResults(store, log),
    lines: new FailStoreLines(store, failStoreBytes / 4, log),
    open: (address) => openWorkCall(address, access),
    stopWaitMs: settings.stopWaitMs,
    hostLoad,
    post,
    clock: systemClock,
    log,
  });
  const stop = async (): Promise<void> => {
    owners.close();
    store.close();
    await registry?.close();
  };
  return { nodeId, store, node, owners, stop };
}

/** Returns the reason why the worker accepts no tasks now, or '' if it does. */
function whyUnready(nodeGroup: string, node: WorkerNode, owners: ClusterWatcher, leaving: boolean): string {
  const { blocked } = node.pong();
  if (leaving) return 'it is shutting down';
  if (node.link.owned === undefined) {
    const why = owners.connected
      ? 'no JobTracker owns it yet, or its owner does not answer'
      : `no JobTracker answers (${owners.tried.join('; ')})`;
    return `no owner of group ${nodeGroup} is connected: ${why}`;
  }
  return blocked > 0 ? `a runner has blocked the thread of the runners for ${blocked} ms` : '';
}

/** The larger of the CPU load per core in the last minute and the used part of the memory, with two decimals. */
function hostLoad(): number {
  const [lastMinute = 0] = loadavg();
  const load = Math.max(lastMinute / availableParallelism(), 1 - freemem() / totalmem());
  return Math.round(load * 100) / 100;
}
