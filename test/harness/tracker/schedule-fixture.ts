import { randomFillSync } from 'node:crypto';
import { explainInstance } from '../../../services/job-tracker/operations/status/explain/explain-instance.ts';
import type { WaitCause } from '../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import type { Schedule } from '../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { idGenerator } from '../../../shared/ids.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Fire, FireRun, ScheduleRow } from '../../../services/job-tracker/store/schedule-store.ts';
import type { InstanceRow } from '../../../services/job-tracker/store/status-store.ts';
import { runKey } from '../../../services/job-tracker/store/task-key.ts';
import { toPastSchedule, toSchedule } from '../../../services/job-tracker/features/schedules/lists/schedule-views.ts';
import type { ShownSchedule } from '../../../services/job-tracker/features/schedules/edits/schedule-control.ts';
import { eventually } from '../../kit/eventually.ts';
import { type FakeWorker, RepairFixture } from './repair-fixture.ts';

export const minuteMs = 60_000;

/** A whole tracker with one schedule "task" of group g and one worker. */
export class ScheduleFixture {
  readonly fixture: RepairFixture;
  worker: FakeWorker;
  readonly name = { nodeGroup: 'g', taskId: 'task' };

  private constructor(fixture: RepairFixture) {
    this.fixture = fixture;
    this.worker = fixture.worker(8);
  }

  static async start(): Promise<ScheduleFixture> {
    return new ScheduleFixture(await RepairFixture.start());
  }

  get control(): RepairFixture['parts']['schedules'] {
    return this.fixture.parts.schedules;
  }

  /** Submits a cron schedule for every minute. */
  cron(fields: object = {}): Promise<string> {
    return this.fixture.submit({ task_id: 'task', cron_expression: '* * * * *', ...fields });
  }

  /** Submits a repeat for every minute, which fires at once. */
  repeat(fields: object = {}): Promise<string> {
    return this.fixture.submit({ task_id: 'task', repeat_interval: minuteMs, repeat_count: -1, ...fields });
  }

  /** Returns the live schedule. */
  row(): Promise<ScheduleRow | undefined> {
    return this.fixture.store.status.findSchedule('g', 'task');
  }

  /** Returns its runs and passed times, oldest scheduled time first. */
  async runs(): Promise<InstanceRow[]> {
    const { rows } = await this.fixture.store.status.listInstances({
      nodeGroup: 'g',
      taskId: 'task',
      states: [],
      before: undefined,
      limit: 1_000,
    });
    return rows.toSorted((a, b) => a.scheduledAt - b.scheduledAt || a.seq - b.seq);
  }

  async states(): Promise<string[]> {
    return (await this.runs()).map(({ state }) => state);
  }

  get now(): number {
    return this.fixture.clock.now();
  }

  /** Lets time pass in steps of a second until the condition is true. */
  async until(condition: () => boolean | Promise<boolean>, what: string, maxTicks = 400): Promise<void> {
    let ticks = 0;
    await eventually(
      async () => {
        if (await condition()) return true;
        if (ticks++ > maxTicks) return false;
        await this.fixture.ticks(1);
        return false;
      },
      { what, everyMs: 1 },
    );
  }

  /** Waits until the worker has received this many tasks in total, and returns the id of the last one. */
  async got(count: number): Promise<string> {
    await this.until(() => this.worker.got.length >= count, `task ${count} comes`);
    return this.worker.got[count - 1] ?? '';
  }

  /** Ends an attempt of the worker, and waits until that is stored. */
  async finish(id: string, outcome?: Parameters<FakeWorker['finish']>[1]): Promise<InstanceRow> {
    this.worker.finish([id], outcome);
    await eventually(() => !this.fixture.parts.groups.executions.has(id), {
      what: `${id} has ended`,
      everyMs: 1,
    });
    return this.instance(id);
  }

  async instance(id: string): Promise<InstanceRow> {
    const row = await this.fixture.store.status.findInstance({ id });
    if (row === undefined) throw new Error(`there is no instance ${id}`);
    return row;
  }

  /** Lets this many minutes pass, with everything that is due in them. */
  minutes(count: number): Promise<void> {
    return this.fixture.ticks(count * 60);
  }

  trigger(fields: object = {}): Promise<{ instanceId: string; waits: boolean }> {
    return this.control.trigger({
      ...this.name,
      instanceId: '',
      extParams: {},
      payload: undefined,
      scheduledTime: 0,
      ...fields,
    });
  }

  /** Returns the live schedule. */
  async get(): Promise<ShownSchedule> {
    const found = await this.control.get(this.name);
    if (!('schedule' in found)) throw new Error('the schedule is past');
    return found;
  }

  /** Returns the schedule as users see it, also after its end. */
  async shown(): Promise<Schedule> {
    const found = await this.control.get(this.name);
    return 'schedule' in found ? toSchedule(found.schedule) : toPastSchedule(found);
  }

  /** Returns why a run does not start. */
  readonly explain = async (id: string): Promise<WaitCause[]> => {
    const { parts, store, clock } = this.fixture;
    const instance = await this.instance(id);
    return (
      (await explainInstance(store, instance, parts.groups, parts.directory.ofGroup(instance.nodeGroup), [], clock))
        .causes ?? []
    );
  };

  /**
   * Makes runs of the schedule, which has no limit, directly in the store. The owner finds them when it takes the
   * partition again. The first run that is due has the last key.
   */
  async crowd(count: number): Promise<void> {
    const { parts, store } = this.fixture;
    const { sched = 0, version = 0 } = (await this.row()) ?? {};
    const at = this.now;
    const runs = Array.from({ length: count }, (_, i): FireRun => ({
      id: this.newId(),
      taskKey: runKey('task', false, at + count - i),
      scheduledAt: at,
      held: false,
      counts: false,
    }));
    const epochs = Array.from(parts.groups.partitions.values(), ({ partition, epoch }) => ({ partition, epoch }));
    for (let from = 0; from < count; from += 1_000) {
      const fire: Fire = {
        kind: 'fire',
        partition: 0,
        nodeGroup: 'g',
        sched,
        version,
        from: undefined,
        nextAt: undefined,
        over: false,
        at,
        runs: runs.slice(from, from + 1_000),
        passed: [],
      };
      await store.commit({ epochs, transitions: [fire] });
    }
    await this.takeOver();
  }

  /** Takes and loads the partition again, which is the same as a take-over by another tracker. */
  async takeOver(): Promise<void> {
    const { ownership } = this.fixture.parts;
    ownership.reload([0], new LtsError('STORE_FAILED', 'as if the outcome of a commit were unknown'));
    if (ownership.serving) throw new Error('it serves on');
    await this.until(() => ownership.serving, 'it is taken');
  }

  /** Makes an id with the time of this fixture's clock. */
  newId(): string {
    return idGenerator(randomFillSync)(this.now);
  }

  /** Stops the tracker. Throws if it has repaired something, since nothing was damaged. */
  async stop(): Promise<void> {
    const repairs = await this.fixture.repairs();
    await this.fixture.stop();
    if (Object.keys(repairs).length > 0) throw new Error(`repaired: ${JSON.stringify(repairs)}`);
  }
}
