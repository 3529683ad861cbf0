import {
  type Alter,
  type AlterOutcome,
  type Enroll,
  type Fire,
  heldUntil,
  type PassedTime,
} from '../../services/job-tracker/store/schedule-store.ts';
import type { Cancel, Outcome, Transition } from '../../services/job-tracker/store/transitions.ts';
import { isManual, isGuarded, isRunKey } from '../../services/job-tracker/store/task-key.ts';
import type { Process } from './scheduler.ts';
import type { SimSchedule } from './make-schedule.ts';
import { type Row, type StoredSchedule, type Tables, taskKey } from './store/rows.ts';

/** A live schedule after all commits so far. */
interface Track {
  schedule: SimSchedule;
  nextAt: number | undefined;
  /** Where the grid begins. Without a start that was asked for it has no beginning, only a phase. */
  origin: number;
  runs: number;
  /** When this schedule or a replaced one was enrolled or resumed, by the clock at that time. */
  changes: number[];
  /** Scheduled times that became runs. */
  ran: Set<number>;
  /** Scheduled times that were discarded because of another run. */
  discarded: Set<number>;
  /** Whether the clock was set back, so that the next time is only the moment from which to search. */
  isSetBack: boolean;
}

/** The rules for all runs of a task, over all its schedules. */
interface Task {
  limits: Set<number>;
  lastFence: number;
  /** Runs that have begun and not ended. */
  open: Map<string, { id: string; attempt: number; process: Process }>;
}

/** Outcomes after which the code of a run may continue: its worker was lost, or left without waiting for it. */
const givenUp = new Set(['LOST', 'INTERRUPTED']);

/** Returns how an attempt has ended. One that had timed out when its worker left without it is stored as an EXCEPTION. */
export function endOfAttempt(record: Row['records'][number] | undefined): string {
  if (record?.message.endsWith('the worker was shut down and the run did not stop')) return 'INTERRUPTED';
  return record?.outcome ?? 'which the store has running';
}

/**
 * For how long an ended run may still cause discards, because the fire was being committed and clocks were set ahead
 * meanwhile.
 */
const onItsWayMs = 45_000 + 65_000;

/**
 * Compares every commit with the submitted schedules. Each scheduled time becomes a run or a row that says why not, in
 * order and once (promises 2 and 9). Runs do not overlap beyond the limit (11), and repeats run as often as requested
 * (12).
 */
export class ScheduleHistory {
  readonly #schedules: ReadonlyMap<string, SimSchedule>;
  readonly #violate: (promise: number, message: string) => void;
  /** Whether clocks stay close to the true time. */
  readonly #steady: boolean;
  readonly #tracks = new Map<number, Track>();
  readonly #tasks = new Map<string, Task>();
  /** Runs that waited when they had to end. */
  readonly #stopped = new Set<string>();
  /** By run: the number of its schedule, which stays when the schedule is replaced. */
  readonly #scheds = new Map<string, number>();
  /** By run: its schedule. */
  readonly madeBy = new Map<string, SimSchedule>();

  constructor(
    schedules: ReadonlyMap<string, SimSchedule>,
    steady: boolean,
    violate: (promise: number, message: string) => void,
  ) {
    this.#schedules = schedules;
    this.#steady = steady;
    this.#violate = violate;
  }

  /** Follows a change that has taken effect. */
  applied(t: Transition, outcome: Outcome, tables: Tables): void {
    if (t.kind === 'enroll' && outcome.kind === 'enroll' && 'sched' in outcome) this.#enrolled(t, outcome.sched);
    if (t.kind === 'fire' && outcome.kind === 'fire' && outcome.applied) this.#fired(t, tables);
    if (t.kind === 'alter' && outcome.kind === 'alter' && outcome.result === 'done') this.#altered(t, outcome, tables);
    if (
      (t.kind === 'alter' || t.kind === 'cancel') &&
      (outcome.kind === 'alter' || outcome.kind === 'cancel') &&
      outcome.left === true
    )
      this.#left(t, tables);
    if (t.kind === 'release' && outcome.kind === 'release' && outcome.ready !== undefined)
      this.#checkActive(tables.rows.get(t.seq), tables);
    if (t.kind === 'start' && outcome.kind === 'start' && outcome.started)
      this.#started(tables.rows.get(t.seq), t.fence);
  }

  /**
   * An attempt of a run begins on a worker. Checks promise 11: no other run of the task is active, unless its attempt
   * was given up.
   */
  began(row: Row, attempt: number, process: Process): void {
    // A task that arrives after its attempt was declared lost may begin beside others.
    if (!isGuarded(row.key) || givenUp.has(this.#record(row.id, attempt))) return;
    const { open, limits } = this.#task(row);
    for (const other of open.values()) {
      if (!other.process.alive || other.id === row.id || limits.size > 1 || !limits.has(1)) continue;
      const record = this.#record(other.id, other.attempt);
      if (!givenUp.has(record))
        this.#violate(
          11,
          `${row.id}/${attempt} began on ${process.name} while ${other.id}/${other.attempt} of the same task ran on ${other.process.name}, ${record}`,
        );
    }
    open.set(`${row.id}/${attempt}`, { id: row.id, attempt, process });
  }

  ended(row: Row, attempt: number): void {
    if (isGuarded(row.key)) this.#task(row).open.delete(`${row.id}/${attempt}`);
  }

  /** Returns the state of an attempt in the store. Set by the world. */
  #record: (id: string, attempt: number) => string = () => '';

  set record(of: (id: string, attempt: number) => string) {
    this.#record = of;
  }

  /** The clock was set back, so the schedule has to search for its next time. */
  setBack({ sched, nextAt }: StoredSchedule): void {
    const track = this.#tracks.get(sched);
    if (track !== undefined) Object.assign(track, { nextAt, isSetBack: true });
  }

  /**
   * Describes schedules whose next time has passed, schedules without one that wait for nothing, and schedules that are
   * silent for too long. Each may be off by `slackMs`, since the owner needs time and its clock is not quite `now`.
   */
  overdue(tables: Tables, now: number, slackMs: number): string[] {
    const since = now - slackMs;
    return [...tables.schedules.values()].flatMap(({ sched, taskId, nodeGroup, state, nextAt, id }) => {
      if (state === 'SUSPENDED') return [];
      const track = this.#tracks.get(sched);
      if (nextAt !== undefined && track !== undefined) {
        const latest = track.schedule.times === 'delay' ? afterDelay(track, now) : openFrom(track, now);
        if (nextAt > latest + slackMs)
          return [`${id} (${taskId} of ${nodeGroup}) is silent until ${nextAt}, it should fire at ${latest}`];
      }
      if (nextAt !== undefined)
        return nextAt >= since ? [] : [`${id} (${taskId} of ${nodeGroup}) was to fire ${now - nextAt} ms ago`];
      const waits = [...tables.rows.values()].some(
        (row) =>
          row.taskId === taskId &&
          row.nodeGroup === nodeGroup &&
          !isManual(row.key) &&
          (tables.live.has(row.seq) || row.endedAt >= since),
      );
      return waits ? [] : [`${id} (${taskId} of ${nodeGroup}) rests, and none of its runs lives`];
    });
  }

  #enrolled({ id, nextAt, createdAt, nodeGroup, taskId }: Enroll, sched: number): void {
    const schedule = this.#schedules.get(id);
    if (schedule === undefined) return this.#violate(0, `${id} was enrolled, and nobody made it`);
    const old = this.#tracks.get(sched);
    // A time that was due before the schedule was replaced is still owed.
    const owed = old?.nextAt !== undefined && old.nextAt <= createdAt ? old.nextAt : undefined;
    const track: Track = {
      schedule,
      nextAt: owed ?? nextAt,
      origin: schedule.times === 'cron' ? 0 : schedule.startAt || createdAt % schedule.periodMs,
      runs: 0,
      changes: [...(old?.changes ?? []), createdAt],
      ran: old?.ran ?? new Set(),
      discarded: old?.discarded ?? new Set(),
      isSetBack: false,
    };
    this.#tracks.set(sched, track);
    this.#task({ nodeGroup, taskId }).limits.add(schedule.blocking.limit);
    const first =
      schedule.times === 'delay'
        ? Math.max(createdAt, schedule.startAt)
        : nextOf({ ...track, ran: new Set() }, createdAt);
    if (nextAt !== first)
      this.#violate(9, `${id} was enrolled at ${createdAt} and fires first at ${nextAt}, not at ${first}`);
  }

  /** Checks that this is the next time. */
  #onGrid({ schedule: { id, periodMs }, origin }: Track, nextAt: number, now: number, latest: number): void {
    if ((nextAt - origin) % periodMs !== 0 || nextAt > latest)
      this.#violate(9, `${id} fires at ${nextAt}, which is not the next time after ${now}`);
  }

  #altered(t: Alter, { sched, running }: AlterOutcome, tables: Tables): void {
    const track = this.#tracks.get(sched);
    if (track === undefined) return;
    const { schedule, ran } = track;
    Object.assign(track, { nextAt: t.nextAt, isSetBack: false });
    if (t.change === 'resume') track.changes.push(t.at);
    if (t.change === 'delete') this.#tracks.delete(sched);
    if (t.change === 'resume' && ran.has(t.nextAt ?? 0))
      this.#violate(2, `${schedule.id} is resumed at ${t.at} and fires again at ${t.nextAt}, for which it has run`);
    if (t.change === 'resume' && schedule.times !== 'delay')
      this.#onGrid(track, t.nextAt ?? 0, t.at, openFrom(track, t.at));
    if (t.change !== 'next') return;
    const due = afterDelay(track, t.at);
    if (schedule.times !== 'delay' || (t.nextAt !== due && !(ran.has(due) && t.nextAt === due + 1)))
      this.#violate(9, `${schedule.id} was given the time ${t.nextAt} at ${t.at}`);
    const going = [...tables.live.values()].find(
      (row) => row.taskId === t.taskId && row.nodeGroup === t.nodeGroup && isGuarded(row.key) && !isManual(row.key),
    );
    if (going !== undefined)
      this.#violate(
        11,
        `${schedule.id} was given its next time while ${going.id} is ${going.state}; ${running.length} run`,
      );
  }

  /** Returns a function that brings back the present schedules, for a store that goes back in time. */
  snapshot(): () => void {
    const tracks = Array.from(this.#tracks, ([sched, track]) => [sched, { ...track }] as const);
    return () => tracks.forEach(([sched, track]) => this.#tracks.set(sched, track));
  }

  #fired(t: Fire, tables: Tables): void {
    const track = this.#tracks.get(t.sched);
    if (track === undefined) return this.#violate(2, `schedule ${t.sched} fires and does not live`);
    const { schedule } = track;
    for (const run of t.runs) {
      const row = tables.byId.get(run.id);
      this.madeBy.set(run.id, schedule);
      this.#scheds.set(run.id, t.sched);
      if (isGuarded(run.taskKey) !== schedule.blocking.limit > 0)
        this.#violate(11, `${run.id} of ${schedule.id} has the key ${run.taskKey}`);
      if (run.held) continue;
      this.#withinLimit(schedule, t, tables);
      this.#checkActive(row, tables);
      if (run.start !== undefined) this.#started(row, run.start.fence);
    }
    if (t.from === undefined) return;
    // This fire answers nothing and keeps the next time. It only records which times have run.
    if (t.runs.length + t.passed.length === 0 && t.nextAt === t.from) return;
    // The time ran before the schedule was replaced or the clock was set back, so the next one that has not run is due.
    const answered = answeredBefore(track, t.at);
    if (t.runs.length + t.passed.length === 0 && (track.isSetBack || track.ran.has(t.from) || t.from < answered))
      this.#passesOver(track, t);
    else {
      this.#misfires(track, t);
      this.#timesFollow(track, t);
    }
    track.isSetBack = false;
    for (const each of t.passed) {
      if (each.state !== 'DISCARDED') continue;
      track.discarded.add(each.scheduledAt);
      this.#discarded(schedule, each, t, tables);
    }
    this.#counts(track, t);
    track.nextAt = t.nextAt;
    if (t.over) this.#tracks.delete(t.sched);
  }

  #passesOver(track: Track, { over, nextAt = 0, from = 0, at }: Fire): void {
    const { id, times } = track.schedule;
    const latest =
      times === 'delay'
        ? afterDelay(track, at)
        : openFrom(track, track.isSetBack ? at : Math.max(from, answeredBefore(track, at)));
    if (!over && (nextAt > latest || (times !== 'delay' && track.ran.has(nextAt))))
      this.#violate(2, `${id} fires next at ${nextAt}, after ${from} that is ${latest}`);
  }

  /** Checks promise 2: each time of the grid, from the stored one up to the next, is answered once. */
  #timesFollow(track: Track, t: Fire): void {
    const { from = 0, nextAt, over, runs, passed } = t;
    const { id, periodMs, times } = track.schedule;
    const ranBefore = { ...track, ran: new Set(track.ran) };
    const following = (time: number): number => nextOf(ranBefore, time + 1);
    const at = (time: number): string => new Date(time).toISOString();
    const answered = [...runs, ...passed].toSorted((a, b) => a.scheduledAt - b.scheduledAt);
    const first = answered[0] && beginOf(answered[0]);
    // Times that were skipped while the clock was ahead may be before the moment to which it was set back.
    let expected = track.isSetBack ? Math.min(first ?? from, following(from - 1)) : from;
    // A fixed delay that replaces the schedule in the millisecond of a run begins with the next one.
    if (times === 'delay' && track.ran.has(expected)) expected += 1;
    const isLate = expected < t.at - track.schedule.misfire.threshold;
    if (isLate && times !== 'delay') {
      // How many answered times are still known depends on how often the clock was set.
      const latest = nextOf(track, Math.max(expected, answeredBefore(track, t.at)));
      expected = Math.min(Math.max(first ?? latest, expected), latest);
    }
    // Times that were discarded before the clock was set back have their rows, and need not be answered once more.
    const skipDiscarded = (until: number | undefined): void => {
      while (expected !== until && track.discarded.has(expected)) expected = following(expected);
    };
    if (track.nextAt !== from) this.#violate(2, `${id} fired from ${at(from)}, its next time was ${track.nextAt}`);
    for (const each of answered) {
      const older = summedUp(each);
      skipDiscarded(beginOf(each));
      if (older !== undefined) {
        if (track.isSetBack) expected = older.from;
        const counted = Math.ceil((each.scheduledAt - expected) / periodMs);
        const isRight = older.count === String(counted) || (counted >= 9_999 && older.count === 'at least 9999');
        if (older.from !== expected || !isRight)
          this.#violate(
            2,
            `${id} sums up ${older.count} times from ${at(older.from)} on, they are ${counted} from ${at(expected)} to ${at(each.scheduledAt)}`,
          );
      } else if (each.scheduledAt !== expected)
        this.#violate(2, `${id} fired for ${at(each.scheduledAt)} where ${at(expected)} was due`);
      expected = following(each.scheduledAt);
      if (!('counts' in each)) continue;
      if (track.ran.has(each.scheduledAt)) this.#violate(2, `${id} runs twice for ${at(each.scheduledAt)}`);
      track.ran.add(each.scheduledAt);
    }
    skipDiscarded(nextAt);
    if (!over && nextAt !== (times === 'delay' ? undefined : expected))
      this.#violate(2, `${id} fires next at ${nextAt}, ${expected} is due`);
  }

  /**
   * Checks promise 9: missed times are treated as requested, and only late ones count as missed. The stored time
   * decides that.
   */
  #misfires(track: Track, { at, nextAt, over, runs, passed, ...fire }: Fire): void {
    const { origin, ran, schedule } = track;
    const { id, misfire, periodMs, times } = schedule;
    const first = Math.min(...[...runs, ...passed].map(beginOf));
    const isInDoubt = track.isSetBack || (fire.from ?? 0) < answeredBefore(track, at);
    const from = isInDoubt ? first : Math.min(first, fire.from ?? 0);
    const skipped = passed.filter(({ state }) => state === 'MISSED');
    if (from >= at - misfire.threshold) {
      for (const each of skipped)
        this.#violate(
          9,
          `${id} calls ${each.scheduledAt} missed at ${at}, ${from} was due and the threshold is ${misfire.threshold}`,
        );
      return;
    }
    const rank = ({ scheduledAt }: { scheduledAt: number }): number =>
      times === 'delay'
        ? 1
        : Math.floor((at - origin) / periodMs) -
          Math.max(-1, Math.floor((scheduledAt - origin) / periodMs)) +
          1 -
          // A replaced schedule may have run at other times.
          [...ran].filter((time) => time >= scheduledAt && time <= at && (time - origin) % periodMs === 0).length;
    const wanted = (each: { scheduledAt: number }): boolean => {
      if (misfire.action === 'SKIP') return false;
      if (misfire.action === 'FIRE_ONCE') return rank(each) === 1;
      return rank(each) <= misfire.newest && (misfire.window === 0 || each.scheduledAt >= at - misfire.window);
    };
    const tried = [...runs, ...passed.filter(({ state }) => state === 'DISCARDED')];
    for (const each of tried.filter((one) => !wanted(one)))
      this.#violate(9, `${id} runs ${each.scheduledAt} at ${at} with ${misfire.action}`);
    for (const each of skipped.filter(wanted))
      this.#violate(
        9,
        `${id} misses ${each.scheduledAt} at ${at} with ${misfire.action} ${misfire.newest} ${misfire.window}; next ${nextAt} over ${over}`,
      );
    if (!over && times !== 'delay' && (nextAt ?? 0) <= at)
      this.#violate(9, `${id} answers what was missed up to ${nextAt} alone, at ${at}`);
  }

  /**
   * Checks promise 9: a time is discarded because of an active run. If its runs have no limit, only because of one for
   * the same time, or because the backlog is full.
   */
  #discarded(
    { id, blocking }: SimSchedule,
    { scheduledAt, message, taskKey: key }: PassedTime,
    { at, runs }: Fire,
    tables: Tables,
  ): void {
    const full = /^the backlog of group \S+ is full: (\d+) jobs wait, the limit is (\d+)$/.exec(message);
    if (full !== null && (blocking.limit !== 0 || Number(full[1]) < Number(full[2])))
      this.#violate(9, `${id} discards ${scheduledAt}: ${message}`);
    if (full !== null) return;
    const met = /run ([0-9a-f-]{36})/.exec(message)?.[1];
    const row = tables.byId.get(met ?? '');
    if (blocking.limit === 0 && row?.key !== key)
      this.#violate(9, `${id} discards ${scheduledAt}, its runs have no limit`);
    if (met === undefined || runs.some((run) => run.id === met)) return;
    const goneForMs = row === undefined ? Number.POSITIVE_INFINITY : tables.live.has(row.seq) ? 0 : at - row.endedAt;
    if (this.#steady && goneForMs > onItsWayMs)
      this.#violate(9, `${id} discards ${scheduledAt} (${message}) for ${met}, which is over since ${goneForMs} ms`);
  }

  /** Checks promise 12: there are never more runs than requested, and the schedule ends with the last of them. */
  #counts(track: Track, { over, runs }: Fire): void {
    const { id, count } = track.schedule;
    track.runs += runs.filter(({ counts }) => counts).length;
    if (count < 0) {
      if (over) this.#violate(12, `${id} has no end, and ended after ${track.runs} runs`);
    } else if (track.runs > count || over !== (track.runs === count))
      this.#violate(12, `${id} was to run ${count} times, has ${track.runs} runs and is ${over ? 'over' : 'not over'}`);
  }

  /**
   * Checks promise 11: a run that starts at once counts all active runs, including those from before the schedule had a
   * limit.
   */
  #withinLimit({ id, blocking }: SimSchedule, t: Fire, tables: Tables): void {
    if (blocking.limit === 0) return;
    const going = [...tables.live.values()].filter(
      (each) => this.#scheds.get(each.id) === t.sched && each.dueAt !== heldUntil,
    );
    if (going.length > blocking.limit)
      this.#violate(11, `${id} has ${going.length} active runs, but its limit is ${blocking.limit}`);
  }

  /** Checks promise 11 when another run becomes active: the task is within the limit of one of its schedules. */
  #checkActive(row: Row | undefined, tables: Tables): void {
    if (row === undefined || !isGuarded(row.key)) return;
    const going = [...tables.live.values()].filter(
      (each) =>
        each.taskId === row.taskId &&
        each.nodeGroup === row.nodeGroup &&
        isGuarded(each.key) &&
        each.dueAt !== heldUntil,
    );
    const max = Math.max(...this.#task(row).limits);
    if (going.length > max)
      this.#violate(
        11,
        `${row.id} is active beside ${going
          .filter((each) => each !== row)
          .map(({ id, state }) => `${id} ${state}`)
          .join()}, the limit is ${max}`,
      );
  }

  /** Checks promise 11: a later attempt has a greater token. */
  #started(row: Row | undefined, fence: number): void {
    if (row !== undefined && this.#stopped.has(row.id))
      this.#violate(10, `${row.id} starts although it waited when its schedule was suspended, deleted or cancelled`);
    if (row === undefined || !isGuarded(row.key)) return;
    const task = this.#task(row);
    if (fence <= task.lastFence)
      this.#violate(11, `${row.id} starts with token ${fence}, its task had ${task.lastFence}`);
    task.lastFence = fence;
  }

  /** Checks promise 10: waiting runs that remain to be ended do not start any more. */
  #left(t: Alter | Cancel, tables: Tables): void {
    for (const { id, nodeGroup, taskId, key, state, kept } of tables.live.values()) {
      const waits =
        nodeGroup === t.nodeGroup &&
        taskId === t.taskId &&
        isRunKey(key) &&
        state !== 'EXECUTING' &&
        state !== 'CANCELLING';
      const goesOn = isManual(key) || kept?.isHandedOver || kept?.isAsleep;
      if (waits && !(t.kind === 'alter' && t.change === 'suspend' && goesOn)) this.#stopped.add(id);
    }
  }

  #task(of: { nodeGroup: string; taskId: string }): Task {
    const name = taskKey(of);
    const known = this.#tasks.get(name);
    if (known !== undefined) return known;
    const task: Task = { limits: new Set(), lastFence: 0, open: new Map() };
    this.#tasks.set(name, task);
    return task;
  }
}

/**
 * Returns the moment before which all times are answered or need no answer: a later time has run, or the schedule was
 * created or resumed later.
 */
function answeredBefore({ changes, ran }: Track, now: number): number {
  return Math.max(...[...changes, ...[...ran].map((time) => time + 1)].filter((time) => time <= now), 0);
}

/** Returns the first time from this moment on that has not run. */
function nextOf({ origin, ran, schedule: { periodMs } }: Track, from: number): number {
  let time = Math.max(origin, origin + Math.ceil((from - origin) / periodMs) * periodMs);
  while (ran.has(time)) time += periodMs;
  return time;
}

/**
 * Returns the first time from this moment on without an answer. Times that were discarded between two runs while the
 * clock was ahead are answered: the schedule may run for them when their moment comes again, but need not.
 */
function openFrom(track: Track, from: number): number {
  const { ran, discarded } = track;
  return nextOf({ ...track, ran: new Set([...ran, ...discarded]) }, from);
}

/** Parses how many earlier missed times a row summarises. */
function summedUp(row: object): { count: string; from: number } | undefined {
  const [, count = '', from = ''] =
    /and (\d+|at least 9999) earlier times from (\S+) on/.exec('message' in row ? String(row.message) : '') ?? [];
  return from === '' ? undefined : { count, from: Date.parse(from) };
}

/** Returns the first scheduled time that the row answers. */
function beginOf(row: { scheduledAt: number }): number {
  return summedUp(row)?.from ?? row.scheduledAt;
}

/** When a delay that begins now is over. */
function afterDelay({ schedule: { startAt, periodMs } }: Track, now: number): number {
  return Math.max(startAt, now + periodMs);
}
