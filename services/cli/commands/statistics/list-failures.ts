import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { withPartError } from '../../../../shared/problems/common-text.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { groupFilter } from '../../options/group-filter.ts';
import { formatTime } from '../../output/output.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import type { listFailuresOptions } from './options.ts';

/** lts failure list: lists the causes of failures. */
export const listFailures: ClientHandler<ValuesOf<typeof listFailuresOptions>> = async ({
  options: { group, type, worker, from, before, limit },
  target,
  output,
}) => {
  const now = systemClock.now();
  // Programs rely on the columns and the order of the other formats.
  const isTable = !output.isJson && !output.isCsv;
  const request = {
    ...groupFilter(group),
    type: type ?? '',
    task_tracker: worker ?? '',
    ...parsePeriod(from, before, now),
    page_size: limit,
    open_first: isTable,
  };
  const found = await target.call('StatisticsService/ListFailures', request);
  output.data(found.causes, () => ({
    head: ['cause', 'jobs', ...(isTable ? ['open'] : []), 'first', 'last', 'group', 'type', 'release', 'message'],
    rows: found.causes.map(
      ({ cause, count, repaired, open, first_at: first, last_at: last, types, release, message }) => [
        cause,
        count,
        ...(isTable ? [open ?? count - repaired] : []),
        formatTime(first),
        formatTime(last),
        firstAndCount([...new Set(types.map(({ node_group: nodeGroup }) => nodeGroup))]),
        firstAndCount([...new Set(types.map((each) => each.type))]),
        release?.name ?? '',
        isTable ? withPartError(message) : message,
      ],
    ),
  }));
  if (found.more > 0) output.message(`${found.more} more causes; raise --limit, or choose a shorter time`);
  if (found.searched_after > 0)
    output.message(
      `only jobs that were accepted after ${formatTime(found.searched_after)} were read${found.more_open ? '' : ', and all open failures'}; choose less`,
    );
  return 'ok';
};

/** Formats the first name and the number of further ones. */
function firstAndCount([first = '', ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first} +${others.length}`;
}
