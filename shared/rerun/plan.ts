/* The plan of a rerun, trigger or backfill. The tracker makes its rows, and command and console show them. */
import { type ForceReason, forceReasons } from '../errors/force-advice.ts';
import type { PlanRow } from '../grpc/generated/lts/v1/PlanRow.ts';

export type { PlanRow };
export type Fate = 'KEPT' | 'RUNS' | 'UNCERTAIN' | 'NOTE';
/** The heading of a row. NEW is for work that may run for the first time. */
export type Label = Fate | 'NEW' | ForceReason;

const labelOrder: readonly Label[] = ['KEPT', 'NEW', 'RUNS', 'UNCERTAIN', 'NOTE', ...forceReasons];
export const maxNames = 10;
const maxRowsPerLabel = 10;

/** Returns a row that lists work, or none without names. */
export function listed(fate: Fate, subject: string, names: readonly string[], more: PlanRow = {}): PlanRow[] {
  if (names.length === 0) return [];
  return [{ fate: `PLAN_FATE_${fate}`, subject, count: names.length, names: names.slice(0, maxNames), ...more }];
}

/** Returns a row with a text, or none without one. Advice follows the first semicolon of the text. */
export function remark(fate: Fate, text: string | false | undefined, more: PlanRow = {}): PlanRow[] {
  return text ? [{ fate: `PLAN_FATE_${fate}`, text, ...more }] : [];
}

/** Like `remark`, for a row that needs force. */
export function obstacle(reason: ForceReason, text: string | false | undefined, more: PlanRow = {}): PlanRow[] {
  return remark(reason === 'REPEATS' ? 'RUNS' : 'UNCERTAIN', text, { ...more, force_reason: reason });
}

export function withoutAdvice(text = ''): string {
  return text.split('; ')[0] ?? '';
}

export function textsOf(rows: readonly PlanRow[]): string[] {
  return [...new Set(rows.flatMap(({ text }) => text || []))];
}

export function forceReasonsOf(rows: readonly PlanRow[]): ForceReason[] {
  return forceReasons.filter((reason) => rows.some((row) => row.force_reason === reason));
}

export function labelOf({ fate, subject = '', text, force_reason: reason }: PlanRow): Label {
  const isNew = fate === 'PLAN_FATE_RUNS' && !text && ['new_run', 'period', 'time'].includes(subject);
  return (reason || (isNew ? 'NEW' : String(fate).replace('PLAN_FATE_', ''))) as Label;
}

/** Sorts rows, drops repeated texts, and limits each label, so that many rows of one cannot hide another. */
export function bounded(rows: readonly PlanRow[]): PlanRow[] {
  const distinct = [...new Map(rows.map((row) => [row.text ? labelOf(row) + row.text : row, row])).values()];
  return labelOrder.flatMap((label) => {
    const all = distinct.filter((row) => labelOf(row) === label);
    const shown = all.filter(({ subject }) => subject !== 'more').slice(0, maxRowsPerLabel);
    const count = all.reduce((sum, row) => sum + (row.subject === 'more' ? (row.count ?? 0) : 1), -shown.length);
    const { fate = 'PLAN_FATE_NOTE', force_reason = '' } = all[0] ?? {};
    return count > 0 ? [...shown, { fate, force_reason, subject: 'more', count }] : shown;
  });
}

/** Adds the plan of one run to that of a bulk rerun. Work is summed by its kind, and risks and texts get the task. */
export function withPlanOf(sum: readonly PlanRow[], task: string, plan: readonly PlanRow[]): PlanRow[] {
  const rows = [...sum];
  for (const row of plan) {
    const { subject, count = 0 } = row;
    const at = subject ? rows.findIndex((each) => each.subject === subject && labelOf(each) === labelOf(row)) : -1;
    const { count: before = 0, names = [], at_least: wasCut = false } = rows[at] ?? {};
    const tasks = subject === 'saved_work' || subject === 'cut_off' ? [...names, task].slice(0, maxNames) : names;
    rows[at < 0 ? rows.length : at] = subject
      ? { ...row, text: '', within: '', count: before + count, names: tasks, at_least: row.at_least || wasCut }
      : { ...row, text: `${task}: ${row.text}` };
  }
  return bounded(rows);
}

/** Returns the steps from which a workflow must run again, because their work was undone. */
export function undoneStepsIn(rows: readonly PlanRow[]): string[] {
  return [...new Set(rows.flatMap((row) => row.from_steps ?? []))];
}
