import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { liveStates } from '../../../../shared/job/run-states.ts';
import type { ErasedJob__Output } from '../../../../shared/grpc/generated/lts/v1/ErasedJob.ts';
import type { EraseJobsRequest } from '../../../../shared/grpc/generated/lts/v1/EraseJobsRequest.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientCall, ClientHandler } from '../../command.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import { refuseRepeats } from '../../options/repeated-flags.ts';
import type { Column } from '../../output/columns.ts';
import { printPages } from '../../output/print-pages.ts';
import { readInstance, stateOf, withJobIdentityOnly } from '../../runs/instances.ts';
import { UsageError } from '../../usage-error.ts';
import type { eraseOptions } from './options.ts';

type EraseOptions = ValuesOf<typeof eraseOptions>;

const columns: readonly Column<ErasedJob__Output>[] = [
  ['task id', ({ instance }) => instance?.job?.task_id ?? ''],
  ['run', ({ instance }) => instance?.instance_id ?? ''],
  ['state', ({ instance }) => (instance === null ? '' : stateOf(instance))],
  ['spared', ({ spared }) => spared, 'rare'],
];

const toData = (job: ErasedJob__Output): object => ({
  ...job,
  instance: job.instance && withJobIdentityOnly(job.instance),
});

/** lts job erase: erases the content of one ended run, or of all that match the filters. */
export const eraseJobs: ClientHandler<EraseOptions> = async (call) => {
  const { options, target, output } = call;
  const request = await requestOf(call);
  let spared = 0;
  if (!options.dryRun) output.surviveClosedOutput();
  const count = await printPages(output, { columns, limit: Infinity, toData }, async ({ page_token }) => {
    const page = await target.call('JobService/EraseJobs', { ...request, page_token, dry_run: options.dryRun });
    spared += page.jobs.filter((job) => job.spared !== '').length;
    return { items: page.jobs, next_page_token: page.next_page_token };
  });
  output.message(
    `${counted(count - spared, 'run')} ${options.dryRun ? 'would be erased, none was changed' : 'erased'}`,
  );
  if (spared > 0) output.message(`${spared} spared for work that has not ended; repeat the command later`);
  if (options.taskId !== undefined) await warnOfLiveRun(call, options.taskId);
  return spared > 0 && !options.dryRun ? 'refused' : 'ok';
};

/** Filters select only ended runs. The erasure is done, so a failed look must not fail the command. */
async function warnOfLiveRun({ options, target, output }: ClientCall<EraseOptions>, taskId: string): Promise<void> {
  const states = liveStates.map((state) => `INSTANCE_STATE_${state}` as const);
  const filter = { node_group: options.group ?? '', task_id: taskId, states, page_size: 1 };
  const live = (await target.call('AdminService/ListInstances', filter).catch(() => undefined))?.instances[0];
  if (live)
    output.message(
      `warning: run ${live.instance_id} of this task has not ended, and keeps its content; cancel it or let it end, then erase again`,
    );
}

async function requestOf({
  args: [id],
  options,
  repeated,
  target,
}: ClientCall<EraseOptions>): Promise<EraseJobsRequest> {
  const { group, taskId, type, state, endedFrom, endedBefore } = options;
  const hasFilter = [taskId, type, state, endedFrom, endedBefore].some((value) => value !== undefined);
  if (id && !hasFilter) {
    const { job } = await readInstance(target, { instance_id: id, task_id: '', node_group: group ?? '' });
    return { instance_id: id, node_group: group ?? job?.node_group ?? '' };
  }
  if (id !== undefined || !hasFilter || group === undefined)
    throw new UsageError(
      'give an instance id, or --group with --task-id, --type, --state, --ended-from or --ended-before',
    );
  if (state?.length === 0) throw new UsageError('--state is empty; is a shell variable unset?');
  refuseRepeats(repeated);
  const period = parsePeriod(endedFrom, endedBefore, systemClock.now(), '--ended-');
  return {
    node_group: group,
    task_id: taskId ?? '',
    type: type ?? '',
    states: (state ?? []).map((name) => `INSTANCE_STATE_${name}` as const),
    ended_from: period.time_from,
    ended_before: period.time_before,
  };
}
