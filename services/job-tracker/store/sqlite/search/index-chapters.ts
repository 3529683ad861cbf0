import type { Database } from 'better-sqlite3';
import {
  chapterArrivals,
  chapterBlocks,
  chapterParts,
  packTasks,
  taskParts,
  toChapter,
  unpackTasks,
} from './blocks.ts';
import type { BackgroundWork } from '../background-writes.ts';
import { statement } from '../statement.ts';
import type { Writer } from '../threads/writer.ts';

/**
 * Number of blocks that one step reads, and of parts that one transaction writes. Small, because a commit may have to
 * wait for either.
 */
const stepBlocks = 8;
const stepParts = 256;

/**
 * Indexes the tasks of the next chapter together when all its blocks are indexed. Searches read the chapter only when
 * it is complete.
 */
export function* indexChapter(writer: Writer): BackgroundWork<void> {
  const { chapter, blocks } = writer.read(({ db }) => nextChapter(db));
  const first = chapter * chapterBlocks;
  const end = first + chapterBlocks;
  if (blocks < end) return;
  const parts = Array.from({ length: chapterParts }, (): number[] => []);
  for (let block = first; block < end; block += stepBlocks) {
    writer.read(({ db }) => readTasks(db, block, parts));
    yield;
  }
  for (let part = 0; part < chapterParts; part += stepParts) {
    writer.transact(({ db }) => {
      const add = statement<[number, number, Buffer]>(db, 'INSERT OR REPLACE INTO chapter_task VALUES (?, ?, ?)');
      parts
        .slice(part, part + stepParts)
        .forEach((entries, i) => entries.length > 0 && add.run(chapter, part + i, packTasks(entries)));
    });
    yield;
  }
  writer.transact(({ db }) => {
    statement<[number]>(db, 'UPDATE counter SET next_chapter = ?').run(chapter + 1);
    const erase = statement<[number, number, number]>(
      db,
      'DELETE FROM block_task WHERE part = ? AND block >= ? AND block < ?',
    );
    for (let part = 0; part < taskParts; part++) erase.run(part, first, end);
  });
  yield;
}

/** Deletes the index entries of a chapter from which nothing is left. */
export function forgetChapter(db: Database, chapter: number): void {
  if (!isAnyLeft(db, chapter, chapterArrivals))
    statement<[number]>(db, 'DELETE FROM chapter_task WHERE chapter = ?').run(chapter);
}

/** Whether a block or chapter of this size has any arrivals left. */
export function isAnyLeft(db: Database, number: number, arrivals: number): boolean {
  const first = statement<[number, number], number>(db, 'SELECT seq FROM instance WHERE seq >= ? AND seq < ? LIMIT 1');
  return first.pluck().get(number * arrivals, (number + 1) * arrivals) !== undefined;
}

/** Returns the next chapter with arrivals, and the number of indexed blocks. */
function nextChapter(db: Database): { chapter: number; blocks: number } {
  const next = statement<[], { chapter: number; blocks: number; first: number | null }>(
    db,
    'SELECT next_chapter AS chapter, next_block AS blocks, (SELECT min(block) FROM block) AS first FROM counter',
  ).get();
  if (next === undefined) return { chapter: 0, blocks: 0 };
  return { chapter: Math.max(next.chapter, Math.floor((next.first ?? 0) / chapterBlocks)), blocks: next.blocks };
}

/**
 * Adds the tasks in the index entries of some blocks, in the order of the blocks, so that the newest run of a task is
 * its last entry.
 */
function readTasks(db: Database, from: number, parts: readonly number[][]): void {
  const ofPart = statement<[number, number, number], { block: number; runs: Buffer }>(
    db,
    'SELECT block, runs FROM block_task WHERE part = ? AND block >= ? AND block < ? ORDER BY block',
  );
  for (let part = 0; part < taskParts; part++)
    for (const { block, runs } of ofPart.all(part, from, from + stepBlocks))
      for (const entry of unpackTasks(runs)) {
        const placed = toChapter(block, part, entry);
        parts[placed.part]?.push(placed.entry);
      }
}
