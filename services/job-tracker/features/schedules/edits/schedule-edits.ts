import type { StartCheck } from '../../../../../shared/access/job-rights.ts';
import { invalidField, LtsError } from '../../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../../shared/errors/quoted.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { isId } from '../../../../../shared/ids.ts';
import { checkHeaders } from '../../../../../shared/job/check-headers.ts';
import { refuseTimesInSeconds } from '../../../../../shared/job/check-job.ts';
import { withEveryIndex } from '../../../../../shared/job/new-input/every-index.ts';
import { refuseMistakes } from '../../../../../shared/job/new-input/mistakes.ts';
import { readJob } from '../../../../../shared/job/read-job.ts';
import { planToText } from '../../../../../shared/schedule/schedule-plan.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { forgottenId, type IdCheck } from '../../../core/admit/check-id.ts';
import { rowOf } from '../admit/enrollment.ts';
import { toAdmit } from '../../../core/admit/to-admit.ts';
import type { FollowCommits } from '../../../core/queue/follow-commits.ts';
import type { Ownership } from '../../../core/ownership/ownership.ts';
import type { CommitPipeline } from '../../../core/queue/commit-pipeline.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { Alter, Enroll, EnrollOutcome, ScheduleRow } from '../../../store/schedule-store.ts';
import { changedJob, restoredJob } from './changed-job.ts';
import { changedPlan } from './changed-plan.ts';
import { taskName } from '../firing/guarded-runs.ts';
import type { Scheduler } from '../firing/scheduler.ts';
import type { WithStatus } from '../../../store/status-store.ts';

/** A change of some fields of a schedule's job. */
export interface UpdateOrder {
  nodeGroup: string;
  taskId: string;
  /** UUIDv7 of the change. If empty, one is generated. */
  instanceId: string;
  /** The new values. */
  change: Job__Output;
  /** Names of the fields to change. None means all that are set. */
  fields: readonly string[];
  /** Whether `change` is an earlier definition, which replaces all fields. */
  isRestore?: boolean;
  /** Expected version of the schedule. 0 means any. */
  version: number;
  /** The check of the jobs that the caller may start. It gets the job as it would be after the change. */
  checkStart?: StartCheck | undefined;
}

export interface ScheduleEditDeps {
  ownership: Pick<Ownership, 'epochOf'>;
  pipeline: CommitPipeline;
  follow: FollowCommits;
  scheduler: Scheduler;
  store: Pick<QueueStore, 'readSchedule'> & WithStatus<'findSchedule' | 'findInstance'>;
  checkId: IdCheck;
  newId: (now: number) => string;
  clock: Clock;
}

/** Maximum wait of a change for due times and for others who change the schedule. */
const maxWaitMs = 5_000;
const pauseMs = 100;
const minTries = 20;

/** A schedule that was read, with a check whether it has changed since. */
interface Read {
  row: ScheduleRow;
  job: Job__Output;
  isCurrent(): boolean;
}

/**
 * Changes fields of schedules. The new definition replaces the old one in one commit, as a submission with replace_on_exist
 * does; of a suspended schedule the same commit suspends it again. No edit is lost: only the owner changes a schedule, under
 * its epoch, and all that it changes passes the pipeline. So a definition is stored only if nothing that concerns the
 * schedule was given to the pipeline since it was read.
 */
export class ScheduleEdits {
  readonly #deps: ScheduleEditDeps;
  /** Promise of the last change, by task. */
  readonly #last = new Map<string, Promise<void>>();

  constructor(deps: ScheduleEditDeps) {
    this.#deps = deps;
  }

  /** Throws NOT_FOUND, INVALID_ARGUMENT, NEVER_FIRES, VERSION_CONFLICT, INSTANCE_ID_CONFLICT. */
  async change(partition: number, order: UpdateOrder): Promise<void> {
    const { clock, newId, checkId } = this.#deps;
    const { instanceId } = order;
    if (instanceId !== '' && !isId(instanceId))
      throw invalidField(
        'instance_id',
        `instance_id is ${quoted(instanceId)}; use a UUIDv7 in lower case, or leave it out`,
      );
    if (instanceId !== '') checkId(instanceId, clock.now());
    const id = instanceId === '' ? newId(clock.now()) : instanceId;
    // Changes of one schedule take turns, because concurrent ones would keep invalidating each other.
    const name = taskName(order.nodeGroup, order.taskId);
    const before = this.#last.get(name);
    const change = (async () => {
      await before?.catch(() => undefined);
      await this.#retryChange(partition, { ...order, instanceId: id });
    })();
    this.#last.set(name, change);
    try {
      await change;
    } finally {
      if (this.#last.get(name) === change) this.#last.delete(name);
    }
  }

  /** Retries until no other change interferes. */
  async #retryChange(partition: number, order: UpdateOrder): Promise<void> {
    const { clock } = this.#deps;
    const until = clock.monotonic() + maxWaitMs;
    for (let tries = 1; !(await this.#tryOnce(partition, order)); tries++) {
      if (tries >= minTries && clock.monotonic() >= until)
        throw new LtsError(
          'VERSION_CONFLICT',
          `schedule ${order.taskId} of group ${order.nodeGroup} fired or was changed by others at the same time, again and again; call again`,
        );
      await clock.sleep(pauseMs);
    }
  }

  /** Returns false if the schedule has changed meanwhile, or has a due time that has not fired yet. */
  async #tryOnce(partition: number, order: UpdateOrder): Promise<boolean> {
    const watch = this.#watch(partition, order);
    try {
      const read = await this.#read(order, watch);
      if (read === undefined) return false;
      const { row } = read;
      // The same call was made before, and its answer was lost.
      if (row.id === order.instanceId) return true;
      if (order.version !== 0 && order.version !== row.version)
        throw new LtsError(
          'VERSION_CONFLICT',
          `schedule ${order.taskId} of group ${order.nodeGroup} has version ${row.version}, not ${order.version}; read it again, and repeat the change if it is still wanted`,
        );
      const enroll = this.#enrollOf(partition, order, read);
      return read.isCurrent() && (await this.#store(enroll, row));
    } finally {
      watch.end();
    }
  }

  /** Watches the pipeline for transitions that concern the schedule. */
  #watch(partition: number, { nodeGroup, taskId }: UpdateOrder): { hasChanged(sched: number): boolean; end(): void } {
    const { pipeline, ownership } = this.#deps;
    const epoch = ownership.epochOf(partition);
    const fired = new Set<number>();
    let isChanged = false;
    const end = pipeline.onAdded((t) => {
      if (t.kind === 'fire') fired.add(t.sched);
      else if ((t.kind === 'enroll' || t.kind === 'alter' || t.kind === 'cancel') && t.taskId === taskId)
        isChanged ||= t.nodeGroup === nodeGroup;
    });
    return { hasChanged: (sched) => isChanged || fired.has(sched) || ownership.epochOf(partition) !== epoch, end };
  }

  async #read(
    { nodeGroup, taskId }: UpdateOrder,
    watch: { hasChanged(sched: number): boolean },
  ): Promise<Read | undefined> {
    const { pipeline, store } = this.#deps;
    // Transitions from before the watch are stored after this barrier.
    await pipeline.barrier();
    const row = await store.readSchedule(nodeGroup, taskId);
    if (row === undefined)
      throw new LtsError(
        'NOT_FOUND',
        `group ${nodeGroup} has no live schedule ${taskId}; check the task and the group, and see with "lts schedule get" whether it has ended`,
      );
    // The owner's read leaves out large jobs.
    const full = row.job === undefined ? await store.status.findSchedule(nodeGroup, taskId) : row;
    if (full?.job === undefined || full.id !== row.id) return undefined;
    return { row, job: decodeJob(full.job), isCurrent: () => !watch.hasChanged(row.sched) };
  }

  #enrollOf(partition: number, order: UpdateOrder, { row, job: old }: Read): Enroll {
    const { instanceId: id, change, fields, checkStart } = order;
    const now = this.#deps.clock.now();
    if (!order.isRestore) {
      refuseTimesInSeconds(change);
      checkHeaders(change);
    }
    const changed = order.isRestore ? restoredJob(old, change) : changedJob(old, change, fields);
    const definition = order.isRestore ? changed.job : withEveryIndex(changed.job, old);
    const bytes = encodeJob({ ...definition, instance_id: id });
    const job = readJob(bytes, true);
    checkStart?.(job);
    if (!order.isRestore) refuseMistakes(job, old);
    const { plan } = this.#deps.scheduler.plans.of(row);
    const next = changedPlan({ row, plan, job: old }, { ...changed, job }, now);
    const { dueAt: _dueAt, start: _start, ...submitted } = toAdmit(job, id, bytes, partition, now, false);
    return { ...submitted, kind: 'enroll', replaceOnExist: true, plan: planToText(next.plan), nextAt: next.nextAt };
  }

  /** Commits the change. Returns false if a due time must be answered first. */
  async #store(enroll: Enroll, row: ScheduleRow): Promise<boolean> {
    const outcome = await (row.state === 'SUSPENDED' ? this.#replaceSuspended(enroll, row) : this.#replace(enroll));
    switch (outcome.result) {
      case 'replaced':
        return true;
      case 'forgotten':
        throw forgottenId(enroll.id);
      case 'refused':
        throw new LtsError('INVALID_ARGUMENT', `the store refused the change: ${outcome.message}`);
      case 'again':
      case 'conflict':
        // The change was made before, and others have changed the schedule since.
        if ((await this.#deps.store.status.findInstance({ id: enroll.id })) === undefined) return true;
        throw new LtsError(
          'INSTANCE_ID_CONFLICT',
          `instance_id ${enroll.id} was already used for a job; use a new id for the change`,
        );
      default:
        return false;
    }
  }

  #replace(enroll: Enroll): Promise<EnrollOutcome> {
    const { pipeline, scheduler } = this.#deps;
    return new Promise((resolve, reject) =>
      pipeline.add(
        enroll,
        (enrolled, error) => {
          if (error !== undefined) return reject(error);
          if (enrolled.result === 'replaced') scheduler.enrolled(enroll.partition, rowOf(enroll, enrolled, enrolled));
          resolve(enrolled);
        },
        enroll.job.length,
      ),
    );
  }

  /** Replacing a schedule makes it active, so the same commit suspends it again. */
  #replaceSuspended(enroll: Enroll, { version }: ScheduleRow): Promise<EnrollOutcome> {
    const { pipeline, scheduler, follow } = this.#deps;
    const { partition, nodeGroup, taskId, createdAt: at } = enroll;
    // This version matches only after the new definition is stored.
    const suspend: Alter = {
      kind: 'alter',
      change: 'suspend',
      partition,
      nodeGroup,
      taskId,
      at,
      version: version + 1,
    };
    return new Promise((resolve, reject) => {
      let enrolled: EnrollOutcome | undefined;
      pipeline.addPair(
        {
          transition: enroll,
          bytes: enroll.job.length,
          settle: (outcome, error) => {
            if (error !== undefined) return reject(error);
            enrolled = outcome;
          },
        },
        {
          transition: suspend,
          settle: (outcome, error) => {
            if (error !== undefined || enrolled === undefined) return reject(error);
            const { result, cancelled } = outcome;
            if (result === 'done' && enrolled.result === 'replaced') {
              const row = rowOf(enroll, enrolled, enrolled);
              scheduler.enrolled(partition, { ...row, state: 'SUSPENDED', version: version + 2 });
              follow.cancelled(nodeGroup, { cancelled, cancelling: [] });
            }
            resolve(enrolled);
          },
        },
      );
    });
  }
}
