/* The rules by which an attempt goes on from a stored journal, and by which compensations are protected. */
import { derivedId, timeOfId } from '../../ids.ts';
import {
  hasFailedParts,
  isFailure,
  type Journal,
  type JournalEntry,
  obstacleAt,
  stateOfEntry,
  unsavedStepOf,
} from '../journal.ts';
import { applyRecord, type JournalRecord } from '../journal-chunks.ts';
import type { JournalFields } from './journal-records.ts';

/** The facts of the attempt that goes on. */
export interface ResumingAttempt {
  /** Id of its run. It differs from that in the journal if the run is a retry. */
  run: string;
  /** The failed steps that the retry has named. */
  fromSteps: readonly string[];
  retryTimes: number;
}

export interface ResumedJournal {
  fields: JournalFields;
  /** The records that the attempt appends first. */
  changes: JournalRecord[];
  /**
   * The steps that the code must reach before it begins anything new: those with `undoes`, in a retry also those after
   * the failure of a step, and all after an error outside of steps, whose place is not stored.
   */
  required: Set<string>;
}

/** Returns how an attempt goes on, or the message with which its run must fail. */
export function resumeJournal(
  stored: Journal | undefined,
  attempt: ResumingAttempt,
): ResumedJournal | { refusal: string } {
  const { run } = attempt;
  if (stored === undefined) return { fields: { key: run, run }, changes: [], required: new Set() };
  const isOwn = stored.run === run;
  const reopened = isOwn ? [] : attempt.fromSteps;
  const unsaved = isOwn ? stored.unsaved : unsavedStepOf(stored);
  if (unsaved !== undefined && !reopened.includes(unsaved))
    return { refusal: `${obstacleAt(stored, unsaved)}; to do so, retry this run with --force` };
  const changes = isOwn ? [] : changesForRetry(stored, reopened);
  const kept = new Map(stored.entries.map((entry) => [entry.name, { ...entry }]));
  for (const change of changes) applyRecord(kept, change);
  const entries = [...kept.values()];
  const hasFailedAtStep = stored.entries.some(
    ({ name, error, until }) => error && until === undefined && !kept.has(name),
  );
  const requiresAll = attempt.retryTimes > 0 || !(isOwn || hasFailedAtStep);
  const handlers = new Set(isOwn ? [] : entries.map(({ followedBy }) => followedBy));
  const done = entries.filter(
    (each) => each.signals === undefined && stateOfEntry(each) === 'SUCCEEDED' && !each.isOptional,
  );
  return {
    fields: { key: stored.key, run },
    changes,
    required: new Set(done.flatMap(({ name, undoes }) => (requiresAll || undoes || handlers.has(name) ? name : []))),
  };
}

/** Whether an entry is a failure or a timeout after which no step has begun. */
export function isUnfollowedFailure(entry: JournalEntry): boolean {
  return entry.followedBy === undefined && isFailure(entry);
}

/** A retry begins anew what has not ended, the failures on which no step has built, and those that it names. */
function changesForRetry({ entries }: Journal, reopened: readonly string[]): JournalRecord[] {
  const first = entries.findIndex(({ name }) => reopened.includes(name));
  return entries.flatMap((each, at): JournalRecord[] => {
    const { name } = each;
    if ((each.until !== undefined && each.error) || isUnfollowedFailure(each) || reopened.includes(name))
      return [{ name, change: null }];
    return first >= 0 && at > first ? [{ name, change: { isOptional: true } }] : [];
  });
}

/** Returns the error of a run whose code goes on without a required step. */
export function skippedStepText(name: string): string {
  return `the runner goes on without step ${name}, which has run and may have undone earlier work; let the code reach it first, and retry the run`;
}

/**
 * Returns the name for `failedAt`, if the tracker needs that to refuse a retry.
 *
 * @param step the step whose error has ended the run, if one has
 */
export function failedAtOf(entries: readonly JournalEntry[], step: string | undefined): string | undefined {
  const isCause = (each: JournalEntry): boolean =>
    each.name === step || (hasFailedParts(each) && (step === undefined || step === each.followedBy));
  return entries.find((each) => each.followedBy !== undefined && isCause(each))?.name;
}

/** Returns the idempotency key of a step. */
export function stepKeyOf({ key }: Pick<Journal, 'key'>, name: string): string {
  return derivedId(`${key}/${name}`, timeOfId(key));
}

export const foreignCheckpointText =
  'the checkpoint of the run is not that of durable steps; finish it with its former runner';
export const missingStepsText = 'the store lacks some steps of the run; check its work, and finish it by hand';
