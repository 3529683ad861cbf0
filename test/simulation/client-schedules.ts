import type { Schedule__Output } from '../../shared/grpc/generated/lts/v1/Schedule.ts';
import { callOwner, type CallDeps } from '../../services/job-client/discover/call-owner.ts';
import { Schedules } from '../../services/job-client/schedules/schedules.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import type { Random } from './random.ts';
import { makeSchedule, type SimSchedule } from './make-schedule.ts';
import { taskKey } from './store/rows.ts';
import type { World } from './world.ts';

const callMs = 5_000;
/** Maximum number of tasks with a schedule, over all clients and groups. */
const tasks = 4;
/** Maximum number of live schedules, so that their runs have enough workers. */
const maxLive = 6;
/** Refusals that are allowed at any time. Others are violations. */
const expected = new Set([
  'NOT_FOUND',
  'INSTANCE_NOT_FOUND',
  'NO_TRACKER',
  'DEADLINE_PASSED',
  'NOT_OWNER',
  'LOADING',
  'DRAINING',
  'BACKLOG_FULL',
  'TOO_MANY_CALLS',
  'DISK_LOW',
  'STORE_FAILED',
  'STORE_LOCKED',
  'NEVER_FIRES',
  'CANCELLED',
  'VERSION_CONFLICT',
]);

/** Names the schedule of a call. */
interface Named {
  node_group: string;
  task_id: string;
}

/** A client that creates, replaces, suspends, resumes, triggers, deletes and cancels schedules. */
export class ClientSchedules {
  readonly #world: World;
  readonly #random: Random;
  readonly #parts: CallDeps;
  readonly #group: string;
  readonly #newId: () => string;
  readonly #submit: (schedule: SimSchedule) => void;
  readonly #calls: Schedules;
  /** Number of calls without an answer. */
  open = 0;

  constructor(
    world: World,
    random: Random,
    parts: CallDeps,
    group: string,
    newId: () => string,
    submit: (schedule: SimSchedule) => void,
  ) {
    this.#world = world;
    this.#random = random;
    this.#parts = parts;
    this.#group = group;
    this.#newId = newId;
    this.#submit = submit;
    this.#calls = new Schedules(parts, callMs, () => undefined);
  }

  act(): void {
    const { groups, db } = this.#world;
    const live = [...db.tables.schedules.values()];
    const nodeGroup = this.#random.pick(groups);
    const target =
      live.length > 0 && this.#random.chance(0.9) ? this.#random.pick(live) : { nodeGroup, taskId: this.#task() };
    const name = { node_group: target.nodeGroup, task_id: target.taskId };
    const does = this.#random.pick([
      'make',
      'make',
      'make',
      'make',
      'again',
      'suspend',
      'resume',
      'resume',
      'trigger',
      'trigger',
      this.#random.chance(0.5) ? 'delete' : 'cancel',
    ] as const);
    if (does === 'make')
      return live.length < maxLive || this.#random.chance(0.3)
        ? this.#make(
            live.length < maxLive ? nodeGroup : target.nodeGroup,
            live.length < maxLive ? this.#task() : target.taskId,
          )
        : undefined;
    if (does === 'again') return this.#again();
    this.call(name, does);
  }

  /** Ends all schedules without an end. */
  endAll(): void {
    for (const { nodeGroup, taskId, id, state } of this.#world.db.tables.schedules.values()) {
      const endless = (this.#world.schedules.get(id)?.count ?? -1) < 0 || state === 'SUSPENDED';
      if (endless)
        this.call({ node_group: nodeGroup, task_id: taskId }, this.#random.pick(['delete', 'cancel'] as const));
    }
  }

  #task(): string {
    return `cycle-${this.#random.int(1, tasks)}`;
  }

  #make(nodeGroup: string, taskId: string): void {
    this.enroll(makeSchedule(this.#random, this.#newId(), taskId, nodeGroup, this.#group, this.#world.scheduler.now));
  }

  /** Submits a schedule. */
  enroll(schedule: SimSchedule): void {
    this.#world.schedules.set(schedule.id, schedule);
    this.#submit(schedule);
  }

  /** Submits a schedule again, which must get its first answer. */
  #again(): void {
    const made = [...this.#world.schedules.values()].slice(-5);
    if (made.length > 0) this.#submit(this.#random.pick(made));
  }

  call(name: Named, does: 'suspend' | 'resume' | 'trigger' | 'delete' | 'cancel'): void {
    this.open++;
    this.#send(name, does).then(
      () => {
        this.open--;
      },
      (error: unknown) => {
        this.open--;
        const { reason = '', message } = error instanceof LtsError ? error : { message: String(error) };
        this.#world.trace(`${does} ${name.task_id} ${reason}`);
        // The task may have a new schedule by the time of the cancel.
        if (!expected.has(reason) && !(does === 'cancel' && message.includes('is a schedule')))
          this.#world.history.violate(0, `${does} of ${name.task_id} was answered ${reason} ${message}`);
      },
    );
  }

  async #send(name: Named, does: 'suspend' | 'resume' | 'trigger' | 'delete' | 'cancel'): Promise<void> {
    // A rewind may lose a change while its answer is on the way.
    const isKept = this.#world.settings.storeFault !== 'rewind';
    if (does === 'suspend') {
      const { schedule } = await this.#calls.suspend(name);
      if (isKept && schedule?.state === 'SCHEDULE_STATE_SUSPENDED') this.#holds(name, schedule);
    } else if (does === 'resume') await this.#calls.resume(name);
    else if (does === 'delete') await this.#calls.delete(name);
    else if (does === 'cancel') {
      await this.#calls.delete(name);
      const { instance_ids } = await callOwner(this.#parts, 'JobService/CancelJob', name, callMs);
      this.#world.history.cancelAcked(instance_ids, this.#world.scheduler.now);
    } else {
      const instance_id = this.#newId();
      await this.#calls.trigger({
        ...name,
        instance_id,
        ...(this.#random.chance(0.5) ? { ext_params: { by: 'hand' } } : {}),
      });
      if (isKept && !this.#world.db.tables.byId.has(instance_id))
        this.#world.history.violate(1, `the run ${instance_id} by hand of ${name.task_id} was acked and is not stored`);
    }
  }

  /**
   * Checks promise 10: an acknowledged change is stored, unless somebody has changed the schedule since. An answer may
   * take longer than the next change of the task.
   */
  #holds({ node_group: nodeGroup, task_id: taskId }: Named, { schedule_id: id, version }: Schedule__Output): void {
    const row = this.#world.db.tables.schedules.get(taskKey({ nodeGroup, taskId }));
    if (row === undefined || row.id !== id || row.state === 'SUSPENDED' || row.version > version) return;
    this.#world.history.violate(
      10,
      `${row.id} (${taskId}) was said to be suspended in version ${version} and is ${row.state} in version ${row.version}`,
    );
  }
}
