/**
 * Plays months in which a schedule fails, is retried, deleted and made again, while the retention passes. Near the end
 * of each month it is made again for the next day. Then the month must have been billed once.
 */
import { Random } from '../../simulation/random.ts';
import { dayMs, type Fields, Office } from '../../harness/played/office.ts';

const hourMs = 3_600_000;
const name = { task_id: 'bill', node_group: 'g' };
const actions = ['fail', 'outage', 'remove', 'submit', 'submit', 'retry', 'retry', 'backfill', 'purge'] as const;

class TroubledMonths {
  readonly diary: string[] = [];
  readonly #office: Office;
  readonly #random: Random;
  /** Whether the retention deletes some runs before their ends are kept. Then a warning may replace a bill. */
  readonly #losesEnds: boolean;
  #isLive = false;

  constructor(office: Office, seed: number) {
    this.#office = office;
    this.#random = new Random(seed);
    this.#losesEnds = seed % 3 === 0;
  }

  /** Returns the violations. */
  async play(months: number): Promise<string[]> {
    const office = this.#office;
    const violations: string[] = [];
    await office.submit({ task_id: 'load', cron_expression: '0 9 * * *', followers: ['bill'] });
    for (let month = 1; month <= months; month++) {
      const [start, end] = [Date.UTC(2091, month, 1), Date.UTC(2091, month, 27)];
      const period = new Date(Date.UTC(2091, month - 1, 1)).toISOString().slice(0, 10);
      await office.until(start);
      office.failing.add('bill');
      await this.#submit(this.#definition());
      while (office.now < end - 3 * dayMs) {
        // Most actions come soon after a time, because runs can be retried only within the retention.
        const next = office.now - (office.now % dayMs) + this.#pick([1, 1, 2]) * dayMs + 9 * hourMs + 600_000;
        await office.until(this.#pick([true, true, false]) ? office.now + 600_000 : next);
        await this.#act(this.#pick(actions), start);
      }
      await office.until(end);
      office.failing.clear();
      const warning = await this.#submit({ cron_expression: '0 9 28 * *' });
      await office.until(end + 2 * dayMs - 1);
      const isExcused = this.#losesEnds && warning.includes(`${period.slice(0, 7)} has had its run`);
      if (!office.billed().includes(period) && !isExcused) violations.push(`${period} is not billed`);
    }
    const billed = office.billed();
    return violations.concat(
      billed.filter((each, i) => billed.indexOf(each) < i).map((each) => `${each} is billed twice`),
    );
  }

  async #act(action: (typeof actions)[number], start: number): Promise<void> {
    const office = this.#office;
    this.diary.push(`${new Date(office.now).toISOString()} ${action}`);
    if (action === 'fail' && this.#pick([true, false, false, false])) office.failing.delete('bill');
    else if (action === 'fail') office.failing.add('bill');
    if (action === 'outage') await office.outage(office.now - (office.now % dayMs) + dayMs + 10 * hourMs);
    if (action === 'remove') await this.#remove();
    if (action === 'submit') await this.#submit(this.#definition());
    if (action === 'retry')
      await office.call('JobService/RetryJobs', {
        ...name,
        states: ['INSTANCE_STATE_FAILED', 'INSTANCE_STATE_MISSED'],
      });
    if (action === 'backfill' && this.#isLive) await office.backfill(start);
    if (action === 'purge')
      await (this.#losesEnds && this.#pick([true, false]) ? office.purgeUnseen() : office.purge());
  }

  async #remove(): Promise<void> {
    if (this.#isLive) await this.#office.call('ScheduleService/DeleteSchedule', name);
    this.#isLive = false;
  }

  async #submit(fields: Fields): Promise<string> {
    await this.#remove();
    this.#isLive = true;
    const warning = await this.#office.submit({
      data_period: { unit: 'MONTH' },
      misfire_policy: { action: 'SKIP' },
      ...fields,
    });
    this.diary.push(`${JSON.stringify(fields)} ${warning}`);
    return warning;
  }

  /** Returns a follower, or a schedule for one of the next days. */
  #definition(): Fields {
    const day = new Date(this.#office.now).getUTCDate() + this.#pick([1, 1, 2]);
    return { cron_expression: this.#pick(['@never', `0 9 ${day} * *`, `0 9 ${day} * *`]) };
  }

  #pick<T>(list: readonly T[]): T {
    return list[Math.floor(this.#random.next() * list.length)] as T;
  }
}

/** Returns the violations of a seed together with what has happened, or undefined if there are none. */
export async function checkTroubledMonths(seed: number, postgresUrl?: string): Promise<string | undefined> {
  const office = await Office.open(postgresUrl);
  try {
    const months = new TroubledMonths(office, seed);
    const violations = await months.play(2).catch((error: unknown) => [String(error)]);
    const bills = office.bills
      .filter(({ task }) => task === 'bill')
      .map(({ date, at }) => `${date} billed at ${new Date(at).toISOString()}`);
    return violations.length === 0 ? undefined : [violations.join('; '), ...bills, ...months.diary].join('\n');
  } finally {
    await office.stage.close();
  }
}
