import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { checkDeclaredJobs } from '../../../shared/definitions/checks.js';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.js';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { ReceivedOf } from '../../../shared/grpc/methods.js';
import { requireAccepted } from '../../../shared/grpc/submit-refusal.js';
import { withoutSecrets } from '../../../shared/job/built-in-jobs.js';
import { refuseSchedulerFields } from '../../../shared/job/check-job.js';
import type { Values } from '../../../shared/job/field-checks.js';
import { givenFields } from '../../../shared/job/given-fields.js';
import { voidSettings } from '../../../shared/job/warnings/void-settings.js';
import { changeableFields, jobFieldNamed } from '../../../shared/job/job-fields.js';
import { readJob } from '../../../shared/job/read-job.js';
import { hasTimeLeft } from '../../../shared/schedule/schedule-plan.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { Admission } from '../admit/admission.js';
import { checkCalendar } from '../admit/check-calendar.js';
import { refuseCircle } from '../admit/follower-circle.js';
import type { ClusterView } from '../lead/cluster-view.js';
import { requireUpdated } from '../lead/require-updated.js';
import type { ScheduleControl } from '../manage/schedules/schedule-control.js';
import type { Calendars } from '../schedule/calendars.js';
import type { ScheduleRow } from '../store/schedule-store.js';
import type { WithStatus } from '../store/status-store.js';
import { type Applied, scheduleOwners, type Step } from './applied.js';
import type { Catalog } from './catalog.js';
import { isFinal } from '../store/instance-state.js';

export interface DeclaredScheduleDeps {
  catalog: Catalog;
  calendars: Calendars;
  admission: Pick<Admission, 'submit'>;
  schedules: Pick<ScheduleControl, 'update' | 'remove'>;
  store: WithStatus<'findSchedule' | 'findInstance'>;
  view: Pick<ClusterView, 'older'>;
  newId: (now: number) => string;
  clock: Clock;
}

type Request = ReceivedOf<'ScheduleService/ApplyDefinitions'>;
type Outcome = 'CREATED' | 'CHANGED' | 'DELETED' | 'UNCHANGED' | 'ENDED';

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
  readonly #requireSameEpoch: () => void;

  constructor(deps: DeclaredScheduleDeps, request: Request, known: Applied['schedules'], requireSameEpoch: () => void) {
    this.#deps = deps;
    this.#request = request;
    this.#hashes = new Map(known);
    this.#requireSameEpoch = requireSameEpoch;
  }

  /** The names for the entry, as of the steps that have run. */
  get hashes(): Applied['schedules'] {
    return [...this.#hashes];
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
    const { dry_run: isDryRun, force } = this.#request;
    const row = await this.#deps.store.status.findSchedule(nodeGroup, task);
    const [known, hash] = [this.#hashes.get(task), hashOf(job)];
    const stored = row?.job && decodeJob(row.job);
    // A dry run must not confirm the guess of a hidden value.
    const compared = (each: Job__Output): Values => definitionOf(isDryRun ? withoutSecrets(each) : each);
    const [before, after] = [stored ? compared(stored) : {}, compared(job)];
    const changed = changeableFields.filter((name) => !isDeepStrictEqual(before[name], after[name]));
    this.#hashes.set(task, hash);
    if (!stored && known === hash && !force)
      return this.#step(task, 'ENDED', ['it has ended or was deleted; force or a new definition creates it again']);
    if (stored && changed.length === 0 && known !== undefined) return this.#step(task, 'UNCHANGED');
    if (changed.length > 0 && !hasTimeLeft(job, this.#deps.clock.now()))
      return stored ? this.#deleteStep(stored, hash) : this.#step(task, 'ENDED', [noTimeLeft]);
    if (!stored && isDryRun) await refuseSingleJob(this.#deps.store, job);
    const { change } = this.#step(task, stored ? 'CHANGED' : 'CREATED', await this.#check(job));
    if (stored) change.changed_fields = [...(known === undefined ? ['owner'] : []), ...changed];
    this.#hashes.set(task, '');
    const pick = (values: Values): Values => Object.fromEntries(changed.map((name) => [name, values[name]]));
    const run: Step['run'] = async () => {
      const id = this.#deps.newId(this.#deps.clock.now());
      if (!stored) change.warnings = await this.#create(job, id);
      else if (changed.length > 0 && !(await this.#update(job, changed, id, change.warnings))) {
        await this.#delete(task);
        Object.assign(change, this.#step(task, 'DELETED', [noTimeLeft]).change);
      }
      this.#hashes.set(task, hash);
      return { before: pick(before), after: { instance_id: id, fields: change.changed_fields, job: pick(after) } };
    };
    return { change, run };
  }

  /** Returns the warnings about a job that will be written. Throws OLDER_TRACKER, or NOT_FOUND for its calendar. */
  async #check(job: Job__Output): Promise<string[]> {
    const { view, calendars, clock } = this.#deps;
    requireUpdated(job, view.older);
    const warning = await checkCalendar(calendars, job, clock.now()).catch((error: unknown) => {
      // The same file may create the calendar.
      if (this.#request.dry_run && toLtsError(error).reason === 'NOT_FOUND') return toLtsError(error).message;
      throw error;
    });
    return [warning ?? [], voidSettings(job)].flat();
  }

  async #dropStep(task: string): Promise<Step[]> {
    const row = await this.#deps.store.status.findSchedule(this.#request.node_group, task);
    if (row?.job !== undefined) return [this.#deleteStep(decodeJob(row.job))];
    this.#hashes.delete(task);
    return [];
  }

  /** @param hash that of a definition without a time left. Undefined if the owner has dropped the schedule */
  #deleteStep(stored: Job__Output, hash?: string): Step {
    const task = stored.task_id;
    this.#hashes.set(task, '');
    const run: Step['run'] = async () => {
      await this.#delete(task);
      if (hash === undefined) this.#hashes.delete(task);
      else this.#hashes.set(task, hash);
      return { before: definitionOf(stored), after: {} };
    };
    return { ...this.#step(task, 'DELETED', hash === undefined ? [] : [noTimeLeft]), run };
  }

  #step(name: string, outcome: Outcome, warnings: string[] = []): Step {
    const base = { node_group: this.#request.node_group, kind: 'schedule', changed_fields: [], refusal: '' };
    return { change: { ...base, name, outcome: `DEFINITION_OUTCOME_${outcome}`, warnings } };
  }

  /** Returns the warnings of the submit. */
  async #create(job: Job__Output, id: string): Promise<string[]> {
    this.#requireSameEpoch();
    const [result = {}] = await this.#deps.admission.submit([encodeJob({ ...job, instance_id: id })], false);
    const { outcome, existing_instance_id: existing, message } = requireAccepted(result);
    if (outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED') throw taskInUse(job, existing);
    return message ? [message] : [];
  }

  /** Returns false if the schedule has ended meanwhile, or would have no run left. Adds to `warnings`. */
  async #update(
    job: Job__Output,
    changed: readonly string[],
    instanceId: string,
    warnings: string[],
  ): Promise<boolean> {
    // A named timing field would move the next fire. Content that is not named would count as hidden.
    const fields = changeableFields.filter((name) => changed.includes(name) || jobFieldNamed(name)?.kind === 'content');
    const name = { nodeGroup: job.node_group, taskId: job.task_id };
    try {
      const checkStart = this.#requireSameEpoch;
      const updated = await this.#deps.schedules.update({
        ...name,
        instanceId,
        change: job,
        fields,
        version: 0,
        checkStart,
      });
      warnings.push(...updated.warnings.filter((each) => !warnings.includes(each)));
      return true;
    } catch (error) {
      const { reason } = toLtsError(error);
      if (reason === 'NEVER_FIRES' || (reason === 'NOT_FOUND' && !(await this.#isLive(job.task_id)))) return false;
      throw error;
    }
  }

  async #isLive(task: string): Promise<boolean> {
    return (await this.#deps.store.status.findSchedule(this.#request.node_group, task)) !== undefined;
  }

  async #delete(taskId: string): Promise<void> {
    this.#requireSameEpoch();
    await this.#deps.schedules.remove({ nodeGroup: this.#request.node_group, taskId }).catch((error: unknown) => {
      if (toLtsError(error).reason !== 'NOT_FOUND') throw error;
    });
  }
}

const noTimeLeft = 'its definition has no time left';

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

function taskInUse({ task_id: task, node_group: group }: Job__Output, id: string | undefined): LtsError {
  return new LtsError(
    'NOT_CHANGEABLE',
    `task ${task} of group ${group} has a job that waits or runs (${id}); cancel it, or apply again later`,
  );
}

function definitionOf(job: Job__Output): Values {
  return Object.fromEntries(Object.entries(givenFields(job)).filter(([name]) => changeableFields.includes(name)));
}

/** Hidden values do not count: a new password must not bring back a schedule that has ended. */
export function hashOf(job: Job__Output): string {
  const sorted = (_: string, value: unknown): unknown =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : value;
  const text = JSON.stringify(definitionOf(withoutSecrets(job)), sorted);
  return createHash('sha256').update(text).digest('base64url').slice(0, 16);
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
