import type { Key } from '../../../../../shared/grpc/generated/lts/v1/Key.ts';
import type { ListKeysRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/ListKeysRequest.ts';
import type { ListKeysResponse } from '../../../../../shared/grpc/generated/lts/v1/ListKeysResponse.ts';
import { groupCheck, limitKeyCheck } from '../../../../../shared/job/job-names.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { Ownership } from '../../../core/ownership/ownership.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import { type KeyLimits, keyTextOf, limitsInForce, mainKeyOf, storedKeyOf } from '../../../store/key-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { toKeyLimits } from '../../../core/reads/limit-views.ts';
import { findKeyTotals, type KeyTotal } from './key-totals.ts';

export interface KeyListDeps {
  store: WithStatus<'listKeys' | 'listLargestKeys' | 'findKeys'>;
  clock: Pick<Clock, 'now'>;
  ownership: Pick<Ownership, 'require'>;
  groups: OwnedGroups;
}

/** Maximum number of keys from each source of a list. */
const maxListedKeys = 200;

/** Lists the largest keys of a group, and the first of the others by name. */
export async function listKeys(deps: KeyListDeps, request: ListKeysRequest__Output): Promise<ListKeysResponse> {
  const { node_group: nodeGroup, limit_key: only, own_limits_only: isPaged, page_token: after } = request;
  groupCheck(nodeGroup, 'node_group');
  limitKeyCheck(only, 'limit_key');
  limitKeyCheck(after, 'page_token');
  deps.ownership.require(nodeGroup);
  const { status } = deps.store;
  const sources =
    only !== ''
      ? [[storedKeyOf(only)]]
      : isPaged
        ? [await status.listKeys(nodeGroup, 'limits', storedKeyOf(after), maxListedKeys + 1)]
        : [
            await status.listLargestKeys(nodeGroup, maxListedKeys + 1),
            await status.listKeys(nodeGroup, 'runs', '', maxListedKeys + 1),
            await status.listKeys(nodeGroup, 'pause', '', maxListedKeys + 1),
            await status.listKeys(nodeGroup, 'limits', '', maxListedKeys + 1),
          ];
  const names = new Set(sources.flatMap((source) => source.slice(0, maxListedKeys).map(mainKeyOf)));
  const more = sources.some((source) => source.length > maxListedKeys);
  const rows = await findKeyTotals(deps.store, nodeGroup, [...names]);
  if (!isPaged)
    rows.sort((a, b) => b.held + b.ready - a.held - a.ready || b.running - a.running || (a.key < b.key ? -1 : 1));
  const ofAll = deps.groups.groups.get(nodeGroup)?.keyLimits ?? {};
  const keys =
    only !== '' && rows.length === 0 ? [{ limit_key: only }] : rows.map((row) => toKey(row, ofAll, deps.clock.now()));
  return { keys, more, next_page_token: isPaged && more ? keyTextOf(rows.at(-1)?.key ?? '') : '' };
}

function toKey({ key, running, ready, held, ownLimits, restsUntil = 0 }: KeyTotal, ofAll: KeyLimits, now: number): Key {
  return {
    limit_key: keyTextOf(key),
    running,
    ready,
    held,
    own_limits: toKeyLimits(ownLimits) ?? null,
    limits: toKeyLimits(limitsInForce(ownLimits, ofAll)) ?? {},
    ...(restsUntil > now && !ownLimits.isPaused && { paused_until: restsUntil }),
  };
}
