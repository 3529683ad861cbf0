import type { GroupQueue } from '../queue/owned-groups.ts';
import type { StartGate } from '../queue/start-gate.ts';
import { withTypeRules } from '../../store/common/open-rules.ts';
import type { RunPolicy, WorkerIdentity } from '../../store/queue-rows.ts';
import type { Taken } from './group-workers.ts';
import type { Worker } from './worker.ts';
import type { WorkerSession } from './worker-session.ts';

/** A run that is about to start. A new one has neither attempts nor losses. */
export interface StartingRun {
  id: string;
  type: string;
  policy: RunPolicy;
  attempts?: number;
  retryTimes?: number;
  lostTimes?: number;
}

/** A free slot of a worker, or its room for a task ahead, kept for an attempt while its commit is on the way. */
export class Reservation {
  readonly worker: Worker;
  /** The stream that has the slot. The worker may have reconnected by the end of the commit. */
  readonly session: WorkerSession;
  /** The worker and the fence that the transition stores. */
  readonly start: { worker: WorkerIdentity; fence: number; isAhead: true | undefined };
  /** The policy of the run, which the transition must store too. A run that has not begun gets the rules of its worker. */
  readonly policy: RunPolicy;
  readonly #group: GroupQueue;
  readonly #run: StartingRun;
  readonly #bytes: number;
  readonly #end: Taken['end'];
  readonly #typeGate: StartGate | undefined;
  readonly #hasTakenPlace: boolean;

  constructor(
    group: GroupQueue,
    run: StartingRun,
    taken: Taken & { session: WorkerSession },
    bytes: number,
    fence: number,
  ) {
    const { worker, session } = taken;
    this.worker = worker;
    this.#end = taken.end;
    this.session = session;
    this.start = { worker: worker.identity, fence, isAhead: taken.isAhead };
    const hasBegun = (run.attempts ?? 0) > (run.policy.unbegunAttempts ?? 0);
    this.policy = hasBegun ? run.policy : withTypeRules(run.policy, worker.declared.get(run.type)?.rules);
    this.#group = group;
    this.#run = run;
    this.#bytes = bytes;
    session.reserve(bytes);
    group.gate.begin();
    group.types.count(run.type, 1);
    this.#typeGate = group.types.limited.get(run.type);
    this.#typeGate?.begin();
    this.#hasTakenPlace = group.places.take(run.id, run.policy);
  }

  /** Releases the slot after the commit has succeeded or failed. Dispatch the group again if nothing was started. */
  release(started: boolean): void {
    this.session.unreserve(this.#bytes);
    this.#group.gate.end(started);
    this.#group.types.count(this.#run.type, -1);
    this.#typeGate?.end(started);
    if (this.#hasTakenPlace && !started) this.#group.places.free(this.#run.id);
    this.#end?.(started);
  }
}
