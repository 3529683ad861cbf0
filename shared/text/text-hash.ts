/**
 * Returns a number that looks random and is always the same for a slot and a node. The node with the smallest number
 * has the slot, so only the slots of a lost node move.
 */
export function spread(slot: number, nodeId: string): number {
  let hash = 0x811c9dc5 ^ slot;
  for (let at = 0; at < nodeId.length; at++) hash = Math.imul(hash ^ nodeId.charCodeAt(at), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
