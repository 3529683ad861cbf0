/** Planned action of `lts apply` for one entry. */
export interface Step {
  outcome: 'CREATED' | 'CHANGED' | 'DELETED' | 'UNCHANGED' | 'FAILED';
  what: 'schedule' | 'limits';
  node_group: string;
  /** Task of the schedule. */
  name: string;
  changes: string;
  /** Performs the action. Undefined if there is nothing to do. Rejects with an LtsError. */
  run?: () => Promise<unknown>;
}
