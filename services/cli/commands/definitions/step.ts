import type { KindName } from '../../../../shared/catalog/kind.ts';

/** Planned action of `lts apply` for one entry. */
export interface Step {
  outcome: 'CREATED' | 'CHANGED' | 'DELETED' | 'UNCHANGED' | 'ENDED' | 'FAILED';
  what: 'schedule' | 'limits' | KindName;
  node_group: string;
  /** Task of the schedule, key of the limits, or name of the entry of the catalog. */
  name: string;
  changes: string;
  /** Effects that the user may not expect. */
  warnings?: readonly string[];
  /** Performs the action. Undefined if there is nothing to do. Rejects with an LtsError. */
  run?: (warn: (text: string) => void) => Promise<unknown>;
}
