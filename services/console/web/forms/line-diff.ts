/** A line of two texts side by side, as its index in each. A side without an index has a gap. */
export interface DiffRow {
  before?: number | undefined;
  after?: number | undefined;
  isChanged: boolean;
}

/** Maximum product of the numbers of lines that are searched for common ones. Above it, all count as changed. */
const maxCells = 4_000_000;

/** Returns the indexes of the longest common subsequence. */
function commonLines(a: readonly string[], b: readonly string[]): [number, number][] {
  if (a.length * b.length > maxCells) return [];
  const width = b.length + 1;
  const lengths = new Uint16Array((a.length + 1) * width);
  const at = (i: number, j: number): number => lengths[i * width + j] ?? 0;
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      lengths[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
  const common: [number, number][] = [];
  for (let i = 0, j = 0; i < a.length && j < b.length;)
    if (a[i] === b[j]) common.push([i++, j++]);
    else if (at(i + 1, j) >= at(i, j + 1)) i++;
    else j++;
  return common;
}

/** Aligns the lines of two texts. */
export function diffRows(a: readonly string[], b: readonly string[]): DiffRow[] {
  const shorter = Math.min(a.length, b.length);
  let [head, tail] = [0, 0];
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const middle = commonLines(a.slice(head, a.length - tail), b.slice(head, b.length - tail));
  const rows: DiffRow[] = [];
  let [i, j] = [0, 0];
  const keep = (): void => void rows.push({ before: i++, after: j++, isChanged: false });
  const changeUntil = (endA: number, endB: number): void => {
    while (i < endA || j < endB)
      rows.push({ before: i < endA ? i++ : undefined, after: j < endB ? j++ : undefined, isChanged: true });
  };
  for (let line = 0; line < head; line++) keep();
  for (const [inA, inB] of middle) {
    changeUntil(head + inA, head + inB);
    keep();
  }
  changeUntil(a.length - tail, b.length - tail);
  for (let line = 0; line < tail; line++) keep();
  return rows;
}
