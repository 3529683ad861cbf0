import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { checkDeclaredJobs } from '../../../../shared/definitions/checks.ts';
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { decodeJob, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { withoutZeroRules } from '../../../../shared/job/rules/type-rules.ts';
import { withJobs } from '../../../../shared/workflow/with-jobs.ts';
import { jobOfSchedule } from '../../store/common/open-rules.ts';
import type { Job, Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { ReceivedOf } from '../../../../shared/grpc/methods.ts';
import { withoutSecrets } from '../../../../shared/job/built-in-jobs.ts';
import { refuseSchedulerFields } from '../../../../shared/job/check-job.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import { withEveryIndex } from '../../../../shared/job/new-input/every-index.ts';
import { refuseMistakes } from '../../../../shared/job/new-input/mistakes.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import { hasTimeLeft } from '../../../../shared/schedule/schedule-plan.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { checkCalendar } from '../schedules/admit/check-calendar.ts';
import { refuseCircle } from '../schedules/followers/follower-circle.ts';
import type { Calendars } from '../schedules/calendars/calendars.ts';
import type { ScheduleRow } from '../../store/schedule-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { type Applied, type FieldHashes, scheduleOwners, type Step } from './applied.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import { isFinal } from '../../store/instance-state.ts';
import { fieldHashesOf, hashOfValue, pendingHashes, withKeptEdits } from './kept-edits.ts';
import {
  createSchedule,
  definitionOf,
  differingFields,
  pickFields,
  type ScheduleWrite,
  type ScheduleWriteDeps,
  taskInUse,
  updateSchedule,
} from './schedule-writes.ts';

export interface DeclaredScheduleDeps extends ScheduleWriteDeps {
  catalog: Catalog;
  calendars: Calendars;
  newId: (now: number) => string;
  clock: Clock;
}

type Request = ReceivedOf<'ScheduleService/ApplyDefinitions'>;
type Outcome = 'CREATED' | 'CHANGED' | 'DELETED' | 'UNCHANGED' | 'ENDED';

/** The checks before a write. */
interface WriteChecks {
  requireSameEpoch: () => void;
  /** Checks the caller's rights for a job with kept edits. Those for the declared jobs are checked with the request. */
  checkStart: StartCheck | undefined;
}

/** Checks the jobs of a request as a submit would, and returns them without the fields of a submission. */
export function checkedSchedules(nodeGroup: string, jobs: readonly Job__Output[]): Job__Output[] {
  checkDeclaredJobs(nodeGroup, jobs as never);
  return jobs.map(({ request_id: _requestId, ...job }) => {
    const bytes = encodeJob({
      ...job,
      instance_id: '',
      replace_on_exist: false,
      ignore_on_exist: false,
      same_type_only: false,
      warn_other_type: false,
      trace_parent: '',
      trace_state: '',
      baggage: '',
    });
    refuseSchedulerFields(readJob(bytes));
    return decodeJob(bytes);
  });
}

/** The schedules of one call of ApplyDefinitions: plans their steps, and follows which hashes are valid. */
export class DeclaredSchedules {
  readonly #deps: DeclaredScheduleDeps;
  readonly #request: Request;
  readonly #hashes: Map<string, string>;
  readonly #fieldHashes: Map<string, FieldHashes>;
  readonly #keepsEdits: boolean;
  readonly #requireSameEpoch: () => void;
  readonly #checkStart: StartCheck | undefined;

  constructor(deps: DeclaredScheduleDeps, request: Request, known: Applied | undefined, checks: WriteChecks) {
    this.#deps = deps;
    this.#request = request;
    this.#hashes = new Map(known?.schedules);
    this.#fieldHashes = new Map(known?.fields);
    this.#keepsEdits = request.keep_edits && !request.force;
    this.#requireSameEpoch = checks.requireSameEpoch;
    this.#checkStart = checks.checkStart;
  }

  /** The names for the entry, as of the steps that have run. */
  get hashes(): Pick<Applied, 'schedules' | 'fields'> {
    return { schedules: [...this.#hashes], fields: [...this.#fieldHashes].filter(([task]) => this.#hashes.has(task)) };
  }

  /** Returns the steps in stages. Those of one stage may run at the same time. Throws an LtsError. */
  async plan(): Promise<Step[][]> {
    const { node_group: nodeGroup, owner, jobs, keep_unlisted: keeps } = this.#request;
    const ownerOf = scheduleOwners(this.#deps.catalog);
    for (const { task_id: task } of jobs)
      if (![owner, ''].includes(ownerOf(nodeGroup, task)))
        throw new LtsError(
          'NOT_CHANGEABLE',
          `schedule ${task} of group ${nodeGroup} belongs to ${ownerOf(nodeGroup, task)}; use another task_id, or let that owner drop it first`,
        );
    const declared = new Map(jobs.map((job) => [job.task_id, job]));
    const dropped = keeps ? [] : [...this.#hashes.keys()].filter((task) => !declared.has(task));
    for (const job of jobs) await refuseCircleAmong(this.#deps.store, declared, job);
    const stages = await Promise.all(
      followersFirst(declared).map((stage) => Promise.all(stage.map((job) => this.#stepOf(job)))),
    );
    return [...stages, (await Promise.all(dropped.map((task) => this.#dropStep(task)))).flat()];
  }

  async #stepOf(job: Job__Output): Promise<Step> {
    const { node_group: nodeGroup, task_id: task } = job;
    const row = await this.#deps.store.status.findSchedule(nodeGroup, task);
    const stored = row?.job && jobOfSchedule(row.policy, row.job);
    const merged = stored && this.#keepsEdits ? this.#withEdits(job, stored) : job;
    const step = await this.#stepTo(merged ?? job, job, stored, row?.state === 'SUSPENDED');
    if (merged === undefined) step.change.warnings.push(editsConflict);
    else if (merged !== job)
      step.change.kept_fields = differingFields(this.#compared(merged, stored), this.#compared(job, stored));
    return step;
  }

  #withEdits(job: Job__Output, stored: Job__Output): Job__Output | undefined {
    // Without hashes of its fields, either the whole definition is known, or all fields that it sets count as new.
    const isKnown = this.#hashes.get(job.task_id) === hashOf(job);
    const applied = this.#fieldHashes.get(job.task_id) ?? (isKnown ? fieldHashesOf(job) : {});
    return withKeptEdits(job, stored, applied, !this.#request.dry_run);
  }

  /** A dry run must not confirm the guess of a hidden value. */
  #compared(given: Job__Output, stored: Job__Output | undefined): Values {
    const job = withEveryIndex(given, stored);
    return definitionOf(this.#request.dry_run ? withoutSecrets(job) : job);
  }

  /** Plans the step after which the schedule is `job`, which is the declared one with the edits that are kept. */
  async #stepTo(
    job: Job__Output,
    declared: Job__Output,
    stored: Job__Output | undefined,
    isSuspended: boolean,
  ): Promise<Step> {
    const task = job.task_id;
    const known = this.#hashes.get(task);
    const knownFields = this.#fieldHashes.get(task);
    const hash = hashOf(declared);
    const fieldHashes = fieldHashesOf(declared);
    const before = stored ? this.#compared(stored, stored) : {};
    const after = this.#compared(job, stored);
    const changed = differingFields(before, after);
    if (job !== declared && changed.length > 0) this.#checkStart?.(job);
    const markApplied = (): void => {
      this.#hashes.set(task, hash);
      this.#fieldHashes.set(task, fieldHashes);
    };
    const isOver = changed.length > 0 && !hasTimeLeft(job, this.#deps.clock.now());
    if (isOver && isSuspended && this.#keepsEdits) return this.#step(task, 'UNCHANGED', [noTimeLeft, staysSuspended]);
    markApplied();
    if (!stored && known === hash && !this.#request.force) return this.#step(task, 'ENDED', [hasEnded]);
    if (stored && changed.length === 0 && known !== undefined) return this.#step(task, 'UNCHANGED');
    this.#fieldHashes.set(task, pendingHashes(knownFields ?? {}, fieldHashes));
    if (isOver) return stored ? this.#deleteStep(stored, hash) : this.#step(task, 'ENDED', [noTimeLeft]);
    if (!stored && this.#request.dry_run) await refuseSingleJob(this.#deps.store, job);
    const { change } = this.#step(task, stored ? 'CHANGED' : 'CREATED', await this.#check(job, stored));
    if (stored) change.changed_fields = [...(known === undefined ? ['owner'] : []), ...changed];
    this.#hashes.set(task, '');
    const run: Step['run'] = async () => {
      const id = this.#deps.newId(this.#deps.clock.now());
      const write = { job, id, requireSameEpoch: this.#requireSameEpoch };
      if (!stored) change.warnings = await createSchedule(this.#deps, write);
      if (stored && changed.length > 0 && !(await this.#update(write, changed, change.warnings))) {
        const isDeleted = await this.#delete(task);
        const warnings = isDeleted ? [noTimeLeft] : [noTimeLeft, staysSuspended];
        Object.assign(change, this.#step(task, isDeleted ? 'DELETED' : 'UNCHANGED', warnings).change);
        if (!isDeleted) return { before: {}, after: {} };
      }
      markApplied();
      const written = { instance_id: id, fields: change.changed_fields, job: pickFields(after, changed) };
      return { before: pickFields(before, changed), after: written };
    };
    return { change, run };
  }

  /** Returns the warnings about a job that will be written. Throws INVALID_ARGUMENT, and NOT_FOUND for its calendar. */
  async #check(job: Job__Output, stored: Job__Output | undefined): Promise<string[]> {
    try {
      refuseMistakes(job, stored);
    } catch (error) {
      throw new LtsError('INVALID_ARGUMENT', `schedule ${job.task_id}: ${toLtsError(error).message}`);
    }
    const { calendars, clock } = this.#deps;
    const warning = await checkCalendar(calendars, job, clock.now()).catch((error: unknown) => {
      // The same file may create the calendar.
      if (this.#request.dry_run && toLtsError(error).reason === 'NOT_FOUND') return toLtsError(error).message;
      throw error;
    });
    return warning === undefined ? [] : [warning];
  }

  async #dropStep(task: string): Promise<Step[]> {
    const row = await this.#deps.store.status.findSchedule(this.#request.node_group, task);
    if (row?.state === 'SUSPENDED' && this.#keepsEdits) return [this.#step(task, 'UNCHANGED', [staysSuspended])];
    if (row?.job !== undefined) return [this.#deleteStep(decodeJob(row.job))];
    this.#hashes.delete(task);
    return [];
  }

  /** @param hash that of a definition without a time left. Undefined if the owner has dropped the schedule */
  #deleteStep(stored: Job__Output, hash?: string): Step {
    const task = stored.task_id;
    this.#hashes.set(task, '');
    const { change } = this.#step(task, 'DELETED', hash === undefined ? [] : [noTimeLeft]);
    const run: Step['run'] = async () => {
      if (!(await this.#delete(task))) {
        Object.assign(change, this.#step(task, 'UNCHANGED', [staysSuspended]).change);
        return { before: {}, after: {} };
      }
      if (hash === undefined) this.#hashes.delete(task);
      else this.#hashes.set(task, hash);
      return { before: definitionOf(stored), after: {} };
    };
    return { change, run };
  }

  #step(name: string, outcome: Outcome, warnings: string[] = []): Step {
    const base = {
      node_group: this.#request.node_group,
      kind: 'schedule',
      changed_fields: [],
      kept_fields: [],
      refusal: '',
    };
    return { change: { ...base, name, outcome: `DEFINITION_OUTCOME_${outcome}`, warnings } };
  }

  /** Returns false if the schedule has ended meanwhile, or would have no run left. Adds to `warnings`. */
  async #update(write: ScheduleWrite, changed: readonly string[], warnings: string[]): Promise<boolean> {
    try {
      const added = await updateSchedule(this.#deps, write, changed);
      warnings.push(...(added ?? []).filter((each) => !warnings.includes(each)));
      return added !== undefined;
    } catch (error) {
      if (toLtsError(error).reason === 'NEVER_FIRES') return false;
      throw error;
    }
  }

  /** Returns false if the schedule stays. Its state is read again, because it may have been suspended since the plan. */
  async #delete(taskId: string): Promise<boolean> {
    const { store, schedules } = this.#deps;
    const nodeGroup = this.#request.node_group;
    if (this.#keepsEdits && (await store.status.findSchedule(nodeGroup, taskId))?.state === 'SUSPENDED') return false;
    this.#requireSameEpoch();
    await schedules.remove({ nodeGroup, taskId }).catch((error: unknown) => {
      if (toLtsError(error).reason !== 'NOT_FOUND') throw error;
    });
    return true;
  }
}

const noTimeLeft = 'its definition has no time left';
const hasEnded =
  'it has ended or was deleted; force or a new definition creates it again. For a schedule that users switch off and on, use schedules.put (PutSchedule) in place of a declaration';
const editsConflict = 'its edits do not fit its new definition, so they are undone';
const staysSuspended = 'it is not deleted, because it is suspended; delete it by hand';

/** Throws INVALID_ARGUMENT if the followers of a job form a circle once these jobs are stored. */
export function refuseCircleAmong(
  store: WithStatus<'findSchedule'>,
  declared: ReadonlyMap<string, Job__Output>,
  first: Job__Output,
): Promise<void> {
  const findSchedule = async (group: string, task: string): Promise<ScheduleRow | undefined> => {
    const job = declared.get(task);
    if (job === undefined) return store.status.findSchedule(group, task);
    return { job: encodeJob({ followers: job.followers }) } as ScheduleRow;
  };
  return refuseCircle({ status: { findSchedule } }, first);
}

/** Throws NOT_CHANGEABLE if a single job has the task of a new schedule. */
export async function refuseSingleJob(store: WithStatus<'findInstance'>, job: Job__Output): Promise<void> {
  const run = await store.status.findInstance({ nodeGroup: job.node_group, taskId: job.task_id });
  if (run?.scheduledAt === 0 && !isFinal(run.state)) throw taskInUse(job, run.id);
}

/** Hidden values do not count: a new password must not bring back a schedule that has ended. */
export function hashOf(job: Job__Output): string {
  // Stored hashes leave out each 0, and must still match.
  return hashOfValue(withoutZeros(definitionOf(withoutSecrets(job))), 16);
}

function withoutZeros(job: Job): Job {
  const { priority, ...others } = withoutZeroRules(job);
  return {
    ...others,
    ...(priority && { priority }),
    ...(job.workflow && { workflow: withJobs(job.workflow, withoutZeros) }),
  };
}

/**
 * Sorts jobs into stages, each after those of its followers. Each write is checked for circles among the stored
 * schedules, so a chain that is reversed would else be refused.
 */
function followersFirst(declared: ReadonlyMap<string, Job__Output>): Job__Output[][] {
  const depths = new Map<string, number>();
  const stages: Job__Output[][] = [];
  const depthOf = (task: string): number => {
    const job = declared.get(task);
    if (job === undefined || depths.has(task)) return depths.get(task) ?? -1;
    const depth = 1 + Math.max(-1, ...job.followers.map(depthOf));
    depths.set(task, depth);
    (stages[depth] ??= []).push(job);
    return depth;
  };
  for (const task of declared.keys()) depthOf(task);
  return stages;
}
