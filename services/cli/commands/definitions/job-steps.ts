import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { requireAccepted } from '../../../../shared/grpc/submit-refusal.ts';
import { newId } from '../../../../shared/ids.ts';
import { secretsOf, withoutSecrets } from '../../../../shared/job/built-in-jobs.ts';
import { changeableFields } from '../../../../shared/job/job-fields.ts';
import { givenFields } from '../../../../shared/job/given-fields.ts';
import { hiddenValue } from '../../../../shared/job/hidden-value.ts';
import { refuseMistakes } from '../../../../shared/job/new-input/mistakes.ts';
import { liveSchedule, scheduleChanges } from '../schedule/schedule-changes.ts';
import type { Target } from '../../target.ts';
import { allSchedules } from '../schedule/all-schedules.ts';
import { type Definitions, groupsIn } from './read-definitions.ts';
import type { Step } from './step.ts';
import { hasTimeLeft } from '../../../../shared/schedule/schedule-plan.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { withoutIntervalStart } from './interval-start.ts';
import { callUnowned } from './unowned-calls.ts';

const noTimeLeft = 'its definition has no time left';

/** Compares a schedule with its definition in a file. `force` creates one again that has had all its runs. */
export async function jobStep(given: Job, target: Target, force: boolean): Promise<Step> {
  const name = { node_group: given.node_group ?? '', task_id: given.task_id ?? '' };
  const step = { what: 'schedule', node_group: name.node_group, name: name.task_id } as const;
  const known = await liveSchedule(name, target);
  const ended = known === undefined && (await whyEnded(given, target, force));
  if (ended) return { ...step, outcome: 'ENDED', changes: ended };
  const job = known ? withoutIntervalStart(given, known) : given;
  const stored = secretsOf(known?.job ?? {});
  const [lacking] = [...secretsOf(job)].find(([path, value]) => value === hiddenValue && !stored.has(path)) ?? [];
  if (lacking !== undefined) {
    const changes = `INVALID_ARGUMENT: ${lacking} is ${hiddenValue}, and there is no stored value to keep; give the real one`;
    return { ...step, outcome: 'FAILED', changes };
  }
  const mistakes = known?.payloads_hidden ? undefined : refusalOf(job, known?.job ?? undefined);
  if (mistakes !== undefined) return { ...step, outcome: 'FAILED', changes: mistakes };
  if (known === undefined)
    return { ...step, outcome: 'CREATED', changes: '', run: (warn) => create(job, target, warn) };
  const changes = await scheduleChanges(known, job, target);
  const warning = `${name.node_group}/${name.task_id} is suspended in the file, but stays active; see lts schedule suspend`;
  const warned = job.suspended === true && known.state === 'SCHEDULE_STATE_ACTIVE' && { warnings: [warning] };
  if (changes === '') return { ...step, ...warned, outcome: 'UNCHANGED', changes };
  // Fields that the file omits are reset, but the schedule keeps its count and its suspension.
  const { suspended: _suspended, ...definition } = job;
  const set = givenFields(known.job ?? {});
  const fields = changeableFields.filter((field) => field in job || field in set);
  const request = { ...name, instance_id: newId(), job: definition, fields, version: known.version };
  return {
    ...step,
    ...warned,
    outcome: 'CHANGED',
    changes,
    run: async (warn) => {
      const { warnings } = await target.call('ScheduleService/UpdateSchedule', request);
      for (const each of warnings) warn(`schedule ${job.task_id} of group ${job.node_group}: ${each}`);
    },
  };
}

/** Returns what the tracker would answer to the mistakes of a job, so that a dry run shows them too. */
function refusalOf(job: Job, stored: Job | undefined): string | undefined {
  try {
    refuseMistakes(job, stored);
    return undefined;
  } catch (error) {
    return `INVALID_ARGUMENT: ${toLtsError(error).message}`;
  }
}

/** Returns why a job without a live schedule is not created, or undefined if it is. */
async function whyEnded(job: Job, target: Target, force: boolean): Promise<string | undefined> {
  if (!hasTimeLeft(job, systemClock.now())) return noTimeLeft;
  if (force || !isCounted(job)) return undefined;
  const name = { node_group: job.node_group ?? '', task_id: job.task_id ?? '' };
  const { schedule: past } = await target.call('ScheduleService/GetSchedule', name).catch((error: unknown) => {
    if (error instanceof LtsError && error.reason === 'NOT_FOUND') return { schedule: null };
    throw error;
  });
  if (past?.state === 'SCHEDULE_STATE_DELETED') return undefined;
  const ended = 'it has ended; --force or a new definition creates it again';
  if (past && (await scheduleChanges(past, withoutSecrets(withoutIntervalStart(job, past)), target)) === '')
    return ended;
  const { outcome, refusal } = (await callUnowned([job], true, target)).get(job) ?? {};
  if (outcome === undefined && refusal !== undefined)
    throw new LtsError('STORE_FAILED', `it is not known whether schedule ${name.task_id} has ended: ${refusal}`);
  return outcome === 'DEFINITION_OUTCOME_ENDED' ? ended : undefined;
}

/** Fails a schedule without a time left if another of its group would be pruned, because it may be a mistyped successor. */
export function beforePruning(step: Step, unwanted: readonly Step[]): Step {
  if (step.changes !== noTimeLeft || !unwanted.some(({ node_group: group }) => group === step.node_group)) return step;
  return {
    ...step,
    outcome: 'FAILED',
    changes: 'INVALID_ARGUMENT: it would never fire; correct or remove it before others are pruned',
  };
}

/** Whether a schedule ends after a number of runs. */
export function isCounted({ repeat_count: count = 0 }: Job): boolean {
  return count > 0;
}

/** Returns steps that delete the schedules without an owner which the files lack, in the groups that the files name. */
export async function pruneSteps(definitions: Definitions, target: Target): Promise<Step[]> {
  const wanted = new Set(definitions.jobs.map(({ node_group: group, task_id: task }) => `${group}\n${task}`));
  const steps: Step[] = [];
  for (const group of groupsIn(definitions))
    for await (const { job, owner } of allSchedules(target, { node_group: group })) {
      const task = job?.task_id ?? '';
      if (owner !== '' || wanted.has(`${group}\n${task}`)) continue;
      steps.push({
        outcome: 'DELETED',
        what: 'schedule',
        node_group: group,
        name: task,
        changes: '',
        run: () => target.call('ScheduleService/DeleteSchedule', { node_group: group, task_id: task }),
      });
    }
  return steps;
}

async function create(job: Job, target: Target, warn: (text: string) => void): Promise<void> {
  const [result] = (await target.submit([job])) as [SubmitResult];
  const { outcome, existing_instance_id: existing, message } = requireAccepted(result);
  if (outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
    throw new LtsError('INVALID_ARGUMENT', `a single job of this task waits or runs (${existing}); cancel it first`);
  if (message) warn(`schedule ${job.task_id} of group ${job.node_group}: ${message}`);
}
