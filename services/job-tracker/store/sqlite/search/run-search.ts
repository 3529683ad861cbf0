import type { Database, Statement } from 'better-sqlite3';
import type { InstanceFilter } from '../../status-store.ts';
import { stateCodes } from '../../common/codes.ts';
import { ChosenGroups } from '../reads/chosen-groups.ts';
import {
  blockArrivals,
  blockOf,
  chapterArrivals,
  chapterMark,
  findInChapter,
  findTask,
  taskMark,
  unpackPlaces,
} from './blocks.ts';
import { blockedRuns } from '../blocked-runs.ts';

/**
 * Matches the task itself and the runs of its schedule. See task-key.ts. Needs a row `i` of `instance` and the value
 * `taskId`.
 */
export const isOfTask = `(i.task_id = @taskId OR (i.task_id >= '#' || @taskId || '#' AND i.task_id < '#' || @taskId || '$')
  OR (i.task_id >= '$' || @taskId || '#' AND i.task_id < '$' || @taskId || '$'))`;

/**
 * Maximum number of live runs of one kind that are sorted at once. If there are more, the search uses the index entries
 * of their blocks.
 */
const maxSortedRuns = 20_000;
/** Approximate number of index entries of blocks that one step reads. */
export const maxEntries = 2_000;
const maxChapters = 5_000;

/** Greatest number of arrivals without index entries that are scanned at once. */
const stepArrivals = 5_000;

/** Arrivals that may match, newest first. The list is complete down to `reached`. */
export interface Found {
  seqs: number[];
  /** 0 means that the list is complete. */
  reached: number;
}

interface Place {
  /** Arrival before which the search begins. */
  before: number;
  /** Number of runs that is enough. */
  want: number;
}

/** Selects arrivals without index entries. */
interface Unindexed extends Pick<InstanceFilter, 'nodeGroup' | 'taskId' | 'type'> {
  /** Codes of final states, as JSON: only runs that have ended so. */
  ended?: string;
}

/** A way to find runs, newest first. */
type Source = (place: Place) => Found;

const finalCodes: readonly number[] = Object.values(stateCodes).filter((code) => code >= stateCodes.SUCCEEDED);

/**
 * Finds runs of indexed blocks that may match a filter, by the index entries and by the small tables of live runs. The
 * results overlap, and the caller has to check each run, because an entry may be older than the run's state.
 */
export class RunSearch {
  readonly #db: Database;
  readonly #statements = new Map<string, Statement<[object], Row>>();
  readonly #groups: ChosenGroups;
  /** Number of index entries of blocks that all searches have unpacked. */
  entriesRead = 0;

  constructor(db: Database) {
    this.#db = db;
    this.#groups = new ChosenGroups(db);
  }

  /** Finds about this many runs before an arrival. */
  next(filter: InstanceFilter, place: Place): Found {
    const parts = this.#sourcesOf(filter).map((source) => source(place));
    // Sources may have searched less far than others, so only runs after the nearest position count.
    const reached = Math.max(0, ...parts.map((part) => part.reached));
    const seqs = new Set(parts.flatMap((part) => part.seqs).filter((seq) => seq >= reached && seq < place.before));
    return { seqs: [...seqs].toSorted((a, b) => b - a), reached };
  }

  #sourcesOf(filter: InstanceFilter): Source[] {
    if (filter.inBackoff) return [this.#backoffs(filter)];
    if (filter.taskId !== '') return [this.#ofTask(filter)];
    const codes = filter.states.map((state) => stateCodes[state]);
    const isAll = codes.length === 0;
    const ended = isAll ? finalCodes : codes.filter((code) => finalCodes.includes(code));
    const sources: Source[] = [];
    if (ended.length > 0) sources.push(this.#late(filter, ended), this.#ofKind(filter, ended));
    const isWanted = (code: number): boolean => isAll || codes.includes(code);
    const isLive = isAll || codes.some((code) => !finalCodes.includes(code));
    // The tables of live runs have no type, so the index entries are used.
    if ((filter.type ?? '') !== '') return isLive ? [...sources, this.#ofOpen(filter)] : sources;
    if (isWanted(stateCodes.EXECUTING) || isWanted(stateCodes.CANCELLING)) sources.push(this.#executing());
    // Waiting runs have no worker.
    if ((filter.worker ?? '') !== '') return sources;
    if (isWanted(stateCodes.READY)) sources.push(this.#queued(filter, 'ready'));
    if (isWanted(stateCodes.WAITING)) sources.push(this.#queued(filter, 'waiting'), this.#queued(filter, 'blocked'));
    return sources;
  }

  #ofTask(filter: InstanceFilter): Source {
    const { part, mark } = taskMark(filter.taskId);
    const text = `SELECT b.block, b.runs FROM block_task b WHERE b.part = @part AND`;
    return (place) => {
      const next = (this.#get('SELECT next_chapter AS chapter FROM counter', {}).chapter ?? 0) * chapterArrivals;
      if (place.before <= next) return this.#inChapters(filter.taskId, place);
      const found = this.#inBlocks(filter, place, text, { part }, ({ block, runs }) => findTask(block, runs, mark));
      return { seqs: found.seqs, reached: Math.max(found.reached, next) };
    };
  }

  #inChapters(taskId: string, { before, want }: Place): Found {
    const { part, mark } = chapterMark(taskId);
    const seqs: number[] = [];
    let last = Math.floor((before - 1) / chapterArrivals);
    for (let read = 0; read < maxChapters; read++) {
      // Earlier chapters may be empty.
      const { chapter, runs } = this.#get(
        `SELECT c.chapter, t.runs FROM (SELECT max(chapter) AS chapter FROM chapter_task WHERE chapter <= @last) c
           LEFT JOIN chapter_task t ON t.chapter = c.chapter AND t.part = @part`,
        { last, part },
      );
      if (chapter === undefined || chapter === null) return { seqs, reached: 0 };
      if (runs) seqs.push(...findInChapter(chapter, runs, mark, before, want - seqs.length));
      if (seqs.length >= want) return { seqs, reached: seqs.at(-1) ?? 0 };
      last = chapter - 1;
    }
    return { seqs, reached: (last + 1) * chapterArrivals };
  }

  /** Runs that had these states when their block was indexed. */
  #ofKind(filter: InstanceFilter, states: readonly number[]): Source {
    const { nodeGroup, type = '', worker = '', from = 0, until = Infinity } = filter;
    if (worker !== '' && type === '' && nodeGroup === '' && states === finalCodes) return this.#ofWorker(filter);
    const values = { groups: this.#groups.ids(nodeGroup), type, worker, from, until, states: JSON.stringify(states) };
    const kinds = `SELECT kind_id FROM kind WHERE state IN (SELECT value FROM json_each(@states)) ${type === '' ? '' : 'AND (type = @type OR type IS NULL)'}
       ${nodeGroup === '' ? '' : `AND ${isOfGroups}`}`;
    const ofWorker =
      'CROSS JOIN block_worker w ON w.block = b.block AND w.worker_id IN (SELECT worker_id FROM worker WHERE node_id = @worker)';
    const text = `SELECT b.block, b.runs ${worker === '' ? '' : ', w.runs AS ofWorker'} FROM block_kind b ${worker === '' ? '' : ofWorker}
       WHERE b.kind_id IN (${kinds}) AND`;
    // Runs that had not ended have no known time.
    const isOpen = states.includes(0);
    const inTime = isOpen ? 'true' : blocksInTime(filter);
    const unindexed = isOpen ? filter : { ...filter, ended: values.states };
    const where = worker === '' ? inTime : `${inTime} AND ${blocksOnWorker(kinds)}`;
    return (place) => this.#inBlocks(unindexed, place, text, values, placesIn, where);
  }

  /** Finds runs that had not ended when their block was indexed. The index entries do not have their workers. */
  #ofOpen(filter: InstanceFilter): Source {
    return this.#ofKind({ ...filter, worker: '' }, [0]);
  }

  #ofWorker(filter: InstanceFilter): Source {
    const text =
      'SELECT b.block, b.runs FROM block_worker b WHERE b.worker_id IN (SELECT worker_id FROM worker WHERE node_id = @worker) AND';
    const { worker, from = 0, until = Infinity } = filter;
    return (place) => this.#inBlocks(filter, place, text, { worker, from, until }, placesIn, blocksInTime(filter));
  }

  /** Finds runs that have ended since their block was indexed. */
  #late({ worker = '', from = 0, until = Infinity }: InstanceFilter, states: readonly number[]): Source {
    const ofWorker = worker === '' ? '' : 'AND worker_id IN (SELECT worker_id FROM worker WHERE node_id = @worker)';
    return (place) =>
      this.#first(
        place,
        `SELECT seq FROM ended_late WHERE seq < @before AND state IN (SELECT value FROM json_each(@states))
           AND ended_at >= @from AND ended_at < @until ${ofWorker} ORDER BY seq DESC LIMIT @want`,
        { worker, from, until, states: JSON.stringify(states) },
      );
  }

  #backoffs({ nodeGroup }: InstanceFilter): Source {
    const ofGroup = nodeGroup === '' ? '' : `AND ${isOfGroups}`;
    const text = `SELECT seq FROM waiting INDEXED BY waiting_backoff WHERE in_backoff = 1 ${ofGroup} AND seq < @before
      ORDER BY seq DESC LIMIT @want`;
    return (place) => this.#first(place, text, { groups: this.#groups.ids(nodeGroup) });
  }

  #executing(): Source {
    return (place) =>
      this.#first(place, 'SELECT seq FROM executing WHERE seq < @before ORDER BY seq DESC LIMIT @want', {});
  }

  #queued(filter: InstanceFilter, queue: keyof typeof queues): Source {
    const { nodeGroup, from = 0, until = Infinity } = filter;
    const { seq, rows, due, along } = queues[queue];
    const values = { groups: this.#groups.ids(nodeGroup), from, until, max: maxSortedRuns };
    const ofGroup = nodeGroup === '' ? '' : `AND ${isOfGroups}`;
    const inTime = due === '' || !isTimed(filter) ? '' : `AND ${due} >= @from AND ${due} < @until`;
    // Counts only with an index, because the count would otherwise scan all rows.
    const found = `SELECT 1 FROM ${rows} ${along === 'group' ? ofGroup : inTime} LIMIT @max`;
    const those = `SELECT ${seq} AS seq FROM ${rows} ${ofGroup} ${inTime}`;
    return (place) => {
      const { count = 0 } = this.#get(`SELECT count(*) AS count FROM (${found})`, values);
      if (count >= maxSortedRuns) return this.#ofOpen(filter)(place);
      return this.#first(place, `SELECT seq FROM (${those}) WHERE seq < @before ORDER BY seq DESC LIMIT @want`, values);
    };
  }

  /** Finds runs in a small table. */
  #first(place: Place, text: string, values: object): Found {
    const seqs = this.#read(text, { ...values, ...place }).map(({ seq }) => seq);
    return { seqs, reached: seqs.length < place.want ? 0 : (seqs.at(-1) ?? 0) };
  }

  /**
   * Finds runs in the index entries, beginning with the newest block. The condition for the blocks is added to `text`.
   */
  #inBlocks(
    filter: Unindexed,
    { before, want }: Place,
    text: string,
    values: object,
    unpack: (row: Row) => number[],
    /** Condition for the blocks. */
    where = 'true',
  ): Found {
    const indexed = (this.#get('SELECT next_block AS block FROM counter', {}).block ?? 0) * blockArrivals;
    if (before > indexed) return this.#unindexed(filter, indexed, before);
    const seqs: number[] = [];
    let last = blockOf(before - 1);
    // Reads one block at first, because most filters match much, then more and more for rare runs.
    for (let [blocks, read] = [1, 0]; read < maxEntries && seqs.length < want; blocks *= 4) {
      last =
        this.#get(`SELECT max(block) AS block FROM block WHERE block <= @last AND ${where}`, { ...values, last })
          .block ?? -1;
      if (last < 0) break;
      const first = Math.max(0, last - blocks + 1);
      const range = { ...values, first, last };
      let block = first;
      for (const row of this.#statement(`${text} b.block BETWEEN @first AND @last ORDER BY b.block DESC`).iterate(
        range,
      )) {
        if ((seqs.length >= want || read >= maxEntries) && row.block < block)
          return { seqs, reached: block * blockArrivals };
        block = row.block;
        read++;
        this.entriesRead++;
        for (const seq of unpack(row)) if (seq < before) seqs.push(seq);
      }
      last = first - 1;
    }
    return { seqs, reached: (last + 1) * blockArrivals };
  }

  /** Finds the newest arrivals, which have no index entries yet. */
  #unindexed({ nodeGroup, taskId, type = '', ended }: Unindexed, indexed: number, before: number): Found {
    const { seq: newest = 0 } = this.#get('SELECT max(seq) AS seq FROM instance', {});
    // To count the arrivals would read them all once more.
    const reached = Math.max(indexed, Math.min(before, newest + 1) - stepArrivals);
    // Under load these are thousands, and a search for failed runs finds none of them: their states are checked first.
    const all =
      ended === undefined
        ? 'instance i WHERE i.seq >= @reached AND i.seq < @before'
        : `ended e CROSS JOIN instance i ON i.seq = e.seq
             WHERE e.seq >= @reached AND e.seq < @before AND e.state IN (SELECT value FROM json_each(@ended))`;
    const rows = this.#read(
      `SELECT i.seq FROM ${all} AND (@type = '' OR i.type = @type)
         AND (@groups = '' OR i.${isOfGroups}) AND (@taskId = '' OR ${isOfTask})
         ORDER BY i.seq DESC`,
      { groups: this.#groups.ids(nodeGroup), taskId, type, reached, before, ended },
    );
    return { seqs: rows.map((row) => row.seq), reached };
  }

  #read(text: string, values: object): Row[] {
    return this.#statement(text).all(values);
  }

  #get(text: string, values: object): Partial<Row> {
    return this.#statement(text).get(values) ?? {};
  }

  #statement(text: string): Statement<[object], Row> {
    return this.#statements.getOrInsertComputed(text, () => this.#db.prepare<[object], Row>(text));
  }
}

const isOfGroups = 'group_id IN (SELECT value FROM json_each(@groups))';

/** Columns that the statements of this class may return. */
interface Row {
  block: number;
  chapter: number | null;
  runs: Buffer;
  ofWorker?: Buffer;
  seq: number;
  count: number;
}

/** Returns the runs that are in the index entries of both the kind and the worker. */
function placesIn({ block, runs, ofWorker }: Row): number[] {
  const seqs = unpackPlaces(block, runs);
  if (ofWorker === undefined) return seqs;
  const those = new Set(unpackPlaces(block, ofWorker));
  return seqs.filter((seq) => those.has(seq));
}

/** Tables of live runs that are not on a worker. Blocked runs have a due time of their own. */
const queues = {
  ready: { seq: 'seq', rows: 'ready WHERE true', due: 'due_at', along: 'group' },
  waiting: {
    seq: 'seq',
    rows: 'waiting WHERE part IN (SELECT part FROM ownership)',
    due: 'due_at',
    along: 'time',
  },
  blocked: { seq: 'seq', rows: `${blockedRuns} WHERE true`, due: '', along: 'group' },
} as const;

/** Condition for the blocks in which runs have ended within the times of a filter. */
function blocksInTime(filter: InstanceFilter): string {
  return isTimed(filter) ? 'last_at >= @from AND first_at < @until' : 'true';
}

/** Condition for the blocks in which the worker may have run one of the kinds that a query selects. */
function blocksOnWorker(kinds: string): string {
  return `block <= (SELECT max((
      SELECT w.block FROM block_worker w LEFT JOIN block_worker_kinds k USING (worker_id, block)
        WHERE w.worker_id = worker.worker_id AND w.block <= @last
          AND (k.kinds IS NULL OR EXISTS (SELECT 1 FROM json_each(k.kinds) ran WHERE ran.value IN (${kinds})))
        ORDER BY w.block DESC LIMIT 1))
    FROM worker WHERE node_id = @worker AND EXISTS (${kinds}))`;
}

function isTimed({ from, until }: InstanceFilter): boolean {
  return from !== undefined || until !== undefined;
}
