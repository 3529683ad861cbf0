/*
 * The state of a run: its checkpoint and its signals. `start` and `reassign` return it. It stays with the ended run,
 * and a new run can begin with a state. A success empties the checkpoint, so that the row only shows that there was one.
 * The journal of a durable run stays after a success, and each save of it is progress, which resets the count of losses.
 *
 * A run sleeps as a waiting row whose last attempt ended with SLEEPS. A signal makes such a row due, and the next
 * `promote` makes it ready like any other. A signal that comes after the start of an attempt sets `has_unseen`, which
 * makes the sleep of that attempt end at once. Only `start` clears it: the worker of a reassigned
 * attempt may have its first task after all. So no signal is slept through, and a runner must bear a needless wake.
 *
 * A suspension spares the sleepers of its schedule. `promote` parks one that becomes due meanwhile, and the resume or an
 * active replacement of the schedule makes it due again.
 */

import type { EarlierJournal, JournalChange } from './journal-store.ts';

/** Due time of a parked sleeper. It follows `heldUntil` and `heldByKeyUntil`. */
export const parkedUntil = 8_640_000_000_000_002;

export interface RunState {
  /** Empty means none. */
  checkpoint: string;
  signals: Record<string, string>;
  /** Only in the state of a new run. */
  earlier?: EarlierJournal;
}

/** Stores a checkpoint, if the attempt with this fence is the current one and has not saved with this number or a higher one. */
export interface Save {
  kind: 'save';
  partition: number;
  nodeGroup: string;
  id: string;
  fence: number;
  sequence: number;
  value: string;
  journal?: JournalChange | undefined;
}

export interface SaveOutcome {
  kind: 'save';
  /** False if the attempt is not the current one. */
  isCurrent: boolean;
  /** Set if the save on which this one builds is missing. */
  hasGap?: true;
}

/** Stores a signal in the current instance of a task, and makes it due if it sleeps. */
export interface Signal {
  kind: 'signal';
  partition: number;
  nodeGroup: string;
  id: string;
  name: string;
  value: string;
  /** Whether the run is a wait for this signal. It then takes it only before it is due, and becomes due. */
  endsWait: boolean;
  at: number;
}

/** The results of a signal. functions/runs/signal.sql returns their positions. */
export const signalResults = ['refused', 'stored', 'woke', 'known', 'full'] as const;

export interface SignalOutcome {
  kind: 'signal';
  /**
   * `refused`: the run is unknown, blocked or has ended, or its wait is over. `woke`: stored, and the run is due now.
   * `known`: it has this name already. `full`: it would have too many signals, or too large ones.
   */
  result: (typeof signalResults)[number];
  /** `known`: the stored value. */
  value?: string | undefined;
}

/** `known`: the run, live or ended, has this name and id. `full`: it has too many unread messages. */
export interface MessageOutcome extends Pick<SignalOutcome, 'result'> {
  kind: 'message';
}

/** Removes names from the `unseenSignals` of a run, live or ended. A stored signal adds its name there. */
export interface See {
  kind: 'see';
  partition: number;
  nodeGroup: string;
  id: string;
  names: string[];
}
