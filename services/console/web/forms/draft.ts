import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.js';
import { parseDuration, formatDuration } from '../../../../shared/time/duration.js';
import { fromBase64, jsonProblem, textOfBytes, toBase64 } from '../payload.js';
import { type Job, num, type Request } from '../state/calls.js';
import { formTexts } from '../texts/form-texts.js';
import { t } from '../texts/texts.js';
import { namedSteps, problemOf, type StepDraft, stepDrafts } from './step-drafts.js';

/** State of the job form, with values as typed. */
export interface Draft {
  task: string;
  group: string;
  title: string;
  description: string;
  kind: 'runner' | 'workflow';
  /** The workflow without its steps. */
  workflow: Omit<Workflow, 'steps'>;
  steps: readonly StepDraft[];
  type: string;
  /** Payload as text. Undefined for a binary payload, which stays unchanged. */
  payload: string | undefined;
  params: string;
  when: 'now' | 'at' | 'cron' | 'every';
  at: string;
  cron: string;
  zone: string;
  /** Stored fields that decide the times too. The form only previews with them. */
  reading?: Pick<Job, 'calendar' | 'cron_dialect' | 'dst_gap' | 'dst_overlap'>;
  /** Whether a stored calendar or data period needs the zone, also with an interval. */
  keepsZone?: boolean;
  every: string;
  isDelay: boolean;
  retries: string;
  retryDelay: string;
  timeout: string;
  priority: string;
  blocking: string;
  misfire: string;
}

type NewJob = NonNullable<Request<'JobService/SubmitJob'>['job']>;

export const emptyDraft: Draft = {
  task: '',
  group: '',
  title: '',
  description: '',
  kind: 'runner',
  workflow: {},
  steps: [],
  type: '',
  payload: '',
  params: '',
  when: 'now',
  at: '',
  cron: '0 3 * * *',
  zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
  every: '10m',
  isDelay: false,
  retries: '0',
  retryDelay: '30s',
  timeout: '',
  priority: '',
  blocking: '',
  misfire: '',
};

/** Converts a job to a draft. */
export function draftOf(job: Job): Draft {
  const { steps = [], ...workflow } = (job.workflow as Workflow | undefined) ?? {};
  const isWorkflow = job.workflow !== undefined;
  return {
    ...emptyDraft,
    task: job.task_id ?? '',
    group: job.node_group ?? '',
    title: job.title ?? '',
    description: job.description ?? '',
    kind: isWorkflow ? 'workflow' : 'runner',
    workflow,
    steps: stepDrafts(steps),
    type: isWorkflow ? '' : (job.type ?? ''),
    payload: textOfBytes(fromBase64(job.payload ?? '')),
    params: Object.entries(job.ext_params ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .join('\n'),
    when: job.cron_expression !== undefined ? 'cron' : job.repeat_interval !== undefined ? 'every' : 'now',
    cron: job.cron_expression ?? emptyDraft.cron,
    zone: job.time_zone ?? 'UTC',
    reading: Object.fromEntries(Object.entries(job).filter(([name]) => /^(calendar|cron_dialect|dst_\w+)$/.test(name))),
    keepsZone: job.calendar !== undefined || job.data_period !== undefined,
    every: formatDuration(num(job.repeat_interval) || 600_000),
    isDelay: job.repeat_mode === 'REPEAT_MODE_FIXED_DELAY',
    retries: String(num(job.max_retry_times)),
    retryDelay: formatDuration(num(job.retry_policy?.delay) || 30_000),
    timeout: num(job.execution_timeout) === 0 ? '' : formatDuration(num(job.execution_timeout)),
    priority: job.priority === undefined ? '' : String(job.priority),
    blocking: (job.blocking_policy?.strategy ?? '').replace('BLOCKING_STRATEGY_', ''),
    misfire: (job.misfire_policy?.action ?? '').replace('MISFIRE_ACTION_', ''),
  };
}

function durationOf(text: string, label: string): number {
  const ms = parseDuration(text);
  if (ms === undefined) throw new Error(t.badDuration(label, text));
  return ms;
}

function paramsOf(text: string): Record<string, string> {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  return Object.fromEntries(
    lines.map((line) => {
      const at = line.indexOf('=');
      if (at < 1) throw new Error(formTexts().badParameter(line));
      return [line.slice(0, at).trim(), line.slice(at + 1)];
    }),
  );
}

function firingOf(draft: Draft): NewJob {
  switch (draft.when) {
    case 'now':
      return {};
    case 'at':
      if (Number.isNaN(Date.parse(draft.at))) throw new Error(formTexts().badTime);
      return { trigger_time: Date.parse(draft.at) };
    case 'cron':
      return { cron_expression: draft.cron.trim(), time_zone: draft.zone.trim(), ...policiesOf(draft) };
    case 'every':
      return {
        repeat_interval: durationOf(draft.every, formTexts().every),
        repeat_count: -1,
        ...(draft.keepsZone ? { time_zone: draft.zone.trim() } : {}),
        ...(draft.isDelay ? { repeat_mode: 'REPEAT_MODE_FIXED_DELAY' } : {}),
        ...policiesOf(draft),
      };
  }
}

function policiesOf({ blocking, misfire }: Draft): NewJob {
  return {
    ...(blocking === ''
      ? {}
      : { blocking_policy: { strategy: `BLOCKING_STRATEGY_${blocking}` as 'BLOCKING_STRATEGY_SERIAL' } }),
    ...(blocking === 'CONCURRENT' ? { rely_on_prev_cycle: false } : {}),
    ...(misfire === '' ? {} : { misfire_policy: { action: `MISFIRE_ACTION_${misfire}` as 'MISFIRE_ACTION_SKIP' } }),
  };
}

/** Returns the type or workflow fields of the job. */
function workOf({ kind, type, workflow, steps }: Draft): NewJob {
  if (kind === 'runner') return type.trim() === '' ? {} : { type: type.trim() };
  const problem = problemOf(steps);
  if (problem !== undefined) throw new Error(problem);
  return { type: 'lts.workflow', workflow: { ...workflow, steps: namedSteps(steps) } };
}

/** Returns the retry fields of a runner job. Workflow steps have retries of their own. */
function retriesOf(draft: Draft): NewJob {
  const retries = Number(draft.retries || 0);
  if (!Number.isInteger(retries) || retries < 0) throw new Error(t.badNumber(formTexts().retries, draft.retries));
  if (retries === 0 || draft.kind === 'workflow') return {};
  return { max_retry_times: retries, retry_policy: { delay: durationOf(draft.retryDelay, formTexts().retryDelay) } };
}

/** Converts a draft to a job. Throws an Error with a message for the user. */
export function jobOf(draft: Draft): NewJob {
  const priority = draft.priority.trim() === '' ? undefined : Number(draft.priority);
  if (priority !== undefined && !Number.isInteger(priority))
    throw new Error(t.badNumber(formTexts().priority, draft.priority));
  return {
    task_id: draft.task.trim(),
    node_group: draft.group.trim(),
    ...(draft.title.trim() === '' ? {} : { title: draft.title.trim() }),
    ...(draft.description.trim() === '' ? {} : { description: draft.description }),
    ...workOf(draft),
    ...(draft.payload === undefined || draft.payload === '' ? {} : { payload: toBase64(draft.payload) }),
    ...(draft.params.trim() === '' ? {} : { ext_params: paramsOf(draft.params) }),
    ...firingOf(draft),
    ...retriesOf(draft),
    ...(draft.timeout.trim() === '' ? {} : { execution_timeout: durationOf(draft.timeout, formTexts().timeout) }),
    ...(priority === undefined ? {} : { priority }),
  };
}

/** Returns warnings for values that are valid but probably mistakes. */
export function warningsFor(draft: Draft, before: Draft, now: number): string[] {
  const problem = draft.payload === before.payload ? undefined : jsonProblem(draft.payload ?? '');
  return [
    ...(problem === undefined ? [] : [t.invalidJson(problem)]),
    ...(draft.when === 'at' && Date.parse(draft.at) < now ? [formTexts().timeHasPassed] : []),
  ];
}

/** Flattens a job to field names and values. Policy fields count one by one, since the form shows only some of them. */
function fieldsOf(job: NewJob): Map<string, unknown> {
  const fields = Object.entries(job).flatMap(([name, value]): [string, unknown][] =>
    name.endsWith('_policy')
      ? Object.entries(value as object).map(([inner, each]): [string, unknown] => [`${name}.${inner}`, each])
      : [[name, value]],
  );
  return new Map(fields);
}

/** Returns the names of the edited fields, and a job with their new values. All other fields stay unchanged. */
export function changesOf(before: Draft, after: Draft): { job: NewJob; fields: string[] } {
  const next = jobOf(after);
  const [old, now] = [fieldsOf(jobOf(before)), fieldsOf(next)];
  const fields = [...new Set([...old.keys(), ...now.keys()])].filter(
    (name) => JSON.stringify(old.get(name)) !== JSON.stringify(now.get(name)),
  );
  const changed = new Set(fields.map((name) => name.split('.')[0]));
  return { job: Object.fromEntries(Object.entries(next).filter(([name]) => changed.has(name))), fields };
}
