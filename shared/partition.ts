/** Maximum number of fences of one epoch. Epochs stay below 2^21, so that a fence is an exact number. */
export const fencesPerEpoch: number = 2 ** 32;

/** Cache of the last hash, since consecutive jobs mostly have the same group. */
let lastHash = { nodeGroup: '', hash: hashOf('') };

/**
 * The partition of a node group: FNV-1a (32 bit) over its UTF-8 bytes, modulo the number of partitions. Part of the
 * contract (ClusterMap.partitions): clients in any language compute the same.
 */
export function partitionOf(nodeGroup: string, partitions: number): number {
  if (nodeGroup !== lastHash.nodeGroup) lastHash = { nodeGroup, hash: hashOf(nodeGroup) };
  return lastHash.hash % partitions;
}

function hashOf(nodeGroup: string): number {
  let hash = 0x811c9dc5;
  for (const byte of Buffer.from(nodeGroup, 'utf8')) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return hash;
}
