import { dayMs } from '../../../../../shared/schedule/civil-date.ts';
import { planFromText } from '../../../../../shared/schedule/schedule-plan.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { type SliceClock, timeSlices } from '../../../../../shared/time/time-slices.ts';
import type { ObstacleStore } from '../../../core/history/done-work.ts';
import type { Calendars } from '../calendars/calendars.ts';
import { newestRuns } from '../../../store/find-runs.ts';
import type { QueueStore } from '../../../store/queue-store.ts';
import type { PastPeriods, ScheduleRow } from '../../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import { assumedRuns } from '../periods/assumed-runs.ts';
import { closesPeriod, keptRuns, type LastRun, withPeriods } from '../../../core/reads/run-periods.ts';
import { SlotSet } from '../periods/slot-set.ts';
import { slotOfKind } from '../periods/slots.ts';
import { type EnteredRun, parseLedger, withRun } from '../periods/stored-ledger.ts';

export interface LastRunDeps {
  store: Pick<QueueStore, 'keepLastRuns' | 'changePastPeriods'> &
    ObstacleStore &
    WithStatus<'listSchedules' | 'listInstances' | 'findLastRuns' | 'findSchedule' | 'listPastPeriods'>;
  calendars: Pick<Calendars, 'shownTimetable'>;
  retentionMs: number;
  clock: Pick<Clock, 'now'> & SliceClock;
}

const maxLastRuns = 12;
const pageRows = 1_000;
/** Time after its last run for which an ended schedule's task is followed: plain jobs may do its monthly work. */
const followedMs = 62 * dayMs;
/** Maximum pages of a search while a user waits. */
const maxPagesOnRequest = 3;

/**
 * Keeps the ends of the last runs in the rows of schedules that fire rarely, so that they outlast the retention. A sweep
 * copies them before the retention deletes anything (retention.ts), so the end of a run costs nothing. Ended schedules
 * with a ledger of periods keep theirs too.
 */
export class LastRuns {
  readonly #deps: LastRunDeps;

  constructor(deps: LastRunDeps) {
    this.#deps = deps;
  }

  /** Age from which only the kept ends are left. */
  get retentionMs(): number {
    return this.#deps.retentionMs;
  }

  /** Returns the last ended runs of a schedule, newest first. Returns none if it has always fired often. */
  async of(row: ScheduleRow): Promise<LastRun[]> {
    const kept = await this.#deps.store.status.findLastRuns(row.sched);
    if (kept === undefined && !this.#isRare(row)) return [];
    const stored = await this.#stored(row, maxPagesOnRequest);
    const hasPeriods = stored.some((run) => run.mayHavePeriod);
    return merged(kept, (hasPeriods ? await withPeriods(this.#deps.store, stored) : stored).map(endOf));
  }

  /** Copies the ends of all rare and ended schedules. Stops early if `goesOn` says so. Rejects if the store fails. */
  async sweep(goesOn: () => boolean): Promise<void> {
    const { store, clock } = this.#deps;
    const giveWay = timeSlices(clock);
    const visit = async <Row>(
      list: (after?: Row) => Promise<Row[]>,
      keep: (row: Row) => Promise<void>,
    ): Promise<void> => {
      let rows: Row[] = [];
      do {
        rows = await list(rows.at(-1));
        for (const row of rows) {
          await giveWay();
          if (goesOn()) await keep(row);
        }
      } while (rows.length === pageRows && goesOn());
    };
    await visit<ScheduleRow>(
      (after) => store.status.listSchedules({ nodeGroup: '', state: undefined, after, limit: pageRows }),
      (row) => this.#keep(row),
    );
    await visit<PastPeriods>(
      (after) => store.status.listPastPeriods(after, pageRows),
      (past) => this.#keepPast(past),
    );
  }

  async #keep(row: ScheduleRow): Promise<void> {
    const { store } = this.#deps;
    const stored = this.#isRare(row) ? await this.#stored(row, Infinity) : [];
    if (stored.length === 0) return;
    const kept = await store.status.findLastRuns(row.sched);
    const text = JSON.stringify(merged(kept, await this.#endsToKeep(kept, stored)));
    if (text !== kept) await store.keepLastRuns(row.sched, text);
  }

  /** Follows the runs of an ended schedule's task until none has come for long, or a successor has its ledger. */
  async #keepPast({ nodeGroup, taskId, periods, lastRuns: kept }: PastPeriods): Promise<void> {
    const { store, clock } = this.#deps;
    const stored = await newestRuns(store, { nodeGroup, taskId, states: [] }, maxLastRuns);
    const ends = await this.#endsToKeep(
      kept,
      stored.filter(({ endedAt }) => endedAt > 0),
    );
    const runs = merged(
      kept,
      ends.filter(({ period }) => period),
    );
    const isActive = stored.length > 0 || clock.now() - (runs[0]?.endedAt ?? 0) < followedMs;
    const mayHaveRuns = isActive && (await store.status.findSchedule(nodeGroup, taskId))?.periods === undefined;
    const lastRuns = JSON.stringify(runs);
    const { rule } = parseLedger(periods) ?? {};
    const ended = stored.filter(({ id }) => ends.some((end) => end.id === id && end.period === undefined));
    const assumed = rule ? await assumedRuns(store, rule, ended) : [];
    const entered = assumed.reduce(withFirstRun, runs.reduceRight(withPlainJob, periods));
    if (lastRuns !== kept || entered !== periods || !mayHaveRuns)
      await store.changePastPeriods({ nodeGroup, taskId, from: periods, periods: entered, lastRuns, mayHaveRuns });
  }

  async #endsToKeep(kept: string | undefined, stored: readonly InstanceRow[]): Promise<LastRun[]> {
    const { store } = this.#deps;
    const runs = (await withPeriods(store, stored)).map(endOf);
    for (const run of runs) {
      const known = keptRuns(kept).find(({ id }) => id === run.id);
      if (run.state !== 'SUCCEEDED') run.closesPeriod = await closesPeriod(store, known ?? run);
    }
    return runs;
  }

  async #stored({ nodeGroup, taskId }: ScheduleRow, maxPages: number): Promise<InstanceRow[]> {
    const runs = await newestRuns(this.#deps.store, { nodeGroup, taskId, states: [] }, maxLastRuns, maxPages);
    return runs.filter(({ scheduledAt, endedAt }) => scheduledAt > 0 && endedAt > 0);
  }

  /** Whether a schedule fires at most twice within the next retention, or within a day if that is longer. */
  #isRare(row: ScheduleRow): boolean {
    if (row.state === 'SUSPENDED') return true;
    const { calendars, retentionMs, clock } = this.#deps;
    const spanMs = Math.max(retentionMs, dayMs);
    const until = clock.now() + spanMs;
    try {
      const plan = planFromText(row.plan);
      if (plan.times.kind === 'repeat' && plan.times.fixedDelay) return 3 * plan.times.interval > spanMs;
      const timetable = calendars.shownTimetable(row, plan, until);
      let at: number | undefined = clock.now();
      for (let fires = 0; fires < 3 && at !== undefined && at < until; fires++) at = timetable.next(at + 1);
      return at === undefined || at >= until;
    } catch {
      // A plan of a later release must not stop the retention.
      return false;
    }
  }
}

/** Enters a plain job that has closed a period without a run, so that the period stays closed after its end is dropped. */
function withPlainJob(periods: string, { id, scheduledAt, state, period, closesPeriod: closes }: LastRun): string {
  if (scheduledAt > 0 || period === undefined || !(closes ?? state === 'SUCCEEDED')) return periods;
  const slot = slotOfKind(parseLedger(periods)?.kind ?? '', period);
  return slot === undefined ? periods : withFirstRun(periods, [slot, id]);
}

function withFirstRun(periods: string, run: EnteredRun): string {
  return new SlotSet(parseLedger(periods)?.ran).has(run[0]) ? periods : withRun(periods, run);
}

function endOf({ id, scheduledAt, state, endedAt, nominal, period, isSample }: LastRun): LastRun {
  return { id, scheduledAt, state, endedAt, ...(nominal !== undefined && { nominal, period, isSample }) };
}

function merged(kept: string | undefined, stored: readonly LastRun[]): LastRun[] {
  const runs = new Map([...keptRuns(kept), ...stored].map((run) => [run.id, run]));
  return [...runs.values()]
    .toSorted((a, b) => b.endedAt - a.endedAt || b.scheduledAt - a.scheduledAt)
    .slice(0, maxLastRuns);
}
