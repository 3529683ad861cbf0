import { type AuditEntry, num } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { kindOf, parseValue } from './changed-fields.ts';

type Variant = keyof typeof t.changeVariants;

interface Limits {
  paused?: boolean;
  types?: Record<string, Limits>;
}

/** Returns what a call has done, if it can do several things. Its target is a type for the pause of one. */
function variantOf({ method = '', new_value: value }: AuditEntry): { variant: Variant; target?: string } | undefined {
  const { undo, change, limits = {}, pause_for: length } = parseValue(value);
  if (method === 'DismissFailures' && undo) return { variant: 'UndoDismissal' };
  if (method === 'SkipNextTime' && undo) return { variant: 'UndoSkip' };
  if (change === 'WORKFLOW_CHANGE_APPROVE') return { variant: 'Approve' };
  if (change === 'WORKFLOW_CHANGE_REJECT') return { variant: 'Reject' };
  const of = method === 'SetKeyLimits' ? 'Key' : method === 'SetGroupLimits' ? 'Group' : undefined;
  if (of === undefined) return undefined;
  const { paused = length === undefined ? undefined : true, types = {} } = limits as Limits;
  if (paused !== undefined) return { variant: `${paused ? 'Pause' : 'Resume'}${of}` };
  const [[target, ofType] = [], ...others] = Object.entries(types);
  if (target === undefined || others.length > 0) return undefined;
  return { variant: ofType?.paused === undefined ? 'LimitType' : ofType.paused ? 'PauseType' : 'ResumeType', target };
}

/** Describes an entry as a sentence that follows the caller's name. */
export function sentenceOf(entry: AuditEntry): string {
  const { method = '', target = '', node_group: group = '', task_ids: tasks = [], jobs, reason } = entry;
  const name = method === 'SubmitJobs' ? t.submitted : (t.changes[method]?.name ?? method);
  if (num(jobs) > 0 && reason !== undefined) return t.wasRefused(num(jobs), name);
  if (num(jobs) > 0) return method === 'SubmitJobs' ? t.didSubmit(num(jobs), group) : t.didCall(num(jobs), name);
  const found = variantOf(entry);
  const words = found ? t.changeVariants[found.variant] : t.changes[method];
  if (words === undefined) return [method, target, group].filter(Boolean).join(' ');
  const what = { target: found?.target ?? target, group, tasks, count: num(entry.run_count), kind: kindOf(entry) };
  return (reason === undefined ? words.done(what) : words.failed(what)).trim();
}
