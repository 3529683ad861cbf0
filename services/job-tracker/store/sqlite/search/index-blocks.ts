import type { Database } from 'better-sqlite3';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { answers } from '../commit/known-ids.ts';
import { blockArrivals, blockOf, chapterBlocks, packPlaces, packTasks, taskMark, taskParts } from './blocks.ts';
import type { BackgroundWork } from '../background-writes.ts';
import { forgetChapter, isAnyLeft, indexChapter } from './index-chapters.ts';
import { statement } from '../statement.ts';
import type { Writer } from '../threads/writer.ts';
import type { WriterState } from '../commit/writer-state.ts';

/** Maximum number of distinct types in the index entries of a block. */
const maxKinds = 256;
/** Number of arrivals that one step reads. Small, because a commit may have to wait for it. */
const stepArrivals = 1_024;
/**
 * Maximum wait after the last arrival. Until then a block is indexed when most of it has ended, because indexing it
 * twice costs more.
 */
const waitsForMs = 10_000;
/** Number of ended arrivals at which a block is indexed at once. */
const minEnded = (blockArrivals * 63) / 64;
/** Maximum number of blocks that one call indexes for the first time. A large store of an earlier release has many. */
const maxNewBlocks = 64;
/** Maximum number of blocks that one call indexes again. */
const maxReindexedBlocks = 8;

/** Indexes complete blocks, and indexes those again in which many runs have ended since. */
export function* indexBlocks(writer: Writer): BackgroundWork<void> {
  for (let indexed = 0; indexed < maxNewBlocks; indexed++) {
    const block = writer.read((w) => nextBlock(w));
    if (block === undefined) break;
    writer.read((w) => (w.indexing = block));
    try {
      yield* indexBlock(writer, block);
    } finally {
      writer.read((w) => (w.indexing = undefined));
    }
  }
  yield* indexChapter(writer);
  for (const block of writer.read(({ late }) => late.take(maxReindexedBlocks))) yield* indexBlock(writer, block);
}

/** Deletes the index entries of blocks from which nothing is left. */
export function forgetBlocks(db: Database, blocks: readonly number[]): void {
  const chapters = new Set<number>();
  for (const block of new Set(blocks)) {
    if (isAnyLeft(db, block, blockArrivals)) continue;
    eraseEntries(db, block);
    chapters.add(Math.floor(block / chapterBlocks));
  }
  for (const chapter of chapters) forgetChapter(db, chapter);
  statement<[]>(
    db,
    'DELETE FROM kind WHERE NOT EXISTS (SELECT 1 FROM block_kind b WHERE b.kind_id = kind.kind_id)',
  ).run();
}

/** Returns the next block to index, or undefined if there is none yet. */
function nextBlock({ db }: WriterState): number | undefined {
  // Earlier blocks may be empty.
  const counter = statement<[], { first: number | null; last: number }>(
    db,
    `SELECT (SELECT min(seq) FROM instance WHERE seq >= next_block * ${blockArrivals}) AS first, last_seq AS last FROM counter`,
  ).get();
  const block = blockOf(counter?.first ?? Infinity);
  const [from, to] = [block * blockArrivals, (block + 1) * blockArrivals];
  if (counter === undefined || counter.last < to - 1) return undefined;
  const seen = statement<[{ from: number; to: number }], { ended: number; cameAt: number | null }>(
    db,
    `SELECT (SELECT count(*) FROM ended WHERE seq >= @from AND seq < @to) AS ended,
       (SELECT created_at FROM instance WHERE seq < @to ORDER BY seq DESC LIMIT 1) AS cameAt`,
  ).get({ from, to });
  const { ended = 0, cameAt = 0 } = seen ?? {};
  return ended >= minEnded || Math.abs(systemClock.now() - (cameAt ?? 0)) >= waitsForMs ? block : undefined;
}

/** The columns: seq, group, task, type, answer, state (0: not ended), worker (0: none). */
type Arrival = [number, number, string, string, number, number, number];

interface Step {
  /** An array of arrivals as one text. Rows would take three times as long. */
  arrivals: string;
  firstAt: number | null;
  lastAt: number | null;
}

/** Runs of one group, state and type. null means any type. */
interface Kind {
  groupId: number;
  state: number;
  type: string | null;
  places: number[];
}

/** The index entries of a block. */
class BlockIndex {
  readonly kinds = new Map<string, Kind>();
  readonly workers = new Map<number, number[]>();
  readonly tasks = Array.from({ length: taskParts }, (): number[] => []);
  readonly alive: number[] = [];
  firstAt = Infinity;
  lastAt = 0;
  readonly #first: number;

  constructor(block: number) {
    this.#first = block * blockArrivals;
  }

  add([seq, groupId, taskId, type, answer, state, workerId]: Arrival): void {
    if (state === 0) this.alive.push(seq);
    // Only the id of an ignored duplicate is kept.
    if (answer === answers.duplicate) return;
    const place = seq - this.#first;
    const { part, mark } = taskMark(taskId);
    this.tasks[part]?.push(mark + place);
    // Schedules are searched only by their task.
    if (answer > answers.duplicate) return;
    this.#addKind(place, groupId, state, type);
    if (workerId === 0) return;
    this.workers.getOrInsert(workerId, []).push(place);
  }

  #addKind(place: number, groupId: number, state: number, type: string | null): void {
    // Runs without a type are indexed, too.
    const key = `${groupId} ${state} ${type === null ? 'any' : `of ${type}`}`;
    const kind = this.kinds.get(key);
    if (kind !== undefined) kind.places.push(place);
    else if (type === null || this.kinds.size < maxKinds)
      this.kinds.set(key, { groupId, state, type, places: [place] });
    else this.#addKind(place, groupId, state, null);
  }
}

/** Reads a block step by step and writes its index entries at once. Runs that end meanwhile are in `ended_late`. */
function* indexBlock(writer: Writer, block: number): BackgroundWork<void> {
  const index = new BlockIndex(block);
  const end = (block + 1) * blockArrivals;
  for (let from = block * blockArrivals; from < end; from += stepArrivals) {
    writer.read(({ db }) => {
      const step = statement<[number, number], Step>(
        db,
        `SELECT json_group_array(json_array(i.seq, i.group_id, i.task_id, i.type, i.answer, coalesce(e.state, 0), coalesce(e.worker_id, 0))) AS arrivals,
           min(e.ended_at) AS firstAt, max(e.ended_at) AS lastAt FROM instance i LEFT JOIN ended e ON e.seq = i.seq WHERE i.seq >= ? AND i.seq < ?`,
      ).get(from, from + stepArrivals);
      for (const arrival of JSON.parse(step?.arrivals ?? '[]') as Arrival[]) index.add(arrival);
      index.firstAt = Math.min(index.firstAt, step?.firstAt ?? Infinity);
      index.lastAt = Math.max(index.lastAt, step?.lastAt ?? 0);
    });
    yield;
  }
  writer.transact((w) => write(w, block, index));
  writer.read((w) => (w.nextBlock = Math.max(w.nextBlock, block + 1)));
  yield;
}

function write({ db }: WriterState, block: number, index: BlockIndex): void {
  eraseEntries(db, block);
  // The block may have been purged meanwhile.
  if (index.tasks.every((entries) => entries.length === 0)) return;
  statement<[number, number, number]>(db, 'INSERT INTO block VALUES (?, ?, ?)').run(
    block,
    index.lastAt === 0 ? 0 : index.firstAt,
    index.lastAt,
  );
  writeWorkers(db, block, index, writeKinds(db, block, index));
  if (!isInChapter(db, block)) {
    const addTask = statement<unknown[]>(db, 'INSERT INTO block_task VALUES (?, ?, ?)');
    index.tasks.forEach((entries, part) => entries.length > 0 && addTask.run(part, block, packTasks(entries)));
  }
  statement<[number, number, string]>(
    db,
    'DELETE FROM ended_late WHERE seq >= ? AND seq < ? AND seq NOT IN (SELECT value FROM json_each(?))',
  ).run(block * blockArrivals, (block + 1) * blockArrivals, JSON.stringify(index.alive));
  statement<[number]>(db, 'UPDATE counter SET next_block = max(next_block, ?)').run(block + 1);
}

/** Returns the id of the kind at each place. */
function writeKinds(db: Database, block: number, { kinds }: BlockIndex): Uint32Array {
  const add = statement<[number, number, Buffer]>(db, 'INSERT INTO block_kind VALUES (?, ?, ?)');
  const kindAt = new Uint32Array(blockArrivals);
  for (const kind of kinds.values()) {
    const id = kindId(db, kind);
    add.run(id, block, packPlaces(kind.places));
    for (const place of kind.places) kindAt[place] = id;
  }
  return kindAt;
}

function writeWorkers(db: Database, block: number, { workers }: BlockIndex, kindAt: Uint32Array): void {
  const addRuns = statement<[number, number, Buffer]>(db, 'INSERT INTO block_worker VALUES (?, ?, ?)');
  const addKinds = statement<[number, number, string]>(db, 'INSERT INTO block_worker_kinds VALUES (?, ?, ?)');
  for (const [workerId, places] of workers) {
    addRuns.run(workerId, block, packPlaces(places));
    addKinds.run(workerId, block, JSON.stringify([...new Set(places.map((place) => kindAt[place]))]));
  }
}

/** Whether the chapter of the block is already indexed. */
function isInChapter(db: Database, block: number): boolean {
  const next = statement<[], number>(db, 'SELECT next_chapter FROM counter').pluck().get() ?? 0;
  return block < next * chapterBlocks;
}

function eraseEntries(db: Database, block: number): void {
  statement<[number]>(db, 'DELETE FROM block WHERE block = ?').run(block);
  statement<[number]>(db, 'DELETE FROM block_kind WHERE block = ? AND kind_id IN (SELECT kind_id FROM kind)').run(
    block,
  );
  statement<[number]>(
    db,
    'DELETE FROM block_worker WHERE block = ? AND worker_id IN (SELECT worker_id FROM worker)',
  ).run(block);
  const erase = statement<[number, number]>(db, 'DELETE FROM block_task WHERE part = ? AND block = ?');
  for (let part = 0; part < taskParts; part++) erase.run(part, block);
}

function kindId(db: Database, { groupId, state, type }: Kind): number {
  const known = statement<[number, number, string | null], number>(
    db,
    'SELECT kind_id FROM kind WHERE group_id = ? AND state = ? AND type IS ?',
  )
    .pluck()
    .get(groupId, state, type);
  const add = statement<[number, number, string | null]>(
    db,
    'INSERT INTO kind (group_id, state, type) VALUES (?, ?, ?)',
  );
  return known ?? Number(add.run(groupId, state, type).lastInsertRowid);
}
