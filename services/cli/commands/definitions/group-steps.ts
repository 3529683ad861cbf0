import type { Target } from '../../target.js';
import { type Definitions, limitNames } from './read-definitions.js';
import type { Step } from './step.js';

/** Value that removes a limit. */
const noLimit = -1;

/** Compares the limits of groups with those of the files. A limit that an entry does not name is removed; a pause stays. */
export async function groupSteps({ groups }: Definitions, target: Target): Promise<Step[]> {
  if (groups.length === 0) return [];
  const { queues } = await target.call('AdminService/ListQueues', {});
  return groups.map(({ name, limits }): Step => {
    const known = queues.find(({ node_group: group }) => group === name)?.limits;
    const changed = limitNames.filter((limit) => known?.[limit] !== limits[limit]);
    const changes = changed
      .map((limit) => `${limit} ${known?.[limit] ?? '(none)'} → ${limits[limit] ?? '(none)'}`)
      .join(', ');
    const step = { what: 'limits', node_group: name, name: '', changes } as const;
    if (changed.length === 0) return { ...step, outcome: 'UNCHANGED' };
    const wanted = Object.fromEntries(changed.map((limit) => [limit, limits[limit] ?? noLimit]));
    return {
      ...step,
      outcome: 'CHANGED',
      run: () => target.call('AdminService/SetGroupLimits', { node_group: name, limits: wanted }),
    };
  });
}
