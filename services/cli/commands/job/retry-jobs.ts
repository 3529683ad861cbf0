import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { InstanceState } from '../../../../shared/grpc/generated/lts/v1/InstanceState.ts';
import type { RetriedJob__Output } from '../../../../shared/grpc/generated/lts/v1/RetriedJob.ts';
import type { RetryJobsRequest } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import type { RetryJobsResponse__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsResponse.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Column } from '../../output/columns.ts';
import type { ClientCall, ClientHandler } from '../../command.ts';
import type { retryOptions } from './options.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { forceReasonsOf, obstacle, type PlanRow, withPlanOf } from '../../../../shared/rerun/plan.ts';
import type { ExitName } from '../../exit-codes.ts';
import { readInstance, refuseEmptyState, stateOf, withJobIdentityOnly } from '../../runs/instances.ts';
import { readPayload } from '../../options/read-input.ts';
import { type Output, shortName } from '../../output/output.ts';
import { filterOfChange, hasSharedFilter, periodOfChange } from './job-filter.ts';
import { printPages } from '../../output/print-pages.ts';
import { refuseRepeats } from '../../options/repeated-flags.ts';
import type { Target } from '../../target.ts';
import { UsageError } from '../../usage-error.ts';
import { waitForRuns } from '../../runs/wait-for-results.ts';
import { printPlan, throwWithPlan } from '../../output/print-plan.ts';

type RetryOptions = ValuesOf<typeof retryOptions>;

const columns: readonly Column<RetriedJob__Output>[] = [
  ['task id', ({ instance }) => instance?.job?.task_id ?? ''],
  ['ended run', ({ instance }) => instance?.instance_id ?? ''],
  ['state', ({ instance }) => (instance === null ? '' : stateOf(instance))],
  ['outcome', (job) => (job.outcome === 'RETRY_OUTCOME_UNSPECIFIED' ? '' : outcomeOf(job)), 'rare'],
  ['new run', ({ new_instance_id: id }) => id, 'rare'],
  ['message', messageOf],
];
const periodColumn: Column<RetriedJob__Output> = ['period', ({ instance }) => instance?.period ?? '', 'rareText'];

function toData(job: RetriedJob__Output): object {
  return { ...job, instance: job.instance && withJobIdentityOnly(job.instance) };
}

/** lts job retry: runs one ended job again, or all that match the filters. */
export const retryJobs: ClientHandler<RetryOptions> = async (call) => {
  const [id] = call.args;
  if (id === undefined) return retryMatching(call);
  // Without an id the server would repeat every failed job of the group.
  if (id === '') throw new UsageError('the instance id is empty; is a shell variable unset?');
  if (hasFilter(call.options)) throw new UsageError('the instance id already selects the job; leave out the filters');
  return retryOne(id, call);
};

async function retryOne(id: string, { options, target, output }: ClientCall<RetryOptions>): Promise<ExitName> {
  // Requests are routed by group.
  const group =
    options.group ??
    (await readInstance(target, { instance_id: id, task_id: '', node_group: '' })).job?.node_group ??
    '';
  const request: RetryJobsRequest = {
    node_group: group,
    instance_id: id,
    dry_run: options.dryRun,
    ...choicesOf(options),
    from_steps: options.fromStep ?? [],
    succeeded_steps: options.succeededStep ?? [],
    skipped_steps: options.skipStep ?? [],
    ...payloadOf(options),
  };
  const readPlan = async (): Promise<PlanRow[]> =>
    (await callRetryJobs(target, { ...request, dry_run: true, force: true })).jobs[0]?.plan ?? [];
  const { jobs } = await callRetryJobs(target, request).catch((error: unknown) =>
    throwWithPlan(output, error, readPlan),
  );
  const [retried] = jobs;
  if (retried === undefined) throw new LtsError('INTERNAL', 'the answer holds no job');
  const isDuplicate = retried.outcome === 'RETRY_OUTCOME_DUPLICATE_IGNORED';
  const waits = options.wait && !options.dryRun && !isDuplicate;
  if (waits)
    printPlan(output, { plan: output.isJson ? [] : retried.plan, warnings: [retried.message].filter(Boolean) });
  else printRetried(output, retried);
  if (options.dryRun) output.message('nothing was changed');
  const next = `lts job retry ${retried.new_instance_id}${options.fromStart ? ' --from-start' : ''}`;
  if (retried.outcome === 'RETRY_OUTCOME_ALREADY_RETRIED')
    output.message(`nothing was started, because it was already run again; to run it once more: ${next}`);
  if (waits) return waitForRuns([retried.new_instance_id], options.waitTimeout, target, output);
  return isDuplicate ? 'refused' : 'ok';
}

/** Prints each text once: in the plan on a terminal, and in the table for a script that reads it. */
function printRetried(output: Output, retried: RetriedJob__Output): void {
  const message = process.stdout.isTTY && !output.isCsv && retried.plan.length > 0 ? '' : retried.message;
  output.data(toData(retried), () => ({
    head: columns.map(([heading]) => heading),
    rows: [columns.map(([, cell]) => cell({ ...retried, message }))],
  }));
  const reasons = forceReasonsOf(retried.plan).flatMap((reason) => obstacle(reason, 'see the message'));
  const plan = message
    ? [...retried.plan.filter(({ text, subject }) => !text && subject !== 'more'), ...reasons]
    : retried.plan;
  if (!output.isJson) printPlan(output, { plan });
}

function hasFilter(options: RetryOptions): boolean {
  const { taskId, state, cause, failure, endedFrom, endedBefore, limit, all } = options;
  const own = [taskId, state, cause, failure, endedFrom, endedBefore, limit];
  return all || hasSharedFilter(options) || own.some((value) => value !== undefined);
}

function filterRequest({ options, repeated }: ClientCall<RetryOptions>): RetryJobsRequest {
  const { group, state, endedFrom, endedBefore, dryRun, wait } = options;
  if (group === undefined) throw new UsageError('name the job by its instance id, or the group of the jobs: --group');
  if (wait) throw new UsageError('--wait needs an instance id');
  if (options.fromStep ?? options.succeededStep ?? options.skipStep)
    throw new UsageError('--from-step, --succeeded-step and --skip-step need an instance id');
  if (!hasFilter({ ...options, limit: undefined }))
    throw new UsageError('say which jobs: a filter of lts job list, such as --type, --state or --limit-key, or --all');
  refuseEmptyState(options);
  refuseRepeats(repeated);
  const period = periodOfChange(options, '--ended-', [endedFrom, endedBefore]);
  return {
    node_group: group,
    ...filterOfChange(options),
    states: (state ?? (['FAILED', 'LOST'] as const)).map((name): InstanceState => `INSTANCE_STATE_${name}`),
    cause: options.cause ?? '',
    ...(options.failure && { failure_state: `FAILURE_STATE_${options.failure}` }),
    ended_from: period.time_from,
    ended_before: period.time_before,
    dry_run: dryRun,
    with_repaired: !options.skipRepaired,
    ...choicesOf(options),
    ...payloadOf(options),
  };
}

async function retryMatching(call: ClientCall<RetryOptions>): Promise<ExitName> {
  const { options, target, output } = call;
  const { group, taskId, state, limit = Infinity, dryRun } = options;
  const request = filterRequest(call);
  let [skipped, accepted, rejected, undecided] = [0, 0, 0, 0];
  const warnings: string[] = [];
  let sum: PlanRow[] = [];
  if (!dryRun) output.surviveClosedOutput();
  const count = await printPages(
    output,
    { columns: columns.toSpliced(-1, 0, periodColumn), limit, toData },
    async (place) => {
      const page = await callRetryJobs(target, { ...request, ...place });
      skipped += page.skipped;
      warnings.push(...page.warnings);
      accepted += page.jobs.filter(({ outcome }) => outcome === 'RETRY_OUTCOME_ACCEPTED').length;
      const refused = page.jobs.filter(({ outcome }) => outcome === 'RETRY_OUTCOME_REJECTED');
      for (const { instance, plan, outcome } of page.jobs) {
        // The table has the texts.
        const work = plan.filter(({ subject }) => subject && subject !== 'more');
        if (outcome !== 'RETRY_OUTCOME_REJECTED') sum = withPlanOf(sum, instance?.job?.task_id ?? '', work);
      }
      rejected += refused.length;
      undecided += refused.filter(({ reason }) => reason === 'NOT_CHANGEABLE').length;
      // Stop paging: further jobs would be refused as well.
      const isFull = refused.some(({ reason }) => ['BACKLOG_FULL', 'DISK_LOW', 'TOO_MANY_CALLS'].includes(reason));
      return { items: page.jobs, next_page_token: isFull ? '' : page.next_page_token };
    },
  );
  if (!output.isJson) printPlan(output, { plan: sum });
  printPlan(output, { warnings });
  output.message(
    dryRun
      ? `${counted(count - rejected, 'job')} would run again, none was changed`
      : `${counted(accepted, 'job runs', 'jobs run')} again`,
  );
  if (dryRun && rejected > 0) output.message(`${rejected} would be refused; see their messages`);
  if (skipped > 0) output.message(`${counted(skipped, 'was skipped: its', 'were skipped: their')} work has run since`);
  if (!dryRun && count > accepted) {
    const advice = undecided > 0 ? 'see their messages' : 'repeat the command later: it runs no job twice';
    output.message(`${count - accepted} could not be run again; ${advice}`);
    return 'refused';
  }
  if (count + skipped + warnings.length > 0) return 'ok';
  output.message(
    `group ${group} has no matching job that ended as ${(state ?? ['FAILED', 'LOST']).join(' or ')}; check the group, and see: lts job list --group ${group}`,
  );
  return taskId === undefined ? 'ok' : 'notFound';
}

function callRetryJobs(target: Target, request: RetryJobsRequest): Promise<RetryJobsResponse__Output> {
  return target.call('JobService/RetryJobs', request);
}

function choicesOf(options: RetryOptions): RetryJobsRequest {
  return {
    only_failed: options.onlyFailed,
    from_start: options.fromStart,
    force: options.force,
    nothing_undone: options.nothingUndone,
    sample: options.sample,
    whole_period: options.wholePeriod,
  };
}

function payloadOf({ payload, payloadFile }: RetryOptions): Pick<RetryJobsRequest, 'payload'> {
  if (payload !== undefined && payloadFile !== undefined)
    throw new UsageError('give only one of --payload, --payload-file');
  if (payload !== undefined) return { payload: Buffer.from(payload) };
  return payloadFile === undefined ? {} : { payload: readPayload(payloadFile) };
}

function outcomeOf({ outcome }: RetriedJob__Output): string {
  return shortName(outcome, 'RETRY_OUTCOME');
}

function messageOf({ reason, message, existing_instance_id: existing }: RetriedJob__Output): string {
  if (reason !== '') return `${reason}: ${message}`;
  return existing === '' ? message : `in place: ${existing}`;
}
