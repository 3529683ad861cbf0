import { mapFields } from '../../../../shared/job/given-fields.ts';
import { type Field, jobTable, leftOut, stepTable } from './field-table.ts';
import { isSame, listAt, valueAt, type Values, withValue } from './values.ts';

/*
 * A draft is the JSON of its job, so what the form does not know stays in it. It also has modes, and each step has a
 * `_key` by which the others refer to it, so that it can be renamed letter by letter.
 */

const builtInKinds = ['script', 'web_call', 'grpc_call', 'workflow', 'wait'];

/** Converts a job to a draft. */
export function draftOf(job: Values): Values {
  const at = (path: string): unknown => valueAt(job, path);
  const kind = builtInKinds.find(at) ?? 'runner';
  const repeat = at('daily_window') ? 'window' : 'every';
  const once = at('trigger_time') ? 'at' : 'now';
  let draft: Values = {
    ...job,
    _kind: kind,
    _when: at('cron_expression') ? 'cron' : at('repeat_interval') ? repeat : once,
    _wait: at('wait.approval') ? 'approval' : at('wait.signal') ? 'signal' : 'pause',
    _shards: at('sharding.broadcast') ? 'broadcast' : at('sharding') ? 'split' : 'none',
    _period: at('data_period.unit') ? 'relative' : at('data_period') ? 'fixed' : 'none',
  };
  if (kind !== 'runner') draft = withValue(draft, 'type', undefined);
  if (at('repeat_count') === -1) draft = withValue(draft, 'repeat_count', undefined);
  if (at('rely_on_prev_cycle') === false) draft = withValue(draft, 'blocking_policy.strategy', concurrent);
  if (kind !== 'workflow') return draft;
  const steps = listAt(job, 'workflow.steps').map((step) => ({
    ...step,
    _key: step['name'],
    job: draftOf((step['job'] as Values | undefined) ?? {}),
  }));
  return withValue(draft, 'workflow.steps', steps);
}

const concurrent = 'BLOCKING_STRATEGY_CONCURRENT';

/** Values with which a mode begins, where the draft has none. */
const modeStarts: Readonly<Record<string, Values>> = {
  cron: { cron_expression: '0 3 * * *' },
  every: { repeat_interval: 600_000 },
  window: { repeat_interval: 600_000, 'daily_window.from': '09:00', 'daily_window.to': '17:00' },
  script: { 'script.program': 'bash' },
  relative: { 'data_period.unit': 'PERIOD_UNIT_DAY' },
};

/** Chooses a mode in the draft of a job. */
export function withMode(draft: Values, path: string, mode: string): Values {
  return Object.entries(modeStarts[mode] ?? {}).reduce<Values>(
    (job, [name, value]) => withValue(job, name, valueAt(job, name) ?? value),
    { ...draft, [path]: mode },
  );
}

/** Returns a value as it is sent: without the empty rows of its input. */
export function sentValue({ input }: Field, value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  if (input === 'pairs') {
    const pairs = filledPairs(value);
    return pairs.length === 0 ? undefined : Object.fromEntries(pairs);
  }
  const entries = input === 'names' ? (value as string[]).map((name) => name.trim()).filter(Boolean) : value;
  return entries.length === 0 ? undefined : entries;
}

/** Returns the rows of a map. A draft has them as a list once they are edited, since names may repeat meanwhile. */
export function pairsOf(value: unknown): (readonly [string, string])[] {
  return Array.isArray(value) ? (value as [string, string][]) : Object.entries(value ?? {});
}

export function filledPairs(value: unknown): (readonly [string, string])[] {
  return pairsOf(value).filter(([name, text]) => name !== '' || text !== '');
}

function sentFields(table: readonly Field[], draft: Values, step?: Values): Values {
  const own = Object.fromEntries(Object.entries(draft).filter(([name]) => !name.startsWith('_')));
  return table.reduce<Values>((values, field) => {
    const isSent = field.applies?.(draft, step) !== false;
    return withValue(values, field.path, isSent ? sentValue(field, valueAt(values, field.path)) : undefined);
  }, own);
}

/** Converts a draft that has no problems to a job. */
export function jobOf(draft: Values, step?: Values): Values {
  let job = sentFields(jobTable, draft, step);
  const set = (path: string, value: unknown): void => void (job = withValue(job, path, value));
  const kind = draft['_kind'] as string;
  const shards = kind === 'workflow' || kind === 'wait' ? 'none' : draft['_shards'];
  for (const name of builtInKinds) set(name, name === kind ? (job[name] ?? {}) : undefined);
  if (kind !== 'runner') set('type', `lts.${kind.replace('_', '-')}`);
  if (kind === 'wait')
    set('wait', { ...(job['wait'] as Values), approval: draft['_wait'] === 'approval' || undefined });
  if (kind === 'workflow') set('workflow.steps', stepsOf(listAt(draft, 'workflow.steps')));
  set('sharding.broadcast', shards === 'broadcast' || undefined);
  set('sharding', shards === 'none' ? undefined : (job['sharding'] ?? {}));
  if (job['repeat_interval']) set('repeat_count', job['repeat_count'] ?? -1);
  const mayOverlap = valueAt(job, 'blocking_policy.strategy') === concurrent;
  set('rely_on_prev_cycle', mayOverlap ? false : job['rely_on_prev_cycle'] || undefined);
  return job;
}

/** Converted steps by their drafts. The form converts its draft at each key, and a workflow may have 1,000 steps. */
const sentSteps = new WeakMap<Values, Values>();

function stepsOf(drafts: readonly Values[]): Values[] {
  const names = new Map(drafts.map((step) => [step['_key'], step['name']]));
  return drafts.map((draft) => {
    const references = ['input', 'for_each.step', ...listAt(draft, 'after').map((_, index) => `after.${index}.step`)];
    const step = sentSteps.get(draft) ?? { ...sentFields(stepTable, draft), job: jobOf(draft['job'] as Values, draft) };
    sentSteps.set(draft, step);
    return references.reduce<Values>((named, path) => withValue(named, path, names.get(valueAt(named, path))), step);
  });
}

/** Returns the paths in which two jobs differ, and a job with the new values. An update leaves all others as they are. */
export function changesOf(old: Values, now: Values): { job: Values; fields: string[] } {
  const names = differing(old, now);
  const fields = names.flatMap((name) => {
    const [from, to] = [old[name], now[name]];
    const isMessage = [from, to].every((value) => value instanceof Object && !Array.isArray(value));
    return isMessage && !mapFields.has(name)
      ? differing(from as Values, to as Values).map((part) => `${name}.${part}`)
      : [name];
  });
  return { job: Object.fromEntries(Object.entries(now).filter(([name]) => names.includes(name))), fields };
}

/** Returns the names of the members in which two messages differ. */
export function differing(a: Values, b: Values): string[] {
  return Object.keys({ ...a, ...b }).filter((name) => !isSame(a[name], b[name]));
}

/** Returns the draft of a new job like this one. It has no name yet, and no start that has passed. */
export function duplicateOf(job: Values, now: number): Values {
  const hasBegun = Number(job['trigger_time']) < now && !job['repeat_interval'];
  const dropped = [...Object.keys(leftOut), 'task_id', ...(hasBegun ? ['trigger_time'] : [])];
  return draftOf(dropped.reduce((copy, name) => withValue(copy, name, undefined), job));
}

/** Returns a job that runs the work of a schedule once, under another name. It starts no followers and sends no result. */
export function trialOf(draft: Values, suffix: string): Values {
  const dropped = [...Object.keys(leftOut), 'followers', 'need_feedback', 'submit_node_group'];
  const task =
    Array.from(draft['task_id'] as string)
      .slice(0, 128 - suffix.length)
      .join('') + suffix;
  const once = { ...draft, _when: 'now', task_id: task };
  return jobOf(dropped.reduce<Values>((copy, name) => withValue(copy, name, undefined), once));
}
