/** Task ids, with an entry for each time that the event happened. */
export type Evidence = Record<'started' | 'ended' | 'succeeded' | 'reported', readonly string[]>;

/** Returns a sentence for each event that did not happen exactly once to a submitted job. */
export function checkRanOnce(submitted: readonly string[], evidence: Evidence): string[] {
  return Object.entries(evidence).flatMap(([event, tasks]) =>
    submitted.flatMap((task) => {
      const count = tasks.filter((each) => each === task).length;
      return count === 1 ? [] : [`${task} ${event} ${count} times`];
    }),
  );
}
