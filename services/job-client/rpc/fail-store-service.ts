import type { UntypedHandleCall } from '@grpc/grpc-js';
import { invalidField } from '../../../shared/errors/lts-error.js';
import type { FailStore } from '../../../shared/failstore/fail-store.js';
import type { FailStoreEntry } from '../../../shared/grpc/generated/lts/v1/FailStoreEntry.js';
import type { Handlers } from '../../../shared/grpc/handlers.js';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.js';
import { instanceOf, splitKey } from '../unsent/entries.js';

/** Maximum entries per page, and ids per call. */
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
    ListEntries: ({ dead_only: deadOnly, page_size: size }) => {
      if (size < 0 || size > maxEntries)
        throw invalidField('page_size', `page_size is ${size}; give 1 to ${maxEntries}, or 0 for 100`);
      return {
        entries: list(store, deadOnly, size === 0 ? 100 : size),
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

function list(store: FailStore, deadOnly: boolean, limit: number): FailStoreEntry[] {
  return store.list({ deadOnly, limit }).map((info) => {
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
