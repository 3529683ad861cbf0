/*
 * Times that users have asked to skip. They are documents of the catalog, one for each group, so that they outlast a
 * deployment that replaces the schedule. Only the group's owner writes them, and a takeover reads them before it fires.
 */
/** The skipped time of each task. */
export type SkippedTimes = [taskId: string, time: number][];

export const skippedTimesKind = 'skipped-times';

export interface SkipSource {
  documents(kind: typeof skippedTimesKind): ReadonlyMap<string, { value: unknown }>;
}

export function skippedTimeOf(catalog: SkipSource | undefined, nodeGroup: string, taskId: string): number | undefined {
  const times = catalog?.documents(skippedTimesKind).get(nodeGroup)?.value as SkippedTimes | undefined;
  return times?.find(([task]) => task === taskId)?.[1];
}
