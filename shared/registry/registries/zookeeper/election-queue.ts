/** A candidate's node in the folder of its election. */
export interface QueueNode {
  name: string;
  uuid: string;
  sequence: number;
}

const pattern = /^n-([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})-(\d{10})$/;

/** Returns the queue in order. Skips names that no candidate writes, since the folder may contain anything. */
export function queueOf(names: readonly string[]): QueueNode[] {
  const nodes: QueueNode[] = [];
  for (const name of names) {
    const match = pattern.exec(name);
    if (match?.[1] !== undefined && match[2] !== undefined)
      nodes.push({ name, uuid: match[1], sequence: Number(match[2]) });
  }
  // Sorts by the sequence number alone, because a random id precedes it in the name.
  return nodes.sort((a, b) => a.sequence - b.sequence);
}
