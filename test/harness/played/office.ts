import { Client } from '@grpc/grpc-js';
import { vi } from 'vitest';
import { LastRuns } from '../../../services/job-tracker/features/schedules/upkeep/last-runs.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import type { CalendarRule } from '../../../shared/grpc/generated/lts/v1/CalendarRule.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { checkJobFields } from '../../../shared/job/check-job.ts';
import type { NewJob } from '../../../shared/job/new-job.ts';
import { Stage } from './stage.ts';

export const dayMs = 86_400_000;
export type Fields = Partial<NewJob>;

/** The effect of a run. */
export interface Bill {
  task: string;
  /** Local date and instant at which its period starts. */
  date: string;
  from: number;
  scheduledAt: number;
  at: number;
}

/** A team that bills with schedules, on a stage. It has the group g and the calendar c. 2091 begins on a Monday. */
export class Office {
  readonly stage: Stage;
  readonly bills: Bill[] = [];
  /** Tasks whose runs fail before they have an effect. */
  readonly failing = new Set<string>();
  /** Tasks whose runs save a checkpoint after their effect, and then fail. */
  readonly failingLate = new Set<string>();
  readonly #passed = new Map<string, { task: string; date: string; from: number }>();

  private constructor(stage: Stage) {
    this.stage = stage;
  }

  static async open(postgresUrl?: string): Promise<Office> {
    const office = new Office(await Stage.start(postgresUrl));
    await office.stage.startWorker('g', (host) => ({
      runners: {
        default: async (context) => {
          const { job, period, scheduledTime } = context;
          // Runs take time, so that those that meet would overlap.
          await host.spend(1_000);
          if (office.failing.has(job.taskId)) throw new Error('the bank is down');
          const [from, scheduledAt] = [Number(period?.from), Number(scheduledTime)];
          office.bills.push({ task: job.taskId, date: period?.date ?? '', from, scheduledAt, at: office.now });
          if (!office.failingLate.has(job.taskId)) return;
          await context.save('billed');
          throw new Error('the mail server is down');
        },
      },
    }));
    await office.setCalendar();
    return office;
  }

  get now(): number {
    return this.stage.clock.now();
  }

  /** Returns the first dates of the periods that a task has billed, in order. */
  billed(task = 'bill'): string[] {
    return this.bills.filter((each) => each.task === task).map(({ date }) => date);
  }

  /** Returns the periods of all rows that have said why a time did not run. */
  async passed(): Promise<{ task: string; date: string; from: number }[]> {
    const states = ['INSTANCE_STATE_MISSED', 'INSTANCE_STATE_DISCARDED'] as const;
    let token = '';
    do {
      const page = await this.call('AdminService/ListInstances', {
        node_group: 'g',
        states: [...states],
        page_token: token,
      });
      for (const { instance_id: id } of page.instances.filter((each) => !this.#passed.has(each.instance_id))) {
        const job = (await this.call('AdminService/GetInstance', { instance_id: id })).instance?.job;
        this.#passed.set(id, {
          task: job?.task_id ?? '',
          date: job?.data_period?.date ?? '',
          from: job?.data_period?.from ?? 0,
        });
      }
      token = page.next_page_token;
    } while (token !== '');
    return [...this.#passed.values()];
  }

  /** Closes the weekends, and adds these rules. Returns the warnings. */
  async setCalendar(...rules: CalendarRule[]): Promise<string[]> {
    const { client } = this.stage;
    return (await this.stage.during(client.calendars.put({ name: 'c', rules: [{ days: ['SAT-SUN'] }, ...rules] })))
      .warnings;
  }

  /** Returns the warning of the submit. */
  async submit(fields: Fields): Promise<string> {
    const { message } = await this.stage.during(
      this.stage.client.submit({ task_id: 'bill', node_group: 'g', time_zone: 'UTC', ...fields } as NewJob),
    );
    await this.stage.settle();
    return message;
  }

  update(fields: Fields, task = 'bill'): Promise<ResponseOf<'ScheduleService/UpdateSchedule'>> {
    const change = { job: checkJobFields(fields), fields: Object.keys(fields) };
    return this.call('ScheduleService/UpdateSchedule', { task_id: task, node_group: 'g', ...change });
  }

  backfill(from: number | string, task = 'bill'): Promise<ResponseOf<'ScheduleService/BackfillSchedule'>> {
    return this.call('ScheduleService/BackfillSchedule', { task_id: task, node_group: 'g', time_from: timeOf(from) });
  }

  /** Plays the time until an instant, or a date of 2091 such as 03-01 or 03-01T10:00, in UTC. */
  async until(time: number | string): Promise<void> {
    await this.stage.settle();
    await this.stage.advanceQuickly(timeOf(time) - this.now);
  }

  /** Lets time pass while no tracker works. */
  async outage(until: number | string): Promise<void> {
    await this.stage.restartTracker(() => this.stage.clock.moveTo(timeOf(until)));
  }

  /** Lets the retention delete the runs that are older than two hours. */
  async purge(): Promise<void> {
    await this.passed();
    await this.stage.purge();
  }

  /** Lets the retention delete runs without keeping their ends, as the size limit may. */
  async purgeUnseen(): Promise<void> {
    const sweep = vi.spyOn(LastRuns.prototype, 'sweep').mockResolvedValue();
    await this.purge().finally(() => sweep.mockRestore());
  }

  async call<Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    const client = openClient(Client, this.stage.address);
    const answered = answerOf((answer) => startCall(client, { name, request }, Infinity, answer));
    try {
      return (await this.stage.during(answered)) as ResponseOf<Name>;
    } catch (error) {
      throw fromGrpcError(error);
    }
  }
}

export function timeOf(time: number | string): number {
  return typeof time === 'number' ? time : Date.parse(`2091-${time}${time.includes('T') ? '' : 'T00:00'}Z`);
}
