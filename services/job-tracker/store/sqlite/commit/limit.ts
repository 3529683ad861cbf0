import type { Limit, LimitOutcome } from '../../group-limits.js';
import type { WriterState } from './writer-state.js';

/** Sets the limits of a group. A new group is created. */
export function limit(w: WriterState, { nodeGroup, partition, limits }: Limit): LimitOutcome {
  const groupId = w.names.group(nodeGroup, partition);
  w.sql.setLimits.run(limits.backlog ?? null, limits.maxRunning ?? null, limits.startsPerSecond ?? null, groupId);
  return { kind: 'limit' };
}
