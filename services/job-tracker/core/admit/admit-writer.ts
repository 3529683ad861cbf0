import { type LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { RunParts } from '../complete/run-parts.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { Reservation } from '../dispatch/reservation.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { CommitPipeline, Settle } from '../queue/commit-pipeline.ts';
import type { Bundle } from '../queue/fair-queue.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { GroupQueue, OwnedGroups } from '../queue/owned-groups.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { Admit } from '../../store/transitions.ts';
import { refusal, type Reply, toResult } from './answers.ts';
import { enterCommitted } from './parts/batch-index.ts';
import { HeldAdmits } from './held-admits.ts';

export interface AdmitWriterDeps {
  groups: OwnedGroups;
  pipeline: CommitPipeline;
  dispatcher: Dispatcher;
  follow: FollowCommits;
  ownership: Ownership;
  store: WithStatus<'findInstance'>;
  runParts: Pick<RunParts, 'notStored'>;
  clock: Clock;
  /** For tests: the number of starts a second from which a group holds admits. */
  minStartRate?: number | undefined;
}

/** Commits new runs, of single jobs and of parts. If a worker has a free slot, the same commit holds the first attempt. */
export class AdmitWriter {
  /** The admits that wait a moment for a slot. */
  readonly held: HeldAdmits;
  readonly #deps: AdmitWriterDeps;

  constructor(deps: AdmitWriterDeps) {
    const { dispatcher, clock, minStartRate } = deps;
    this.#deps = deps;
    this.held = new HeldAdmits({
      reserve: (group, admit) =>
        this.isOpen(group) ? dispatcher.reserveOrAhead(group, admit, admit.job.length, 0) : undefined,
      placeInLine: (group, type) => dispatcher.placeInLine(group, type),
      clock,
      minStartRate,
    });
  }

  /** Whether the partition of a group was neither given up nor loaded again. Ask this after each read of the store. */
  isOpen(group: GroupQueue): boolean {
    const { groups } = this.#deps;
    return groups.groups.get(group.name) === group && groups.isOpen(group.partition);
  }

  /** Stores a run, and replies when its commit has ended. */
  write(group: GroupQueue, admit: Admit, reply: Reply): void {
    admit.policy = this.#deps.dispatcher.expectedPolicy(group, admit);
    const isDue = admit.dueAt <= admit.createdAt && (admit.policy.startWithinMs ?? 0) >= 0;
    // A cancel of a run must find all its parts in the pipeline, so parts are not held.
    const isPart = admit.policy.parent !== undefined;
    const mayStart = isDue && admit.runState === undefined && (isPart || group.held === 0);
    const reservation = mayStart ? this.#deps.dispatcher.reserveOrAhead(group, admit, admit.job.length) : undefined;
    const bundle = this.#deps.pipeline.bundleOf(admit);
    if (reservation === undefined && !isPart && this.#holdForSlot(group, admit, bundle, reply)) return;
    this.#commit(group, admit, bundle, reservation, reply);
  }

  /** Refuses a run for which there is no room. A run that is stored already, and only sent again, gets its first reply. */
  async refuseUnlessStored(group: GroupQueue, admit: Admit, refusalOf: () => LtsError, reply: Reply): Promise<void> {
    try {
      const isStored = admit.clientId && (await this.#deps.store.status.findInstance({ id: admit.id })) !== undefined;
      if (isStored) this.write(group, admit, reply);
      else reply(refusal(admit.id, refusalOf()));
    } catch (error) {
      reply(refusal(admit.id, toLtsError(error)));
    }
  }

  /** Returns false if the run should not wait for a slot. */
  #holdForSlot(group: GroupQueue, admit: Admit, bundle: Bundle | undefined, reply: Reply): boolean {
    return this.held.hold(group, admit, bundle, (reservation) => {
      if (!this.isOpen(group)) return reply(refusal(admit.id, this.#deps.ownership.notOwner(group.name)));
      // Its first attempt begins when it is stored.
      admit.createdAt = Math.max(admit.createdAt, this.#deps.clock.now());
      this.#commit(group, admit, bundle, reservation, reply);
    });
  }

  #commit(
    group: GroupQueue,
    admit: Admit,
    bundle: Bundle | undefined,
    reservation: Reservation | undefined,
    reply: Reply,
  ): void {
    const { pipeline, groups, runParts, follow, dispatcher } = this.#deps;
    admit.start = reservation?.start;
    if (reservation === undefined) group.admitting++;
    else admit.policy = reservation.policy;
    const settle: Settle<Admit> = (outcome, error) => {
      const isNewRun = error === undefined && 'placement' in outcome;
      const hasStarted = isNewRun && outcome.placement === 'started';
      if (reservation === undefined) group.admitting--;
      else reservation.release(hasStarted);
      if (!isNewRun) runParts.notStored(admit);
      else if (admit.policy.parent) enterCommitted(groups.executions.get(admit.policy.parent), admit);
      if (error !== undefined) return reply(refusal(admit.id, error));
      follow.admitted(group, admit, outcome, reservation);
      // The reserved slot is free for another run.
      if (reservation !== undefined && !hasStarted) dispatcher.dispatch(group);
      reply(toResult(admit.id, outcome));
    };
    pipeline.add(admit, settle, undefined, group.name, bundle);
  }
}
