import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { Attempt__Output } from '../../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { traceIdOf, traceOfJob } from '../../../../shared/trace/trace-context.ts';
import { roughDuration } from '../../../../shared/time/duration.ts';
import { type ListedStep, listSteps } from '../../../../shared/workflow/list-steps.ts';
import type { ClientHandler } from '../../command.ts';
import type { runOptions } from '../../options/common-options.ts';
import { describeWork } from '../../output/describe-work.ts';
import {
  decisionText,
  describeWaitingSteps,
  type DurableState,
  readDurableState,
  stateEntries,
  waitEntries,
  waitsOfSteps,
} from './describe-waits.ts';
import { ruleEntries } from './rule-text.ts';
import { firstParts, partCountText } from './first-parts.ts';
import { failureOf, instanceName, periodOf, readAttempts, readInstance, stateOf } from '../../runs/instances.ts';
import { formatRows } from '../../output/columns.ts';
import { formatParams, formatRecord, formatTime, shortName } from '../../output/output.ts';
import { originalTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** lts job get: shows one run with its job and its attempts. */
export const getJob: ClientHandler<ValuesOf<typeof runOptions>> = async ({ args, options, target, output }) => {
  const instance = await readInstance(target, {
    ...instanceName(args[0], options),
    with_parts: true,
    with_links: true,
    follow_submit: true,
  });
  const attempts = await readAttempts(target, instance.instance_id);
  const steps = await listSteps((request) => target.call('AdminService/ListInstances', request), instance);
  const hasParts = steps.length === 0 && !output.isJson;
  const parts = hasParts ? await firstParts(target, instance.instance_id) : undefined;
  const waits = output.isJson ? [] : await describeWaitingSteps(target, instance, steps);
  const durable = await readDurableState(target, instance);
  output.data(
    { instance, attempts, ...(output.isJson && durable), ...(steps.length > 0 && { steps: steps.map(withoutDepth) }) },
    () =>
      [
        describe(instance, durable),
        attempts.length === 0 ? undefined : formatRows(attemptRows(attempts)),
        steps.length === 0 ? parts : formatSteps(steps, instance),
        ...waits,
      ]
        .filter((section) => section !== undefined)
        .join('\n\n'),
  );
  return 'ok';
};

/** Formats the steps as a tree. A step with several predecessors appears under the last of them. */
function formatSteps(steps: readonly ListedStep[], run: Instance__Output): string {
  const waits = waitsOfSteps(run);
  return formatRows({
    head: ['step', 'after', 'state', 'run', 'message'],
    rows: steps.map(({ name, state, instance_id: id, message, after, depth }) => [
      `${'  '.repeat(depth)}${name}`,
      after.join(', '),
      state,
      id,
      (waits.get(name)?.approval ? decisionText(message) : undefined) ?? message,
    ]),
  });
}

function withoutDepth({ depth: _depth, ...step }: ListedStep): Omit<ListedStep, 'depth'> {
  return step;
}

function describe(instance: Instance__Output, durable: DurableState): string {
  const { job } = instance;
  const trace = traceOfJob(job ?? {});
  return formatRecord([
    ['instance id', instance.instance_id],
    ['task id', job?.task_id ?? ''],
    ['original id', originalTaskId(job)],
    ['title', job?.title ?? ''],
    ['description', job?.description.replaceAll(/[\s\p{Cc}]+/gu, ' ') ?? ''],
    ['part of run', instance.parent],
    ['runs again what failed in', job?.repeats ?? ''],
    ['group', job?.node_group ?? ''],
    ['type', job?.type ?? ''],
    ['does', job === null ? '' : describeWork(job)],
    ['state', stateOf(instance)],
    ['kept', job?.known_result === undefined ? '' : 'the result is that of an earlier run; the work did not run again'],
    ['erased', instance.erased ? 'yes' : ''],
    ['repaired', instance.repaired ? 'yes' : ''],
    ['failure', failureOf(instance)],
    ['dismissed', formatTime(instance.dismissal?.at ?? 0)],
    ['dismissed by', instance.dismissal?.by ?? ''],
    ['note', instance.dismissal?.note ?? ''],
    ['message', job?.wait?.approval && decisionText(instance.message) ? '' : instance.message],
    ...waitEntries(instance),
    ...stateEntries(instance, durable),
    ['priority', job?.priority ?? 100],
    ['key', job?.limit_key ?? ''],
    ['start within', job?.start_within ? roughDuration(job.start_within) : ''],
    ['params', formatParams(job?.ext_params)],
    [
      'payload',
      job === null ? '' : `${job.payload.length} bytes${job.content_type === '' ? '' : `, ${job.content_type}`}`,
    ],
    ['created', formatTime(instance.created_at)],
    ['scheduled', formatTime(instance.scheduled_time)],
    ['period', periodOf(instance)],
    ['due', formatTime(instance.due_at)],
    ['ended', formatTime(instance.ended_at)],
    ['attempts', instance.attempt],
    ['retries', `${instance.retry_times} of ${instance.type_rules?.max_retry_times ?? job?.max_retry_times ?? 0}`],
    ...ruleEntries(instance),
    ['lost', instance.lost_times === 0 ? '' : instance.lost_times],
    ['retry of', instance.retry_of ?? ''],
    ['run again as', instance.retried_as],
    ['handled by', instance.handled_by ?? ''],
    ['trace id', trace === undefined ? '' : traceIdOf(trace)],
    ['worker', instance.task_tracker],
    ['parts', job?.workflow ? '' : partCountText(instance.parts)],
    [
      'progress',
      instance.progress === 0 && instance.progress_text === ''
        ? ''
        : `${Math.round(instance.progress * 100)} % ${instance.progress_text}`.trim(),
    ],
  ]);
}

function attemptRows(attempts: Attempt__Output[]): { head: string[]; rows: (string | number)[][] } {
  const hasLate = attempts.some((attempt) => lateResultOf(attempt) !== '');
  return {
    head: ['attempt', 'worker', 'assigned', 'ended', 'outcome', 'message', ...(hasLate ? ['late result'] : [])],
    rows: attempts.map((attempt) => [
      attempt.attempt,
      attempt.task_tracker,
      formatTime(attempt.assigned_at),
      formatTime(attempt.ended_at),
      attempt.ended_at === 0 ? 'running' : shortName(attempt.outcome, 'ATTEMPT_OUTCOME'),
      attempt.message,
      ...(hasLate ? [lateResultOf(attempt)] : []),
    ]),
  };
}

/** Describes the result that came after the tracker had ended the attempt. Empty if there is none. */
function lateResultOf({ late_outcome: outcome, late_message: message }: Attempt__Output): string {
  if (outcome === 'ATTEMPT_OUTCOME_UNSPECIFIED') return '';
  return `${shortName(outcome, 'ATTEMPT_OUTCOME')}${message && ': '}${message}`;
}
