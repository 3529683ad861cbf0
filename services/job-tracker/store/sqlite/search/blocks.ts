/**
 * The search index, in blocks of 4,096 arrivals. Its entries say where the runs of each group, type and state, of each
 * worker and of each task are. A search reads the entries from the newest block down, then the runs that can match.
 *
 * The entries name at least all matching runs. Some of these may have been purged or have changed since, so the search
 * checks each run. Runs that end after their block was indexed are in `ended_late` until the block is indexed again.
 *
 * 64 blocks form a chapter. The tasks of a run never change, so they are indexed together once all its blocks are, and
 * a search for a task reads one row of each chapter.
 *
 * This index is tuned for speed: add no filter or column without a measurement (`npm run bench -- growth`).
 */
import { storedTaskOf } from '../../task-key.ts';

/** Number of arrivals in a block. */
export const blockArrivals = 4_096;

/** Number of parts into which the tasks of a block are divided. A search reads one of them. */
export const taskParts = 16;

/** Number of blocks in a chapter. */
export const chapterBlocks = 64;

/** Number of parts into which the tasks of a chapter are divided. A part is about as large as a part of a block. */
export const chapterParts = 2_048;

/** Number of arrivals in a chapter. */
export const chapterArrivals = chapterBlocks * blockArrivals;

/** Returns the block of an arrival. */
export function blockOf(seq: number): number {
  return Math.floor(seq / blockArrivals);
}

/** Encodes places in a block. */
export function packPlaces(places: readonly number[]): Buffer {
  return Buffer.from(Uint16Array.from(places).buffer);
}

/** Returns the arrivals at the encoded places. */
export function unpackPlaces(block: number, runs: Buffer): number[] {
  return Array.from(wordsOf(runs, Uint16Array), (place) => block * blockArrivals + place);
}

/** Position of a task in the index: the part, and the mark of its entries. Other tasks may share both. */
interface TaskPlace {
  part: number;
  mark: number;
}

/** Returns where the runs of a task are indexed in each block. */
export function taskMark(taskKey: string): TaskPlace {
  const hash = taskHash(taskKey);
  return { part: hash & (taskParts - 1), mark: (hash >>> 4) * blockArrivals };
}

/** Returns where the runs of a task are indexed in each chapter. */
export function chapterMark(taskKey: string): TaskPlace {
  const hash = taskHash(taskKey);
  return { part: hash & (chapterParts - 1), mark: (hash >>> 11) * chapterArrivals };
}

/** Converts an entry of a block to one of its chapter. */
export function toChapter(block: number, part: number, entry: number): { part: number; entry: number } {
  const hash = Math.floor(entry / blockArrivals) * taskParts + part;
  const place = (block % chapterBlocks) * blockArrivals + (entry % blockArrivals);
  return { part: hash & (chapterParts - 1), entry: (hash >>> 11) * chapterArrivals + place };
}

/** Hashes the key to 24 bits. */
function taskHash(taskKey: string): number {
  const taskId = storedTaskOf(taskKey);
  let hash = 0x811c9dc5;
  for (let i = 0; i < taskId.length; i++) hash = Math.imul(hash ^ taskId.charCodeAt(i), 0x01000193);
  // The last characters have little effect on the low bits before this step.
  hash ^= hash >>> 15;
  return hash & 0xffffff;
}

/** Encodes entries of tasks. Each is one word with the mark and the place. */
export function packTasks(entries: readonly number[]): Buffer {
  return Buffer.from(Uint32Array.from(entries).buffer);
}

/** Decodes entries of tasks. */
export function unpackTasks(runs: Buffer): Uint32Array {
  return wordsOf(runs, Uint32Array);
}

/** Returns the arrivals of a block that have the mark. */
export function findTask(block: number, runs: Buffer, mark: number): number[] {
  const found: number[] = [];
  for (const entry of unpackTasks(runs))
    if (entry >= mark && entry < mark + blockArrivals) found.push(block * blockArrivals + entry - mark);
  return found;
}

/** Finds runs of a chapter before an arrival, newest first, up to a maximum. */
export function findInChapter(chapter: number, runs: Buffer, mark: number, before: number, max: number): number[] {
  const first = chapter * chapterArrivals;
  const found: number[] = [];
  const entries = unpackTasks(runs);
  for (let i = entries.length - 1; i >= 0 && found.length < max; i--) {
    const place = (entries[i] ?? 0) - mark;
    if (place >= 0 && place < chapterArrivals && first + place < before) found.push(first + place);
  }
  return found;
}

/** The driver's buffers may begin at any address, but words need an aligned one. */
function wordsOf<T>(bytes: Buffer, Words: { new (buffer: ArrayBuffer): T; readonly BYTES_PER_ELEMENT: number }): T {
  return new Words(new Uint8Array(bytes).buffer);
}
