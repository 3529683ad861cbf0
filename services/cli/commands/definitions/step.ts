/** What `lts apply` does about one entry. */
export interface Step {
  outcome: 'CREATED' | 'CHANGED' | 'DELETED' | 'UNCHANGED' | 'FAILED';
  what: 'schedule' | 'limits';
  node_group: string;
  /** Task of the schedule. */
  name: string;
  changes: string;
  /** Does it. Undefined if there is nothing to do. Rejects with an LtsError. */
  run?: () => Promise<unknown>;
}
