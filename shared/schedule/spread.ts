/**
 * Returns a number below `size` that follows from the two texts alone, so that it is the same after every restart:
 * FNV-1a (32 bit) over their UTF-8 bytes, with mixed bits. `part` gives the fields of one expression different numbers.
 * An empty spread text gives 0.
 */
export function spreadBelow(size: number, spread: string, part: string): number {
  if (spread === '') return 0;
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(`${part} ${spread}`)) hash = Math.imul(hash ^ byte, 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return ((hash ^ (hash >>> 16)) >>> 0) % size;
}

/** Returns the text that spreads the times of a schedule. */
export function spreadOf(nodeGroup: string, taskId: string): string {
  return `${nodeGroup}/${taskId}`;
}

/** Whether the spread text has an effect on a cron expression. Only H and @every use it. */
export function isSpread(expression: string): boolean {
  return /(^|[ \t,;])h|@every/i.test(expression);
}
