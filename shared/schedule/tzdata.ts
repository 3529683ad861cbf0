/** Version of the time zone rules by which this process computes times, such as 2025b. */
export const tzdataVersion: string = process.versions.tz ?? '';

/**
 * Reports trackers with different time zone rules, by node id. Returns undefined if there are none. Trackers without a
 * version are ignored.
 */
export function tzdataDiffers(trackers: Iterable<readonly [nodeId: string, version: string]>): string | undefined {
  const nodesBy = new Map<string, string[]>();
  for (const [nodeId, version] of trackers) if (version !== '') nodesBy.getOrInsert(version, []).push(nodeId);
  if (nodesBy.size < 2) return undefined;
  const named = [...nodesBy]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(
      ([version, nodes]) =>
        `${version} on ${nodes.toSorted().slice(0, maxListedTrackers).join(', ')}${nodes.length > maxListedTrackers ? ` and ${nodes.length - maxListedTrackers} more` : ''}`,
    );
  return `trackers compute times by different time zone rules: tzdata ${named.join('; ')}. Schedules of a zone whose rules have changed fire as their owner has it; run the same release of Node.js on all`;
}

const maxListedTrackers = 20;
