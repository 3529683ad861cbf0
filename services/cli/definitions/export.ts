import { GroupSet } from '../../../shared/access/group-set.js';
import type { ValuesOf } from '../../../shared/config/settings.js';
import type { ListQueuesResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListQueuesResponse.js';
import type { ClientHandler } from '../command.js';
import { groupFilter } from '../group-filter.js';
import { reportMissing } from '../report-missing.js';
import { allSchedules } from './all-schedules.js';
import type { exportOptions } from './definition-commands.js';
import { plainFields, plainJob } from './plain-fields.js';

/** lts export: what `lts apply` reads. */
export const exportDefinitions: ClientHandler<ValuesOf<typeof exportOptions>> = async ({ options, target, output }) => {
  const filter = groupFilter(options.group);
  const { queues, missing } = await target.call<ListQueuesResponse__Output>((clients, call, done) =>
    clients.admin.listQueues({}, call, done),
  );
  const chosen = new GroupSet((options.group?.join(',') ?? '*').split(',').map((each) => each.trim()));
  const groups = queues.flatMap(({ node_group: name, limits }) => {
    if (!chosen.has(name)) return [];
    // A pause is for the moment, not for a file.
    const { paused: _paused, ...lasting } = plainFields(limits ?? {});
    return Object.keys(lasting).length === 0 ? [] : [{ node_group: name, ...lasting }];
  });
  const jobs: object[] = [];
  for await (const { job } of allSchedules(target, { ...filter, with_jobs: true })) jobs.push(plainJob(job ?? {}));
  const definitions = { ...(groups.length > 0 ? { groups } : {}), jobs };
  const { stringify } = await import('yaml');
  output.data(definitions, () => stringify(definitions, { lineWidth: 0 }).trimEnd());
  reportMissing(missing, output);
  return 'ok';
};
