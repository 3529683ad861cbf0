// Evaluates the entry of a store's thread once for each lease of reused-threads.ts. Its imports stay loaded.
import { randomUUID } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import threads, { type MessagePort } from 'node:worker_threads';

/** The entry to evaluate, with its `workerData` and its `parentPort`. */
export interface Lease {
  entry: string;
  data: unknown;
  port: MessagePort;
}

threads.parentPort?.on('message', ({ entry, data, port }: Lease) => {
  Object.assign(threads, { workerData: data, parentPort: port });
  syncBuiltinESMExports();
  // A failure ends the thread with an error, as that of a real entry does.
  void import(`${entry}?lease=${randomUUID()}`);
});
