/**
 * Deadlines of rules with NOT_SUCCEEDED. Their state is stored, because the retention may delete a success long before
 * the deadline for which it counts.
 */
import { OpenTimetable } from '../../../../shared/calendar/open-timetable.ts';
import { deadlinesOf as timesOf } from '../../../../shared/catalog/alert-rule.ts';
import type { Timetable } from '../../../../shared/schedule/timetable.ts';
import { formatInstant } from '../../../../shared/problems/problem-texts.ts';
import { maxTime } from '../../../../shared/job/field-checks.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { maxAheadMs, type Problem, toProblem } from './problem.ts';
import { fromRule, type Rule } from './rules.ts';

/** The next deadline of a rule in one group. */
export interface Deadline {
  key: string;
  /** The fields of the rule from which the times follow. */
  terms: string;
  /** Time since which the jobs are watched. */
  startsAt: number;
  dueAt: number;
  /** A run meets the deadline if it succeeds after this time. */
  countsAfter: number;
  /** End of a run that meets it. 0 if none is known. */
  metAt: number;
  /** End of the last success that is known. 0 if none is. */
  lastSuccessAt: number;
  /** The problem, while the deadline is missed. */
  problem?: Problem | undefined;
}

/** A run that has succeeded. */
export type Success = Pick<InstanceRow, 'scheduledAt' | 'dueAt' | 'endedAt'>;

function termsOf(rule: Rule): string {
  return JSON.stringify([rule.by, rule.time_zone, rule.after, ...(rule.calendar === '' ? [] : [rule.calendar])]);
}

function deadlinesOf(rule: Rule): Timetable {
  const open = rule.openTimes();
  return open === undefined ? timesOf(rule) : new OpenTimetable(timesOf(rule), open, { zone: rule.time_zone });
}

/** Whether the calendar has closed the time of a deadline, or opened an earlier one, since it was stored. */
function isMovedByCalendar({ dueAt, problem }: Deadline, rule: Rule, now: number): boolean {
  if (rule.calendar === '') return false;
  return (deadlinesOf(rule).next(problem ? dueAt : Math.min(now, dueAt)) ?? maxTime) !== dueAt;
}

/** Returns the identity of a deadline. Its state begins anew when that changes. */
export function deadlineKey({ name, type, task_id: task }: Rule, group: string): string {
  return JSON.stringify([name, group, type, task]);
}

/** Returns the first deadline of a rule. With `by`, a success since the deadline before the rule's start counts. */
export function firstDeadline(rule: Rule, group: string, startsAt: number): Deadline {
  const state = { key: deadlineKey(rule, group), terms: termsOf(rule), startsAt, metAt: 0, lastSuccessAt: 0 };
  return {
    ...state,
    ...periodAfter(rule, rule.by === '' ? startsAt : lastBefore(deadlinesOf(rule), startsAt), startsAt),
  };
}

/** Returns the stored deadline under the present terms of its rule. A missed one is judged again, and not just dropped. */
export function resumed(stored: Deadline | undefined, rule: Rule, group: string, now: number): Deadline {
  if (stored === undefined || Math.max(stored.startsAt, stored.lastSuccessAt) > now + maxAheadMs)
    return firstDeadline(rule, group, now);
  if (stored.terms === termsOf(rule) && !isMovedByCalendar(stored, rule, now)) return stored;
  const { startsAt, lastSuccessAt, problem } = stored;
  const judgedAfter = (): number => (problem ? Math.max(startsAt, lastBefore(deadlinesOf(rule), now) - 1) : now);
  const next = firstDeadline(rule, group, rule.by === '' ? lastSuccessAt || startsAt : judgedAfter());
  return { ...next, startsAt, lastSuccessAt, metAt: lastSuccessAt > next.countsAfter ? lastSuccessAt : 0 };
}

/** Takes a success that meets the deadline, and goes on to the next deadline when that is possible. */
export function advanced(deadline: Deadline, rule: Rule, success: Success | undefined, now: number): Deadline {
  const metAt = success?.endedAt ?? deadline.metAt;
  if (metAt === 0) return deadline;
  const met = { ...deadline, metAt, lastSuccessAt: metAt, problem: undefined };
  if (rule.by === '') return { ...met, metAt: 0, ...periodAfter(rule, metAt, metAt) };
  if (Math.max(now, metAt) < deadline.dueAt) return met;
  // A run that was due before the last deadline only makes up for that. One that was due after it also meets the next,
  // or else each regular run after a miss would count as late for ever.
  const last = metAt <= deadline.dueAt ? deadline.dueAt : lastBefore(deadlinesOf(rule), metAt);
  const from = success !== undefined && (success.scheduledAt || success.dueAt) < last ? Math.max(metAt, last) : last;
  const period = periodAfter(rule, from, from);
  return { ...met, ...period, metAt: metAt > period.countsAfter ? metAt : 0 };
}

function periodAfter(rule: Rule, from: number, dueAfter: number): Pick<Deadline, 'dueAt' | 'countsAfter'> {
  if (rule.by === '') return { dueAt: from + rule.after, countsAfter: from };
  const dueAt = deadlinesOf(rule).next(dueAfter + 1) ?? maxTime;
  return { dueAt, countsAfter: rule.after > 0 ? Math.max(from, dueAt - rule.after) : from };
}

/** Returns the last time of a timetable up to `at`, or 0. */
function lastBefore(timetable: Timetable, at: number): number {
  let [low, high] = [at, at + 1];
  // Search backwards, because a calendar that is closed for years seems to have no later time either.
  for (let span = 60_000; low > 0 && (timetable.next(low) ?? Infinity) > at; span *= 2) low = Math.max(0, at - span);
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if ((timetable.next(middle) ?? Infinity) <= at) low = middle;
    else high = middle;
  }
  return low;
}

/** Returns the problem of a missed deadline. */
export function missed(
  deadline: Deadline,
  rule: Rule,
  group: string,
  why: Pick<Problem, 'cause' | 'instance_id' | 'values'>,
  now: number,
): Problem {
  const { dueAt, lastSuccessAt } = deadline;
  const values = {
    of: rule.task_id === '' ? 'type' : 'task',
    ...(rule.type === '' ? {} : { type: rule.type }),
    deadline: formatInstant(dueAt, rule.time_zone),
    ...(lastSuccessAt > 0 ? { last_success: formatInstant(lastSuccessAt, rule.time_zone) } : {}),
    ...why.values,
  };
  const subject = rule.task_id || rule.type;
  return toProblem(
    { kind: 'NOT_SUCCEEDED', ...fromRule(rule), node_group: group, subject, since: dueAt, ...why, values },
    now,
  );
}
