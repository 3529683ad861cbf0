import { isId } from '../../../../shared/ids.ts';
import { liveStates } from '../../../../shared/job/run-states.ts';
import { partIds } from '../../../../shared/workflow/part-id.ts';
import type { InstanceFilter, InstanceRow, WithStatus } from '../../store/status-store.ts';
import { keyAfterParts, partKey } from '../../store/task-key.ts';

/** A page of instances, and the token of the next one. */
export interface TokenPage {
  rows: InstanceRow[];
  /** Token of the next page. Empty on the last one. */
  next: string;
  /** Returns the token with which a page continues after a row. */
  tokenOf: (row: InstanceRow) => string;
}

const liveMark = 'live:';

/** Whether the token belongs to a page of `listParts`. */
export function isPartsToken(token: string): boolean {
  return token === '' || token.startsWith(liveMark) || isId(token);
}

/**
 * Lists parts of a run by their ids, the last ones of numbered parts first. Live ones come by their names from the
 * queues: a run that waits for its parts asks for them again and again, and most have ended. Returns undefined if the
 * run may have parts from an early version, whose ids are not adjacent.
 */
export async function listParts(
  store: WithStatus<'listByIds' | 'listLive'>,
  runId: string,
  filter: Omit<InstanceFilter, 'before'>,
  token: string,
): Promise<TokenPage | undefined> {
  const { nodeGroup, states, type = '', worker = '', from, until, limit } = filter;
  const hasOnlyStates = type + worker === '' && from === undefined && until === undefined;
  if (token.startsWith(liveMark) || (token === '' && hasOnlyStates && areLive(states))) {
    const after = token === '' ? partKey(runId, '') : token.slice(liveMark.length);
    const { rows, nextAfter } = await store.status.listLive(nodeGroup, after, limit, keyAfterParts(runId));
    return {
      rows: rows.filter(({ parent, state }) => parent === runId && states.includes(state)),
      next: nextAfter === undefined ? '' : liveMark + nextAfter,
      tokenOf: ({ taskId }) => liveMark + partKey(runId, taskId),
    };
  }
  const ids = partIds(runId);
  const { rows, nextBefore = '' } = await store.status.listByIds(
    filter,
    token === '' ? ids : { ...ids, before: token },
  );
  const hasFound = token !== '' || nextBefore !== '' || rows.length > 0;
  if (
    !hasFound &&
    (await store.status.listByIds({ nodeGroup, taskId: '', states: [], limit: 1 }, ids)).rows.length === 0
  )
    return undefined;
  return { rows, next: nextBefore, tokenOf: ({ id }) => id };
}

function areLive(states: readonly string[]): boolean {
  return states.length > 0 && states.every((state) => liveStates.some((live) => live === state));
}
