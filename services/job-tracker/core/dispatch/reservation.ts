import type { GroupQueue } from '../queue/owned-groups.ts';
import type { WorkerIdentity } from '../../store/queue-rows.ts';
import type { Taken } from './group-workers.ts';
import type { Worker } from './worker.ts';
import type { WorkerSession } from './worker-session.ts';

/** A free slot of a worker, kept for an attempt while its commit is on the way. */
export class Reservation {
  readonly worker: Worker;
  /** The stream that has the slot. The worker may have reconnected by the end of the commit. */
  readonly session: WorkerSession;
  /** The worker and the fence that the transition stores. */
  readonly start: { worker: WorkerIdentity; fence: number };
  readonly #group: GroupQueue;
  readonly #bytes: number;
  readonly #end: Taken['end'];

  constructor(group: GroupQueue, { worker, end }: Taken, session: WorkerSession, bytes: number, fence: number) {
    this.worker = worker;
    this.#end = end;
    this.session = session;
    this.start = { worker: worker.identity, fence };
    this.#group = group;
    this.#bytes = bytes;
    session.reserve(bytes);
    group.gate.begin();
  }

  /** Releases the slot after the commit has succeeded or failed. Dispatch the group again if nothing was started. */
  release(started: boolean): void {
    this.session.unreserve(this.#bytes);
    this.#group.gate.end(started);
    this.#end?.(started);
  }
}
