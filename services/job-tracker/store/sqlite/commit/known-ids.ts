import { idFromBytes, idToBytes, timeOfId } from '../../../../../shared/ids.ts';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { ignoredCode } from '../../common/codes.ts';
import { sameJob } from '../../common/same-job.ts';
import { firstAnswers } from '../../request-store.ts';
import { endWaiting } from './ended-row.ts';
import { noCounts, type WriterState } from './writer-state.ts';

/**
 * Minimum age of forgotten ids. Removal by size spares ids younger than a minute, so a later bound comes from a clock
 * that was ahead. It counts as this old, and the store never refuses new ids.
 */
const youngestForgottenMs = 30_000;

/** Stored in `instance.answer`: the first answer to an id. */
export const answers = { accepted: 0, replaced: 1, duplicate: 2, scheduleAccepted: 3, scheduleReplaced: 4 } as const;

type AnsweredAgain =
  | { result: 'conflict' }
  | { result: 'again'; first: (typeof firstAnswers)[number]; existingId: string };

/** Returns the answer to an id that is already stored. */
export function answerAgain(w: WriterState, { id, job }: { id: string; job: Buffer }): AnsweredAgain {
  const known = w.sql.instanceById.get(id);
  if (known === undefined) throw new Error(`id ${id} conflicts but is not stored`);
  if (!sameJob(known.job, job)) return { result: 'conflict' };
  const first = firstAnswers[known.answer] ?? 'accepted';
  return { result: 'again', first, existingId: known.related === null ? '' : idFromBytes(known.related) };
}

/** Whether the id may have been stored and then deleted to free space. */
export function isForgotten({ knownSince, sql }: WriterState, id: string): boolean {
  return (
    knownSince > 0 &&
    timeOfId(id) < Math.min(knownSince, systemClock.now() - youngestForgottenMs) &&
    sql.seqById.get(id) === undefined
  );
}

/** Ignores a duplicate. Its id stays as an ended row if the client made it, because only then it can be repeated. */
export function ignore(
  w: WriterState,
  { clientId, createdAt }: { clientId: boolean; createdAt: number },
  seq: number,
  existingId: string,
): void {
  if (clientId) {
    w.sql.answered.run(answers.duplicate, idToBytes(existingId), seq);
    keepIdOnly(w, seq, createdAt);
  } else forget(w, seq);
}

/** Deletes the newest arrival as if it had never come. */
export function forget(w: WriterState, seq: number): void {
  w.sql.removeInstance.run(seq);
  w.lastSeq = seq - 1;
}

/** Keeps only the id of the row, until it is purged. */
export function keepIdOnly(w: WriterState, seq: number, at: number): void {
  endWaiting(w, seq, { ...noCounts, state: ignoredCode, at, message: '', owed: null });
}

/** Returns the id of a submission. */
export function storedId(w: WriterState, seq: number): string {
  const id = w.sql.idOf.get(seq);
  if (id === undefined) throw new Error(`${seq} is in use but not stored`);
  return idFromBytes(id);
}
