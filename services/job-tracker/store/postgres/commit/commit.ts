import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { CommitFailed } from '../../commit-failed.ts';
import type { CommitBatch } from '../../queue-store.ts';
import type { Outcome, Transition } from '../../transitions.ts';
import { arrayText, numbersText } from './array-text.ts';
import { BatchNames } from './batch-names.ts';
import { isClash, outcomesOf, type OutcomeRow } from './outcomes.ts';
import { roundsOf } from './rounds.ts';
import { rowBytes } from './row-bytes.ts';
import { roundRow, workerNameRow } from './rows.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { refused } from '../../common/refused.ts';
import { own } from '../function-sets.ts';
import { PgFailure } from '../pg-errors.ts';
import type { WriteMarks } from '../write-marks.ts';

/** Maximum transitions of a commit. It has 8,192 numbers for owed results, two for each transition. */
const maxTransitions = 4_095;

/** functions/commit/commit.sql describes the arguments. Evaluating the last one marks the write before the commit begins. */
export const commitText = `SELECT * FROM ${own}commit(
  p_parts => $1, p_epochs => $2, p_groups => $3, p_group_parts => $4, p_clients => $5, p_workers => $6, p_used_at => $7, p_rounds => $8,
  p_careful => CASE WHEN lts.mark_write($10, $11, $12) THEN $9::boolean END)`;

/** Returns the values of `commitText` up to the mark. */
function commitValues({ epochs, transitions }: CommitBatch, isCareful: boolean): unknown[] {
  const sorted = epochs.toSorted((a, b) => a.partition - b.partition);
  const names = new BatchNames();
  const rounds = roundsOf(transitions, names);
  return [
    numbersText(sorted.map(({ partition }) => partition)),
    numbersText(sorted.map(({ epoch }) => epoch)),
    arrayText(names.groups.keys()),
    numbersText(names.groupPartitions),
    arrayText(names.clients.keys()),
    rowBytes(workerNameRow, names.workers),
    names.workersUsedAt,
    rowBytes(roundRow, rounds),
    isCareful,
  ];
}

/**
 * Applies a batch in one statement. When its data make that fail, the batch is cut in halves, each a commit of its own,
 * until the faulty transition is alone and is refused. Rejects with CommitFailed.
 */
export async function commit(
  query: RunStatement,
  batch: CommitBatch,
  clashes: Clashes,
  marks: WriteMarks,
): Promise<Outcome[]> {
  refuseUnfit(batch);
  const work = new Commit(query, batch.epochs, clashes, marks);
  try {
    return await work.apply(batch);
  } catch (error) {
    throw work.failed(error);
  }
}

/** Number of careful commits after a clash. */
const carefulCommits = 100;

/**
 * Remembers whether admits have recently found ids or tasks in use. Without such clashes the server inserts rows
 * without a lookup first; a clash then costs it a second insertion.
 */
export class Clashes {
  #careful = 0;

  get areLikely(): boolean {
    return this.#careful > 0;
  }

  record(rows: readonly OutcomeRow[]): void {
    if (rows.some(isClash)) this.#careful = carefulCommits;
    else if (this.#careful > 0) this.#careful--;
  }
}

class Commit {
  readonly #query: RunStatement;
  readonly #epochs: CommitBatch['epochs'];
  readonly #clashes: Clashes;
  readonly #marks: WriteMarks;
  /** Whether a half of the batch is stored. */
  #isStored = false;

  constructor(query: RunStatement, epochs: CommitBatch['epochs'], clashes: Clashes, marks: WriteMarks) {
    this.#query = query;
    this.#epochs = epochs;
    this.#clashes = clashes;
    this.#marks = marks;
  }

  async apply(batch: CommitBatch): Promise<Outcome[]> {
    try {
      const mark = this.#marks.next();
      const values = [...commitValues(batch, this.#clashes.areLikely), ...mark];
      const { rows } = await this.#query<OutcomeRow>(commitText, values);
      this.#marks.confirm(mark);
      this.#isStored = true;
      this.#clashes.record(rows);
      return outcomesOf(batch.transitions, rows);
    } catch (error) {
      if (!(error instanceof PgFailure) || error.kind !== 'data') throw error;
      if (error.sqlState === forgottenState) return this.#applyKnown(batch, forgottenIds(error));
      return this.#split(batch, error);
    }
  }

  /** Applies the batch without the ids that the server may have forgotten. The server has named all of them. */
  async #applyKnown({ transitions }: CommitBatch, ids: ReadonlySet<string>): Promise<Outcome[]> {
    const outcomes = transitions.map((t) => forgotten(t, ids));
    const known = transitions.filter((_, i) => outcomes[i] === undefined);
    if (known.length === transitions.length) throw new Error(`the store has forgotten ids that nobody has sent`);
    const applied = known.length === 0 ? [] : await this.apply({ epochs: this.#epochs, transitions: known });
    return outcomes.map((outcome) => outcome ?? (applied.shift() as Outcome));
  }

  async #split({ transitions }: CommitBatch, failure: PgFailure): Promise<Outcome[]> {
    const [first] = transitions;
    if (first !== undefined && transitions.length === 1) return [refused(first, failure)];
    const middle = transitions.length >> 1;
    const before = await this.apply({ epochs: this.#epochs, transitions: transitions.slice(0, middle) });
    return [...before, ...(await this.apply({ epochs: this.#epochs, transitions: transitions.slice(middle) }))];
  }

  failed(error: unknown): CommitFailed {
    // The error came after the server's answer, so the batch may be stored.
    if (!(error instanceof PgFailure))
      return new CommitFailed(
        'STORE_FAILED',
        `the outcome of a commit cannot be read: ${messageOf(error)}`,
        false,
        error,
      );
    const { reason, message } = error;
    const known =
      reason === 'STORE_LOCKED' || reason === 'STALE_EPOCH' || reason === 'DISK_LOW' ? reason : 'STORE_FAILED';
    // After a rewind, the owner must reload as after an unknown outcome.
    return new CommitFailed(known, message, error.rolledBack && !this.#isStored && error.kind !== 'rewound', error);
  }
}

/** SQLSTATE that own.check_known raises. */
const forgottenState = '22LT1';

function forgottenIds({ cause }: PgFailure): ReadonlySet<string> {
  return new Set(((cause as { detail?: string } | undefined)?.detail ?? '').split(' '));
}

/** The outcome of a transition whose own id is one of these. */
function forgotten(t: Transition, ids: ReadonlySet<string>): Outcome | undefined {
  if ((t.kind === 'admit' || t.kind === 'enroll') && ids.has(t.id)) return { kind: t.kind, result: 'forgotten' };
  if (t.kind === 'fire' && t.from === undefined && t.runs.some(({ id }) => ids.has(id)))
    return { kind: 'fire', applied: false, again: false, forgotten: true, runs: [] };
  return undefined;
}

function refuseUnfit({ epochs, transitions }: CommitBatch): void {
  if (transitions.length > maxTransitions) {
    throw new CommitFailed(
      'STORE_FAILED',
      `a commit brings ${transitions.length} transitions, at most ${maxTransitions} are possible`,
      true,
    );
  }
  const held = new Set(epochs.map(({ partition }) => partition));
  const foreign = transitions.find(({ partition }) => !held.has(partition));
  if (foreign === undefined) return;
  throw new CommitFailed(
    'STORE_FAILED',
    `a transition touches partition ${foreign.partition}, but the commit brings no epoch for it`,
    true,
  );
}
