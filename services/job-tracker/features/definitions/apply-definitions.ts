/**
 * Applies the definitions of an owner in one group. The calls of a group take turns, and each goes like this:
 *
 * 1. Check all definitions, and plan the steps. If nothing differs, nothing is written.
 * 2. Store the entry, fenced, with the new revision and with the old and new names. Those that will change have no hash.
 * 3. Create and update; then delete, unless something has failed.
 * 4. Store the hashes, and drop the deleted names.
 *
 * So no schedule of the owner is ever outside its entry, and whichever call comes after a crash completes the work. A
 * name with a hash but no schedule has ended or was deleted by a user, and stays so until its definition changes.
 */
import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import {
  checkDeclaredJobs,
  checkedHandlers,
  maxDefinitions,
  ownerCheck,
  revisionCheck,
} from '../../../../shared/definitions/checks.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ReceivedOf, ReplyOf } from '../../../../shared/grpc/methods.ts';
import { refuse } from '../../../../shared/job/field-checks.ts';
import { groupCheck, taskIdCheck } from '../../../../shared/job/job-names.ts';
import { findStoredIds, renamedFields } from '../../core/admit/hashed-tasks.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { OwnedGroups, OwnedPartition } from '../../core/queue/owned-groups.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { allApplied, type Applied, appliedEntries, type RecordedChange, type Step } from './applied.ts';
import type { Entry } from '../../store/catalog/catalog.ts';
import { requireRoom } from './entry-borders.ts';
import { handlerSteps } from './declared-handlers.ts';
import { checkedSchedules, type DeclaredScheduleDeps, DeclaredSchedules } from './declared-schedules.ts';
import type { StartedSchedule } from '../schedules/edits/schedule-control.ts';
import { restoreSchedule } from './restore-schedule.ts';
import { putSchedule } from './put-schedule.ts';
import { countedEntries, recordUnowned } from './unowned-schedules.ts';

export interface DefinitionDeps extends DeclaredScheduleDeps {
  ownership: Pick<Ownership, 'require' | 'requireAccepting' | 'notOwner'>;
  groups: Pick<OwnedGroups, 'partitions'>;
  store: DeclaredScheduleDeps['store'] & WithStatus<'findLiveTasks'>;
}

type Request = ReceivedOf<'ScheduleService/ApplyDefinitions'>;
type Reply = ReplyOf<'ScheduleService/ApplyDefinitions'>;
type Recorder = (change: RecordedChange) => Promise<void>;

/** Limits of the entries, which each tracker keeps in memory. */
const [maxOwnersOfGroup, maxEntries] = [100, 10_000];

export class Definitions {
  readonly #deps: DefinitionDeps;
  /** Promise of the last call, by group. */
  readonly #last = new Map<string, Promise<unknown>>();

  constructor(deps: DefinitionDeps) {
    this.#deps = deps;
  }

  async groupsOf(owner: string): Promise<ReplyOf<'ScheduleService/ListAppliedGroups'>> {
    ownerCheck(owner, 'owner');
    this.#deps.ownership.requireAccepting();
    await this.#deps.catalog.refresh();
    const own = allApplied(this.#deps.catalog).filter((each) => each.owner === owner);
    const groups = own.map(({ nodeGroup, revision }) => ({ node_group: nodeGroup, revision }));
    return {
      groups: groups.toSorted((a, b) => (a.node_group < b.node_group ? -1 : 1)),
      knows_undoes: true,
      knows_keep_edits: true,
    };
  }

  /** Throws INVALID_ARGUMENT, NOT_CHANGEABLE, NOT_FOUND, NOT_PERMITTED, NOT_OWNER, and the errors of the store. */
  async apply(given: Request, record: Recorder, checkStart?: StartCheck): Promise<Reply> {
    const { node_group: nodeGroup } = given;
    groupCheck(nodeGroup, 'node_group');
    ownerCheck(given.owner, 'owner');
    revisionCheck(0)(given.revision, 'revision');
    const request = {
      ...given,
      jobs: checkedSchedules(nodeGroup, given.jobs),
      failure_handlers: checkedHandlers(nodeGroup, given.failure_handlers),
    };
    return this.#inTurn(nodeGroup, async () =>
      this.#apply({ ...request, jobs: await this.#withStoredIds(nodeGroup, request.jobs) }, record, checkStart),
    );
  }

  /** Handles a request with `unowned`. Throws INVALID_ARGUMENT, NOT_OWNER, and the errors of the store. */
  async record(request: Request): Promise<Reply> {
    const { node_group: nodeGroup, jobs } = request;
    groupCheck(nodeGroup, 'node_group');
    checkDeclaredJobs(nodeGroup, jobs as never);
    for (const job of jobs) taskIdCheck(job.task_id, 'task_id');
    this.#deps.ownership.require(nodeGroup);
    return this.#inTurn(nodeGroup, async () => ({
      changes: await recordUnowned(this.#deps, { ...request, jobs: await this.#withStoredIds(nodeGroup, jobs) }),
    }));
  }

  /** Throws INVALID_ARGUMENT, NOT_OWNER, and the errors of `putSchedule`. */
  async put(
    { node_group: nodeGroup, job: given }: ReceivedOf<'ScheduleService/PutSchedule'>,
    record: Recorder,
  ): Promise<ReplyOf<'ScheduleService/PutSchedule'>> {
    groupCheck(nodeGroup, 'node_group');
    if (given === null) return refuse('job', undefined, 'give the schedule');
    const checked = checkedSchedules(nodeGroup, [given]);
    return this.#inTurn(nodeGroup, async () => {
      const { requireSameEpoch } = this.#fence(nodeGroup);
      const [job] = (await this.#withStoredIds(nodeGroup, checked)) as [Job__Output];
      return putSchedule(this.#deps, { job, isSameTypeOnly: given.same_type_only, requireSameEpoch, record });
    });
  }

  /** Brings a deleted schedule back. */
  restore(name: StartedSchedule): Promise<ReplyOf<'ScheduleService/RestoreSchedule'>> {
    return this.#inTurn(name.nodeGroup, () =>
      restoreSchedule(this.#deps, name, this.#fence(name.nodeGroup).requireSameEpoch),
    );
  }

  /** Gives schedules the ids under which they are stored, or were applied before. */
  async #withStoredIds(nodeGroup: string, jobs: readonly Job__Output[]): Promise<Job__Output[]> {
    const { catalog, store } = this.#deps;
    await catalog.refresh();
    const owned = allApplied(catalog).flatMap((each) => (each.nodeGroup === nodeGroup ? each.schedules : []));
    const counted = catalog.documents(countedEntries).get(nodeGroup)?.value ?? [];
    const storedId = await findStoredIds(store, nodeGroup, jobs, new Set([...owned, ...counted].map(([task]) => task)));
    return jobs.map((job) => ({ ...job, ...renamedFields(job, storedId) }));
  }

  /** Returns the partition of a group, and a check that this tracker has owned it ever since. Throws NOT_OWNER. */
  #fence(nodeGroup: string): { owned: OwnedPartition; requireSameEpoch: () => void } {
    const { ownership, groups } = this.#deps;
    const owned = groups.partitions.get(ownership.require(nodeGroup)) as OwnedPartition;
    // Commits use the present epoch. If the partition has been elsewhere meanwhile, the plan is outdated.
    const requireSameEpoch = (): void => {
      if (groups.partitions.get(ownership.require(nodeGroup)) !== owned) throw ownership.notOwner(nodeGroup);
    };
    return { owned, requireSameEpoch };
  }

  async #inTurn<T>(nodeGroup: string, work: () => Promise<T>): Promise<T> {
    const turn = (this.#last.get(nodeGroup) ?? Promise.resolve()).then(work);
    const over = turn.catch(() => undefined);
    this.#last.set(nodeGroup, over);
    try {
      return await turn;
    } finally {
      if (this.#last.get(nodeGroup) === over) this.#last.delete(nodeGroup);
    }
  }

  async #apply(request: Request, record: Recorder, checkStart: StartCheck | undefined): Promise<Reply> {
    const { catalog } = this.#deps;
    const { node_group: nodeGroup, owner, revision, force } = request;
    const { owned, requireSameEpoch } = this.#fence(nodeGroup);
    await catalog.refresh();
    let entry = catalog.documents(appliedEntries).get(`${nodeGroup} ${owner}`);
    if (entry !== undefined && entry.value.revision > revision && !force) return { superseded: true };
    const schedules = new DeclaredSchedules(this.#deps, request, entry?.value, { requireSameEpoch, checkStart });
    const types = new Set(entry?.value.handlers);
    const { writes, deletes } = handlerSteps(catalog, request, types, owned);
    // A handler exists before the first run of a new schedule can fail.
    const stages = [writes, ...(await schedules.plan()), deletes];
    const applied = (): Applied => ({ nodeGroup, owner, revision, ...schedules.hashes, handlers: [...types] });
    this.#requireRoom(applied(), request, entry === undefined);
    const changes = stages.flat().map(({ change }) => change);
    if (request.dry_run) return { changes };

    const run = async (step: Step): Promise<void> => {
      if (step.run === undefined) return;
      const { before, after } = await step.run();
      const { name: target, kind, outcome } = step.change;
      await record({ nodeGroup, target, before, after: { owner, revision, kind, outcome, ...after } });
    };
    entry = await this.#store(applied(), entry, owned);
    try {
      for (const stage of stages) {
        const failed = (await Promise.allSettled(stage.map(run))).find((each) => each.status === 'rejected');
        if (failed !== undefined) throw failed.reason;
      }
    } finally {
      entry = await this.#store(applied(), entry, owned);
    }
    if (force && entry.value.schedules.length + types.size === 0) await catalog.delete(entry);
    return { changes };
  }

  async #store(value: Applied, before: Entry<Applied> | undefined, owned: OwnedPartition): Promise<Entry<Applied>> {
    const { catalog, ownership } = this.#deps;
    const stored = await catalog.put(appliedEntries, `${value.nodeGroup} ${value.owner}`, value, before, owned);
    if (stored === undefined) throw ownership.notOwner(value.nodeGroup);
    return stored;
  }

  #requireRoom({ nodeGroup, owner, schedules }: Applied, request: Request, isNew: boolean): void {
    if (request.keep_unlisted && schedules.length > maxDefinitions)
      throw new LtsError(
        'INVALID_ARGUMENT',
        `${owner} would have ${schedules.length} schedules in group ${nodeGroup}, and at most 1,000 are possible; prune some`,
      );
    const all = isNew ? allApplied(this.#deps.catalog) : [];
    requireRoom(
      { plural: 'owners in its groups', maxEntries },
      all.map((each) => each.nodeGroup),
      nodeGroup,
    );
    if (all.filter((each) => each.nodeGroup === nodeGroup).length >= maxOwnersOfGroup)
      throw new LtsError(
        'INVALID_ARGUMENT',
        `a group can have ${maxOwnersOfGroup} owners; remove former ones by applying no jobs with force`,
      );
  }
}
