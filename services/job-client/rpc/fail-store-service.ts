import type { UntypedHandleCall } from '@grpc/grpc-js';
import { invalidField } from '../../../shared/errors/lts-error.ts';
import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import type { FailStoreEntry } from '../../../shared/grpc/generated/lts/v1/FailStoreEntry.ts';
import type { Handlers } from '../../../shared/grpc/handlers.ts';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import { instanceOf, splitKey } from '../unsent/entries.ts';
import { queuePage } from '../../../shared/grpc/pages.ts';
import type { EntryInfo } from '../../../shared/failstore/entry.ts';

/** Maximum ids per call. */
const maxEntries = 1_000;

/**
 * Implements FailStoreService, which lists stored entries and resends dead ones. Calls `onRevived` when there are
 * entries to send.
 */
export function failStoreService(
  handlers: Handlers,
  store: FailStore,
  onRevived: () => void,
): Record<string, UntypedHandleCall> {
  return unaryHandlers<'FailStoreService'>(handlers, {
    ListEntries: async ({ dead_only: deadOnly, ...request }) => {
      const { page, nextToken } = await queuePage(request, (limit, after) => store.list({ deadOnly, limit, after }));
      return {
        entries: toEntries(store, page),
        next_page_token: nextToken,
        total: deadOnly ? store.counts.dead : store.counts.entries,
      };
    },
    ResendEntries: ({ entry_ids: ids }) => {
      if (ids.length > maxEntries)
        throw invalidField(
          'entry_ids',
          `entry_ids has ${ids.length} entries; give at most ${maxEntries}, or none for all`,
        );
      const resent = store.revive(ids.length === 0 ? 'all' : ids);
      if (resent > 0) onRevived();
      return { resent };
    },
  });
}

function toEntries(store: FailStore, page: readonly EntryInfo[]): FailStoreEntry[] {
  return page.map((info) => {
    const { taskId, nodeGroup } = splitKey(info.key);
    return {
      entry_id: info.id,
      kind: info.kind,
      instance_id: instanceOf(info, (id) => store.get(id)),
      task_id: taskId,
      node_group: nodeGroup,
      stored_at: info.storedAt,
      dead: info.dead,
      tries: info.tries,
      last_error: info.lastError,
      taken_from: info.origin,
    };
  });
}
