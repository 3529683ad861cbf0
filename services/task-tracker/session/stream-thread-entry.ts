import { type MessagePort, parentPort, receiveMessageOnPort } from 'node:worker_threads';
import { systemClock } from '../../../shared/time/clock.ts';
import { loadZooKeeper } from './cluster-watch.ts';
import type { ThreadSettings, ToStream } from './messages.ts';
import { serveWorker } from './serve-worker.ts';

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
  if (waiting.push(start) === 1) systemClock.soon(() => void beginNext());
});

/** Starts one worker per turn of the event loop, so that the others' heartbeats run in between. */
async function beginNext(): Promise<void> {
  if (waiting[0]?.settings.zookeeper !== undefined) await loadZooKeeper();
  begin(waiting[0] as WorkerStart);
  waiting.shift();
  if (waiting.length > 0) systemClock.soon(() => void beginNext());
}

function begin({ port, settings, aborts }: WorkerStart): void {
  const worker = serveWorker(settings, systemClock, (message, transfer = []) => {
    port.postMessage(message, [...transfer]);
    if (message.kind === 'abort') Atomics.add(aborts, 0, 1);
    else if (message.kind === 'left') port.close();
  });
  if (worker === undefined) return;
  port.on('message', (message: ToStream) => {
    worker.take(message);
    // Messages that have queued up meanwhile go into the same frames.
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port))
      worker.take(next.message as ToStream);
    worker.pump();
  });
  port.on('close', () => worker.abandon());
}
