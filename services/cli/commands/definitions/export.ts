import { Document, visit } from 'yaml';
import { GroupSet } from '../../../../shared/access/group-set.js';
import type { ValuesOf } from '../../../../shared/config/settings.js';
import { LtsError } from '../../../../shared/errors/lts-error.js';
import { givenFields } from '../../../../shared/job/given-fields.js';
import type { ClientHandler } from '../../command.js';
import { groupFilter } from '../../options/group-filter.js';
import { reportMissing } from '../../output/report-missing.js';
import { allSchedules } from '../schedule/all-schedules.js';
import type { exportOptions } from './options.js';
import { plainJob } from '../../output/plain-fields.js';

/** lts export: prints schedules and limits in the format of `lts apply`. */
export const exportDefinitions: ClientHandler<ValuesOf<typeof exportOptions>> = async ({ options, target, output }) => {
  const filter = groupFilter(options.group);
  const { queues, missing } = await target.call('AdminService/ListQueues', {});
  const chosen = new GroupSet((options.group?.join(',') ?? '*').split(',').map((each) => each.trim()));
  const groups = queues.flatMap(({ node_group: name, limits }) => {
    if (!chosen.has(name)) return [];
    // A pause is temporary, so it is not exported.
    const { paused: _paused, ...lasting } = givenFields(limits ?? {});
    return Object.keys(lasting).length === 0 ? [] : [{ node_group: name, ...lasting }];
  });
  const jobs: object[] = [];
  for await (const { job, payloads_hidden: isHidden } of allSchedules(target, { ...filter, with_jobs: true })) {
    if (isHidden)
      throw new LtsError(
        'NOT_PERMITTED',
        `schedule ${job?.task_id} of group ${job?.node_group} has a payload, parameters, a script or a query, which need the role inspect; a file without them would delete them when it is applied`,
      );
    jobs.push(plainJob(job ?? {}));
  }
  const definitions = { ...(groups.length > 0 ? { groups } : {}), jobs };
  output.data(definitions, () => yamlOf(definitions));
  reportMissing(missing, output);
  return 'ok';
};

/** Formats definitions as YAML without the final newline, which the output adds. */
function yamlOf(definitions: object): string {
  const document = new Document(definitions);
  // Without quotes, a name << would be read as a merge.
  visit(document, { Scalar: (_key, scalar) => void (scalar.value === '<<' && (scalar.type = 'QUOTE_DOUBLE')) });
  return document.toString({ lineWidth: 0 }).slice(0, -1);
}
