import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { withPartError } from '../../../../shared/problems/common-text.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { InstanceState } from '../../../../shared/grpc/generated/lts/v1/InstanceState.ts';
import type { ListInstancesRequest } from '../../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { Column } from '../../output/columns.ts';
import type { ClientHandler } from '../../command.ts';
import type { listJobsOptions } from './options.ts';
import { durationOf, failureOf, periodOf, stateOf } from '../../runs/instances.ts';
import { groupFilter } from '../../options/group-filter.ts';
import { formatTime } from '../../output/output.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import { printPages } from '../../output/print-pages.ts';
import { sharedFilter } from './job-filter.ts';
import { originalTaskId } from '../../../../shared/job/names/shown-task-id.ts';

const maxMessageLength = 60;

const columnsFor = (isCsv: boolean): readonly Column<Instance__Output>[] => [
  ['instance id', ({ instance_id: id }) => id],
  ['task id', ({ job }) => job?.task_id ?? ''],
  ['original id', ({ job }) => originalTaskId(job), 'rareText'],
  ['group', ({ job }) => job?.node_group ?? ''],
  ['type', ({ job }) => job?.type ?? ''],
  ['state', stateOf],
  ['repaired', ({ repaired }) => (repaired ? 'yes' : ''), 'rareText'],
  ['failure', failureOf, 'rareText'],
  ['attempts', ({ attempt }) => attempt],
  ['scheduled', ({ scheduled_time: at }) => formatTime(at), 'rare'],
  ['period', periodOf, 'rareText'],
  ['created', ({ created_at: at }) => formatTime(at)],
  ['duration', (run) => durationOf(run, systemClock.now()), 'rareText'],
  ['message', ({ message }) => shortened(isCsv ? message : withPartError(message))],
  ['title', ({ job }) => job?.title ?? '', 'rareText'],
];

/** lts job list: lists runs, newest first. */
export const listJobs: ClientHandler<ValuesOf<typeof listJobsOptions>> = async ({ options, target, output }) => {
  const now = systemClock.now();
  const { from, before } = options;
  const filter: ListInstancesRequest = {
    ...groupFilter(options.group),
    ...sharedFilter(options),
    states: (options.state ?? []).map((state): InstanceState => `INSTANCE_STATE_${state}`),
    parent: options.parent ?? '',
    cause: options.cause ?? '',
    ...(options.failure && { failure_state: `FAILURE_STATE_${options.failure}` }),
    in_backoff: options.inBackoff,
    with_parts: options.parts,
    ...parsePeriod(from, before, now),
    with_jobs: output.isJson,
  };
  let searchedAfter = 0;
  try {
    const count = await printPages(
      output,
      { columns: columnsFor(output.isCsv), limit: options.limit },
      async (place) => {
        const page = await target.call('AdminService/ListInstances', { ...filter, ...place });
        searchedAfter = page.searched_after;
        return { items: page.instances, next_page_token: page.next_page_token };
      },
    );
    if (count === 0 && options.text !== undefined)
      output.message(
        `no job has this text in its task id, title, description, type or message${options.payloads ? ', payload or parameters' : '; --payloads looks further'}. Quotes and * are searched for as they are`,
      );
  } catch (error) {
    if (searchedAfter > 0)
      output.message(`only jobs that were accepted after ${formatTime(searchedAfter)} were searched`);
    throw error;
  }
  return 'ok';
};

function shortened(message: string): string {
  // Piped output keeps the whole message.
  return process.stdout.isTTY && message.length > maxMessageLength ? `${message.slice(0, maxMessageLength)}…` : message;
}
