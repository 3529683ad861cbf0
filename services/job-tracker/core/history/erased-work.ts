import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { ObstacleStore } from './done-work.ts';
import { forward } from '../../store/common/facets.ts';

type Status = ObstacleStore['status'];

/** Returns a store that throws for an erased run, whose empty result or checkpoint no rerun may take over. */
export function refusingErased(store: ObstacleStore): ObstacleStore {
  const findInstance: Status['findInstance'] = async (target) => {
    const row = await store.status.findInstance(target);
    if (!row?.erased) return row;
    throw new LtsError(
      'INVALID_ARGUMENT',
      'the run whose work it should keep was erased; finish that work by hand, or run all of it again',
    );
  };
  const send = (name: string, args: unknown[]): Promise<unknown> =>
    Reflect.apply(store.status[name as keyof Status], store.status, args);
  return { status: forward<Status, Pick<Status, 'findInstance'>>(send, { findInstance }) };
}
