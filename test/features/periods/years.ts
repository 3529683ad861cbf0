/** Plays a schedule for a long time with random calendars, edits, outages and backfills, and checks each period once. */
import type { CalendarRule } from '../../../shared/grpc/generated/lts/v1/CalendarRule.ts';
import { Random } from '../../simulation/random.ts';
import { dayMs, type Fields, Office } from '../../harness/played/office.ts';

const hourMs = 3_600_000;
/** The length of each unit in hours, and the number of units that are played. */
const units = { MONTH: [730, 26], WEEK: [168, 60], DAY: [24, 240], HOUR: [1, 200] } as const;
type Unit = keyof typeof units;
/** Zones with days shortly before their clock changes in 2091. Santiago and Nuuk change at midnight. */
const zones = {
  UTC: ['03-24'],
  'Europe/Berlin': ['03-24', '10-27'],
  'America/Nuuk': ['03-24', '10-27'],
  'America/Santiago': ['04-07', '09-01'],
  'Australia/Adelaide': ['03-31', '10-06'],
};
const actions = [
  'calendar',
  'calendar',
  'calendar',
  'update',
  'replace',
  'outage',
  'backfill',
  'purge',
  'pause',
  'retry',
] as const;
const name = { task_id: 'bill', node_group: 'g' };

const dateOf = (time: number): string => new Date(time).toISOString().slice(0, 10);

class Years {
  readonly diary: string[] = [];
  readonly #office: Office;
  readonly #random: Random;
  readonly #unit: Unit;
  readonly #zone: keyof typeof zones;
  /** Whether only the calendar changes. Then no period may be missed. */
  readonly #isCalm: boolean;
  #rules: CalendarRule[] = [];

  constructor(office: Office, seed: number) {
    this.#office = office;
    this.#random = new Random(seed);
    this.#unit = (['MONTH', 'DAY', 'MONTH', 'WEEK', 'HOUR'] as const)[seed % 5] as Unit;
    this.#zone = this.#pick(Object.keys(zones)) as keyof typeof zones;
    this.#isCalm = seed % 4 === 0;
  }

  /** Returns the violations of the guarantee. */
  async play(share: number): Promise<string[]> {
    const office = this.#office;
    const [hours, count] = units[this.#unit];
    await office.until(this.#pick(zones[this.#zone]));
    const start = office.now;
    const first = this.#definition();
    await office.submit(first);
    while (office.now < start + share * count * hours * hourMs) {
      await office.until(office.now + 1 + this.#below(Math.min(4 * hours, 400) * hourMs));
      await this.#act(this.#isCalm ? 'calendar' : this.#pick(actions), hours * hourMs);
    }
    // A shift may have put the first periods before the start of the schedule.
    const due = this.#periods(start + (hours + (first.calendar ? 72 : 1)) * hourMs, office.now);
    await office.setCalendar();
    await office.until(office.now + (2 * hours + 72) * hourMs);
    const excused = this.#isCalm ? [] : (await office.passed()).map((each) => this.#keyOf(each));
    const violations = this.#judge(
      due.filter((each) => !excused.includes(each)),
      'has neither a run nor a row',
    );
    await office.purge();
    // The present times may shift the first periods to before the start.
    await office.backfill(start - (3 * hours + 72) * hourMs);
    await office.until(office.now + hourMs / 2);
    return [...violations, ...this.#judge(due, 'has no run after a backfill')];
  }

  #judge(due: readonly string[], lack: string): string[] {
    const billed = this.#office.bills.map((each) => this.#keyOf(each));
    return [
      ...billed.filter((each, i) => billed.indexOf(each) < i).map((each) => `${each} is billed twice`),
      ...due.filter((each) => !billed.includes(each)).map((each) => `${each} ${lack}`),
    ];
  }

  #keyOf({ date, from }: { date: string; from: number }): string {
    return this.#unit === 'HOUR' ? new Date(from).toISOString().slice(0, 13) : date;
  }

  /** Lists the periods that begin in a range. */
  #periods(from: number, until: number): string[] {
    const hours = Array.from({ length: (until - from) / hourMs }, (_, i) => new Date(from + i * hourMs));
    const begins = (time: Date): boolean =>
      this.#unit === 'MONTH' ? time.getUTCDate() === 1 : this.#unit !== 'WEEK' || time.getUTCDay() === 1;
    return [...new Set(hours.filter(begins).map((time) => this.#keyOf({ date: dateOf(+time), from: +time })))];
  }

  async #act(action: (typeof actions)[number], unitMs: number): Promise<void> {
    const office = this.#office;
    this.diary.push(`${new Date(office.now).toISOString()} ${action}`);
    if (action === 'calendar') await this.#editCalendar();
    if (action === 'update') await office.update(this.#definition());
    if (action === 'replace') await office.submit({ ...this.#definition(), replace_on_exist: true });
    if (action === 'outage' || action === 'retry') await office.outage(office.now + 1 + this.#below(3 * unitMs));
    if (action === 'purge') await office.purge();
    if (action === 'retry') await office.call('JobService/RetryJobs', { ...name, states: ['INSTANCE_STATE_MISSED'] });
    if (action === 'backfill')
      await Promise.all([1, 2].map(() => office.backfill(office.now - 1 - this.#below(9 * unitMs))));
    if (action === 'pause') {
      // A suspension would cancel the runs that wait.
      await office.until(office.now + hourMs - (office.now % hourMs) + 50 * 60_000);
      await office.call('ScheduleService/SuspendSchedule', name);
      if (this.#below(2) === 0) await office.update(this.#definition());
      await office.call('ScheduleService/ResumeSchedule', name);
    }
  }

  async #editCalendar(): Promise<void> {
    const first = this.#office.now + (this.#below(8) - 3) * dayMs;
    const days = [`${dateOf(first)}..${dateOf(first + this.#below(3) * dayMs)}`];
    // Closed hours leave out times of a schedule that has several a day.
    const half = this.#unit === 'HOUR' ? {} : { hours: this.#pick(['00:00-12:00', '12:00-24:00']) };
    this.#rules = [...this.#rules.slice(-1 - this.#below(2)), { days, ...this.#pick([{}, { open: true }, half]) }];
    this.diary.push(JSON.stringify(this.#rules));
    await this.#office.setCalendar(...this.#rules);
  }

  /** Returns times that give each period one run. */
  #definition(): Fields {
    const unit = this.#unit;
    const time = `${this.#pick([0, 30])} ${unit === 'HOUR' ? this.#pick(['*', '0-23']) : this.#pick([0, 2, 9, 18, 23])}`;
    const days = {
      MONTH: `${this.#pick([1, 2, 15, 28, 'L'])} * *`,
      WEEK: `* * ${this.#pick(['MON', 'FRI', 'SUN'])}`,
      DAY: '* * *',
      HOUR: '* * *',
    }[unit];
    const cron = {
      cron_expression: `${time} ${days}`,
      repeat_interval: 0,
      repeat_count: 0,
      trigger_time: 0,
      calendar: null,
    };
    const grid = {
      repeat_interval: units[unit][0] * hourMs,
      repeat_count: -1,
      trigger_time: Date.UTC(2090, 11, 31, this.#pick([1, 3, 13, 22]), 30),
    };
    const fields: Fields = {
      ...this.#pick<Fields>([
        {
          ...cron,
          cron_expression: ['1-7', '7-12'].map((months) => `${time} ${days.replace(' * ', ` ${months} `)}`).join('; '),
        },
        cron,
        { ...cron, calendar: { name: 'c', shift: 'NEXT' } },
        { ...cron, calendar: { name: 'c', shift: 'PREVIOUS' } },
        unit === 'MONTH'
          ? { ...cron, cron_expression: `${time} * * *`, calendar: { name: 'c', open_day: this.#pick([1, 3, -1, -2]) } }
          : { ...cron, cron_expression: '', ...grid },
      ]),
      time_zone: this.#zone,
      data_period: { unit, offset: this.#pick([-1, -1, 0]) },
      misfire_policy: { action: this.#isCalm ? 'FIRE_ONCE' : this.#pick(['SKIP', 'FIRE_ONCE', 'FIRE_ALL'] as const) },
    };
    this.diary.push(JSON.stringify(fields));
    // The owner does not hold a large job in memory.
    return { ...fields, payload: Buffer.alloc(this.#pick([1, 1, 5_000])) };
  }

  #below(end: number): number {
    return Math.floor(this.#random.next() * end);
  }

  #pick<T>(list: readonly T[]): T {
    return list[this.#below(list.length)] as T;
  }
}

/**
 * Returns the violations of a seed together with what has happened, or undefined if there are none.
 *
 * @param share the part of the full time that is played
 */
export async function checkYears(seed: number, share: number, postgresUrl?: string): Promise<string | undefined> {
  const office = await Office.open(postgresUrl);
  try {
    const years = new Years(office, seed);
    const violations = await years.play(share).catch((error: unknown) => [String(error)]);
    return violations.length === 0 ? undefined : [violations.join('; '), ...years.diary].join('\n');
  } finally {
    await office.stage.close();
  }
}
