import type { Database } from 'better-sqlite3';
import { systemClock } from '../../../../../shared/time/clock.ts';
import type { Transition } from '../../transitions.ts';
import { type Cutoff, cutoffOf, lastOfNext, removeRange, stepArrivals } from './purge.ts';

/** Minimum number of new jobs with which a commit deletes old ones. For fewer, the statements cost more than they save. */
const minAdmits = 100;
/** Arrivals that are deleted for each new job. More than one makes up for the small commits. */
const perAdmit = 1.125;
/** Minimum age of a cutoff: half of the shortest retention. A younger one shows that the clock was set back. */
const minAgeMs = 30_000;

/**
 * Lets large commits delete about as many old runs as they add. The new rows then take the pages that the old ones
 * free, so each page is written once. After a purge in a transaction of its own, it is written twice.
 */
export class Expiry {
  #cutoff: Cutoff | undefined;

  /** Allows commits to delete what `purge` would delete with these times. */
  allow(db: Database, before: number, waitMs: number, retentionMs: number): void {
    this.#cutoff = cutoffOf(db, before, waitMs, retentionMs);
  }

  /** Leaves the rest to the next purge. */
  stop(): void {
    this.#cutoff = undefined;
  }

  /** Deletes old runs for a large commit. Call this at the start of its transaction, before it reads the counters. */
  makeRoom(db: Database, transitions: readonly Transition[]): void {
    const cutoff = this.#cutoff;
    if (cutoff === undefined) return;
    // Runs that end from now on would count as old.
    if (systemClock.now() - cutoff.before < minAgeMs) return this.stop();
    const admits = transitions.reduce((count, { kind }) => count + (kind === 'admit' ? 1 : 0), 0);
    if (admits < minAdmits) return;
    const last = lastOfNext(db, Math.min(stepArrivals, Math.floor(admits * perAdmit)));
    if (last === undefined || last.cameAt >= cutoff.before || removeRange(db, last, cutoff) === undefined) this.stop();
  }
}
