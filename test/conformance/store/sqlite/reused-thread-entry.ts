// Serves one store after the other for reused-threads.ts, so that the code stays loaded.
import { type MessagePort, parentPort } from 'node:worker_threads';
import { loadRole } from '../../../../services/job-tracker/store/sqlite/threads/load-role.ts';
import type { ThreadStart } from '../../../../services/job-tracker/store/sqlite/threads/store-thread.ts';
import { systemClock } from '../../../../shared/time/clock.ts';

/** The role to play, with the port of its store. */
export interface Lease extends ThreadStart {
  port: MessagePort;
}

parentPort?.on('message', ({ role, data, port }: Lease) => {
  // A failure ends the thread with an error, as that of a real entry does.
  void loadRole(role).then((serve) => serve(port, data, systemClock));
});
