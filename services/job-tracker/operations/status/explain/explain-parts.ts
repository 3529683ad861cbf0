import type { ExplainInstanceResponse } from '../../../../../shared/grpc/generated/lts/v1/ExplainInstanceResponse.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import type { InstanceRow, WithStatus } from '../../../store/status-store.ts';
import { keyAfterParts, partKey } from '../../../store/task-key.ts';

/** Maximum number of live parts that one explanation reads. It equals the limit on shards. */
const maxParts = 1_000;

/**
 * Explains why the parts of a run do not run or do not stop. The first part of each state stands for the others.
 *
 * @param noun the word for a part of this run
 * @param explainPart explains one part
 */
export async function explainParts(
  store: WithStatus<'listLive'>,
  { id, nodeGroup }: InstanceRow,
  noun: 'shard' | 'part',
  explainPart: (id: string) => Promise<ExplainInstanceResponse>,
): Promise<WaitCause[]> {
  const { rows } = await store.status.listLive(nodeGroup, partKey(id, ''), maxParts, keyAfterParts(id));
  const live = rows.toSorted((a, b) => a.seq - b.seq);
  const causes: WaitCause[] = [];
  for (const state of ['READY', 'WAITING', 'CANCELLING'] as const) {
    const [first, ...others] = live.filter((part) => part.state === state);
    if (first === undefined) continue;
    const more = others.length === 0 ? '' : ` and ${live.length === maxParts ? 'at least ' : ''}${others.length} more`;
    const { causes: own = [] } = await explainPart(first.id);
    causes.push(...own.map((each) => ({ ...each, message: `${noun} ${first.taskId}${more}: ${each.message}` })));
  }
  return causes;
}

/** Explains why a run may have fewer shards than its job. */
export function explainShardLimit({ sharding }: Job__Output): WaitCause[] {
  if (!sharding?.max_parallel) return [];
  const message = `max_parallel is ${sharding.max_parallel}, so further shards are added as others end`;
  return [{ reason: 'WAIT_REASON_PARTS', message }];
}
