import type { PartCounts } from '../../../../../shared/grpc/generated/lts/v1/PartCounts.ts';
import { knownIndexOf } from './batch-index.ts';
import type { OwnedGroups } from '../../queue/owned-groups.ts';
import type { WithStatus } from '../../../store/status-store.ts';

/** Counts the parts of a run, with those that its worker still holds back. Undefined if it has none. */
export async function partCountsOf(
  store: WithStatus<'countParts'>,
  { executions }: Pick<OwnedGroups, 'executions'>,
  runId: string,
): Promise<PartCounts | undefined> {
  const index = await knownIndexOf(executions.get(runId))?.catch(() => undefined);
  const { stored, ended, succeeded } = await store.status.countParts(runId);
  const { total = 0, hasMore = false } = index?.plan() ?? {};
  if (stored === 0) return undefined;
  return { total: Math.max(stored, total), succeeded, failed: ended - succeeded, has_more: hasMore };
}
