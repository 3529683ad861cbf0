import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { groupFilter } from '../../options/group-filter.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import type { listTypesOptions } from './options.ts';

/** lts type list: prints statistics for each job type. */
export const listTypes: ClientHandler<ValuesOf<typeof listTypesOptions>> = async ({
  options: { group, from, before, limit },
  target,
  output,
}) => {
  const now = systemClock.now();
  const request = {
    ...groupFilter(group),
    ...parsePeriod(from, before, now),
    page_size: limit,
  };
  const { types, more } = await target.call('StatisticsService/ListTypes', request);
  output.data(types, () => ({
    head: ['type', 'group', 'submitted', 'succeeded', 'failed', 'lost', 'retried', 'waited', 'ran', 'ran 99 %'],
    rows: types.map(({ type, node_group: nodeGroup, numbers }) => [
      type,
      nodeGroup,
      numbers?.submitted ?? 0,
      numbers?.succeeded ?? 0,
      numbers?.failed ?? 0,
      numbers?.lost ?? 0,
      numbers?.retried ?? 0,
      `${numbers?.waited_median ?? 0} ms`,
      `${numbers?.ran_median ?? 0} ms`,
      `${numbers?.ran_p99 ?? 0} ms`,
    ]),
  }));
  if (more > 0) output.message(`${more} more types; raise --limit`);
  return 'ok';
};
