import type { SchedulePlan } from '../../../../../shared/schedule/schedule-plan.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import type { Fire, FireRun, PassedTime, ScheduleRow } from '../../../store/schedule-store.ts';
import { oneTime } from '../../../store/ran-record.ts';
import { runKey } from '../../../store/task-key.ts';
import { coveredBy, type GivesWay, type LiveRun, applyBlockingPolicy, type NamedRun } from './blocking.ts';
import { maxCountedTimes, owedTimes } from './owed-times.ts';
import { type AnsweredTime, postponeSearch, RanTimes } from './ran-times.ts';

/**
 * Maximum number of punctual times that one fire handles. Missed times are all handled at once, because one decision
 * applies to all of them.
 */
const maxTimesPerFire = 100;
/** Delay of an answer from which the clock may have been ahead, in milliseconds. */
const lateMs = 1_000;
/** Time for which a schedule is kept whose end has passed while nobody fired, because the clock may be wrong. */
const keptMs = 3_600_000;

/** The effects of one fire. */
export interface FireDecision extends Pick<Fire, 'nextAt' | 'over' | 'runs' | 'passed' | 'record' | 'periods'> {
  /** Live runs that must end once the fire is stored. */
  giveWay: GivesWay[];
  /** Times that are recorded as MISSED. `count` includes the summarised ones, as far as they were counted. */
  missed: { count: number; from: number; to: number } | undefined;
}

/** The facts on which the decision depends. */
export interface DueSchedule {
  row: Pick<ScheduleRow, 'nodeGroup' | 'taskId' | 'fires' | 'lastAt' | 'ran' | 'createdAt' | 'updatedAt'> & {
    nextAt: number;
  };
  plan: SchedulePlan;
  timetable: Timetable;
  /** Live runs of the schedule, oldest first. Without a limit, only after a fire has failed. */
  live: readonly LiveRun[];
  /** Room for more jobs in the backlog of the group, and the message for times without room. */
  backlog: { room: number; full: string };
  /** Whether the timetable leaves out periods that have run. Then the stored time is only a candidate. */
  hasLedger?: boolean;
  /** Whether a time waits for the live runs whatever the blocking policy, so that its period is not lost. */
  isQueued?: (time: number) => boolean;
  /** Whether a time that finds no room is MISSED instead of DISCARDED, so that its period opens. */
  isOwed?: boolean;
  /** A time that a user has asked to skip. */
  skippedTime?: number | undefined;
}

/** Whether the plan limits the simultaneous runs. */
export function isGuardedPlan(plan: SchedulePlan): boolean {
  return plan.blocking.limit > 0;
}

/**
 * Decides which due times run, are missed or are discarded, oldest first. Punctual times that do not fit are due again
 * at once. The decision depends on its input alone, so the next owner of the partition would decide the same.
 */
export function decideFire(due: DueSchedule, now: number, newId: () => string): FireDecision {
  const { row, plan, timetable } = due;
  const ran = new RanTimes(row);
  const fire = new Decision(due, newId);
  const { from, first } = firstOwed(due, ran, now);
  if (first === undefined || first > now) {
    const nothing = fire.done(first, first === undefined);
    // Closed times need no record.
    const isClosed = isCandidate(due) && first === from && !ran.isSetBack && !ran.has(row.nextAt);
    return isClosed ? nothing : withRecord(nothing, ran, from, row);
  }
  const isLate = first < now - plan.misfire.threshold;
  const decision = isDelayed(plan)
    ? afterDelay(fire, plan, first, now)
    : onGrid(fire, plan, timetable, ran, first, now);
  if (isLate && decision.over && fire.hasRunsLeft) return kept(decision, ran, from, row, now + keptMs);
  if (isDelayed(plan)) return asOneTime(decision, first, row);
  // Without a record, all times since the schedule was made would count as run, including those before it was resumed.
  const isFirstRun = row.lastAt === undefined && row.ran === undefined && decision.runs.length > 0;
  const isInDoubt =
    ran.isSetBack ||
    first > from ||
    (from < now - lateMs && decision.passed.length > 0) ||
    (isFirstRun && row.updatedAt > row.createdAt);
  return isInDoubt ? withRecord(decision, ran, from, row) : decision;
}

/** Answers periods whose time was moved into the past, by their scheduled times. The next time stays. */
export function decideOverdue(
  due: DueSchedule,
  overdue: ReadonlyMap<number, { obstacle?: string }>,
  newId: () => string,
): FireDecision {
  const fire = new Decision(due, newId);
  const skipped =
    due.plan.misfire.action === 'SKIP' ? 'a calendar or a clock change has moved its time into the past' : undefined;
  for (const [time, { obstacle = skipped }] of overdue) if (fire.hasRunsLeft) fire.overdue(time, obstacle);
  return fire.done(due.row.nextAt, false);
}

/** Returns the last scheduled time that became a run, as the store has it after a fire. */
export function lastAtAfter(
  { lastAt }: Pick<ScheduleRow, 'lastAt'>,
  { runs, record }: FireDecision,
): number | undefined {
  if (record !== undefined) return record.lastAt;
  return runs.length === 0 ? lastAt : Math.max(lastAt ?? 0, ...runs.map(({ scheduledAt }) => scheduledAt));
}

function isCandidate({ plan, hasLedger = false }: DueSchedule): boolean {
  return hasLedger || plan.calendar !== undefined;
}

/**
 * Returns the first owed time, which may be in the future, or undefined if there is none. `from` is the stored next
 * time, or the first owed time since the clock was set back.
 */
function firstOwed(due: DueSchedule, ran: RanTimes, now: number): { from: number; first: number | undefined } {
  const { row, plan, timetable } = due;
  const { nextAt } = row;
  const beforeEnd = (time: number | undefined): number | undefined =>
    time !== undefined && plan.endAt !== 0 && time > plan.endAt ? undefined : time;
  if (isDelayed(plan)) {
    if (ran.isSetBack) return { from: nextAt, first: timetable.next(now + intervalOf(plan)) };
    // The schedule was replaced right after this time had run.
    const time = nextAt === row.lastAt ? nextAt + 1 : nextAt;
    if (plan.calendar === undefined) return { from: nextAt, first: beforeEnd(time) };
    const open = timetable.next(time);
    return { from: open ?? nextAt, first: open };
  }
  // A stored time stays owed when the timetable changes, unless it has already run: before a replacement, or by a clock
  // that was ahead. With a calendar it is only a candidate.
  const from = ran.isSetBack
    ? ran.next(timetable, ran.owedFrom(nextAt))
    : ran.has(nextAt) || isCandidate(due)
      ? ran.next(timetable, nextAt)
      : nextAt;
  if (from === undefined || from >= now - plan.misfire.threshold)
    return { from: from ?? nextAt, first: beforeEnd(from) };
  const answeredBefore = ran.answeredBefore(now);
  return { from, first: beforeEnd(answeredBefore > from ? ran.next(timetable, answeredBefore) : from) };
}

/** Decides for a fixed delay. The end of the run sets the next time, which is at least one interval away. */
function afterDelay(fire: Decision, plan: SchedulePlan, first: number, now: number): FireDecision {
  if (first < now - plan.misfire.threshold) fire.missed([first], plan, now);
  else fire.onTime(first);
  return fire.done(undefined, plan.endAt !== 0 && now + intervalOf(plan) > plan.endAt);
}

/** Answers all due times that have not run, beginning with the first one. */
function onGrid(
  fire: Decision,
  plan: SchedulePlan,
  timetable: Timetable,
  ran: RanTimes,
  first: number,
  now: number,
): FireDecision {
  const { older, missed, onTime, next } = owedTimes(timetable, first, now, plan.misfire.threshold, maxTimesPerFire);
  const hasNotRun = (time: number): boolean => !ran.has(time);
  if (older !== undefined) fire.sumUp(older);
  const unanswered =
    fire.missed(missed.filter(hasNotRun), plan, now) ?? onTime.filter(hasNotRun).find((time) => !fire.onTime(time));
  return fire.done(unanswered ?? (next === undefined ? undefined : ran.next(timetable, next)), false);
}

function isDelayed({ times }: SchedulePlan): boolean {
  return times.kind === 'repeat' && times.fixedDelay;
}

function intervalOf({ times }: SchedulePlan): number {
  return times.kind === 'repeat' ? times.interval : 0;
}

/** A fixed delay runs single times, so only this time has run, however long ago the schedule was made or resumed. */
function asOneTime(decision: FireDecision, first: number, { ran, createdAt }: DueSchedule['row']): FireDecision {
  const isKnown = ran === oneTime(first) || (ran === undefined && first === createdAt);
  if (isKnown || decision.over || decision.runs.length === 0) return decision;
  return { ...decision, record: { ran: oneTime(first), lastAt: first } };
}

/** Adds the record of times that ran, so that a clock that was ahead can be corrected later. */
function withRecord(decision: FireDecision, ran: RanTimes, from: number, { lastAt }: DueSchedule['row']): FireDecision {
  if (decision.over || decision.nextAt === undefined) return decision;
  return { ...decision, record: ran.after(from, answeredBy(decision), decision.nextAt, lastAt) };
}

/** Ends the schedule only if it still has no future time at `until`. */
function kept(
  decision: FireDecision,
  ran: RanTimes,
  from: number,
  { lastAt }: DueSchedule['row'],
  until: number,
): FireDecision {
  const record = postponeSearch(ran.after(from, answeredBy(decision), until, lastAt));
  return { ...decision, over: false, nextAt: until, record };
}

function answeredBy({ runs, passed }: FireDecision): AnsweredTime[] {
  return [
    ...runs.map(({ scheduledAt }) => ({ scheduledAt, ran: true })),
    ...passed.map(({ scheduledAt }) => ({ scheduledAt, ran: false })),
  ];
}

class Decision {
  readonly #runs: FireRun[] = [];
  readonly #passed: PassedTime[] = [];
  #giveWay: GivesWay[] = [];
  readonly #taskId: string;
  readonly #plan: SchedulePlan;
  readonly #guarded: boolean;
  #live: readonly LiveRun[];
  readonly #backlog: DueSchedule['backlog'];
  #runsLeft: number;
  #missed: FireDecision['missed'];
  readonly #newId: () => string;
  readonly #isQueued: DueSchedule['isQueued'];
  readonly #isOwed: boolean;
  readonly #skippedTime: number | undefined;

  constructor({ row, plan, live, backlog, isQueued, isOwed = false, skippedTime }: DueSchedule, newId: () => string) {
    this.#taskId = row.taskId;
    this.#isQueued = isQueued;
    this.#isOwed = isOwed;
    this.#skippedTime = skippedTime;
    this.#plan = plan;
    this.#guarded = isGuardedPlan(plan);
    this.#live = live;
    this.#backlog = backlog;
    this.#runsLeft = plan.count < 0 ? Number.POSITIVE_INFINITY : plan.count - row.fires;
    this.#newId = newId;
  }

  get hasRunsLeft(): boolean {
    return this.#runsLeft > 0;
  }

  done(nextAt: number | undefined, ended: boolean): FireDecision {
    const { times } = this.#plan;
    const rests = times.kind === 'repeat' && times.fixedDelay;
    const over = ended || this.#runsLeft <= 0 || (nextAt === undefined && !rests);
    return {
      runs: this.#runs,
      passed: this.#passed,
      giveWay: this.#giveWay,
      missed: this.#missed,
      nextAt: over ? undefined : nextAt,
      over,
    };
  }

  sumUp({ count, from, to }: { count: number; from: number; to: number }): void {
    this.#miss(
      to,
      `missed; and ${count < maxCountedTimes ? '' : 'at least '}${count - 1} earlier times from ${iso(from)} on`,
      from,
      count,
    );
  }

  /** Answers missed times. Returns the first one that remains because no runs are left. */
  missed(times: readonly number[], { misfire }: SchedulePlan, now: number): number | undefined {
    const runFrom = firstToRun(times, misfire, now);
    return times.find((time, index) => {
      if (this.#runsLeft <= 0) return true;
      if (index < runFrom && time !== this.#skippedTime)
        this.#miss(time, `missed: its schedule was late by more than ${misfire.threshold} ms`);
      // FIRE_ALL runs all missed times, so none is discarded because another run is still active.
      else this.#applyBlockingPolicy(time, misfire.action === 'FIRE_ALL');
      return false;
    });
  }

  /**
   * Answers a punctual time. Returns false if it remains due, because no runs are left or this fire fills the backlog.
   * The next fire sees how many jobs workers have taken.
   */
  onTime(time: number): boolean {
    const { room } = this.#backlog;
    if (this.#runsLeft <= 0 || (!this.#guarded && room > 0 && this.#runs.length >= room)) return false;
    this.#applyBlockingPolicy(time, false);
    return true;
  }

  overdue(time: number, obstacle: string | undefined): void {
    if (obstacle === undefined) this.#applyBlockingPolicy(time, true);
    else this.#miss(time, `missed: ${obstacle}`);
  }

  #miss(time: number, message: string, from = time, count = 1): void {
    this.#missed = { count: (this.#missed?.count ?? 0) + count, from: this.#missed?.from ?? from, to: time };
    this.#pass('MISSED', time, message, this.#newId());
  }

  #drop(time: number, message: string, id: string): void {
    if (this.#isOwed && this.#plan.blocking.strategy !== 'DISCARD_LATER') this.#miss(time, `missed: ${message}`);
    else this.#pass('DISCARDED', time, message, id);
  }

  #pass(state: PassedTime['state'], scheduledAt: number, message: string, id: string): void {
    this.#passed.push({ id, taskKey: this.#key(scheduledAt), scheduledAt, state, message });
  }

  #applyBlockingPolicy(time: number, owed: boolean): void {
    const id = this.#newId();
    const { blocking } = this.#plan;
    if (time === this.#skippedTime) return this.#pass('DISCARDED', time, 'skipped on request', id);
    // A schedule that limits its runs cannot fill the backlog.
    if (!this.#guarded && this.#backlog.room <= 0) return this.#drop(time, this.#backlog.full, id);
    const taskKey = this.#key(time);
    // An earlier schedule of the task may have left it, if the clock was set back since. The store would refuse the fire.
    const same = this.#live.find((run) => run.taskKey === taskKey);
    if (same !== undefined) return this.#leaveTo(same, time, id);
    const decision = applyBlockingPolicy(
      owed || this.#isQueued?.(time) ? { ...blocking, strategy: 'SERIAL', queue: Number.POSITIVE_INFINITY } : blocking,
      this.#live,
      { id, scheduledAt: time },
    );
    if (decision.does === 'discard') return this.#drop(time, decision.message, id);
    if (decision.does === 'hold') for (const each of decision.giveWay) this.#giveWayTo(each, { id, scheduledAt: time });
    // There is nothing to wait for if this fire has covered all live runs.
    const held = decision.does === 'hold' && this.#live.length >= blocking.limit;
    this.#runs.push({ id, taskKey, scheduledAt: time, held, counts: true });
    this.#runsLeft--;
    if (this.#guarded) this.#live = [...this.#live, { id, taskKey, phase: held ? 'held' : 'active', begun: true }];
  }

  /** Discards a time in favour of its live run, which an earlier time of this fire must then not end. */
  #leaveTo(run: LiveRun, time: number, id: string): void {
    this.#giveWay = this.#giveWay.filter((each) => each.id !== run.id);
    this.#pass('DISCARDED', time, `run ${run.id} of this time is still going`, id);
  }

  #giveWayTo(run: GivesWay, to: NamedRun): void {
    const at = this.#runs.findIndex(({ id }) => id === run.id);
    if (at < 0) {
      if (!this.#giveWay.some(({ id }) => id === run.id)) this.#giveWay.push(run);
      return;
    }
    const [mine] = this.#runs.splice(at, 1);
    this.#live = this.#live.filter(({ id }) => id !== run.id);
    this.#runsLeft++;
    if (mine !== undefined) this.#pass('DISCARDED', mine.scheduledAt, coveredBy(to), mine.id);
  }

  #key(time: number): string {
    return runKey(this.#taskId, this.#guarded, time);
  }
}

function iso(time: number): string {
  return new Date(time).toISOString();
}

/** Returns the index of the first missed time that still runs, oldest first, or their number if none does. */
function firstToRun(
  missed: readonly number[],
  { action, newest, window }: SchedulePlan['misfire'],
  now: number,
): number {
  switch (action) {
    case 'SKIP':
      return missed.length;
    case 'FIRE_ONCE':
      return Math.max(0, missed.length - 1);
    case 'FIRE_ALL': {
      const young = window === 0 ? 0 : missed.findIndex((time) => time >= now - window);
      return Math.max(young < 0 ? missed.length : young, missed.length - newest);
    }
  }
}
