/* The stored form of a ledger (ledger.ts), and the changes that need no times. */
import type { PeriodRule } from '../../../../../shared/calendar/data-period.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { type SlotRange, SlotSet } from './slot-set.ts';

export type EnteredRun = [slot: number, id: string];

/** The JSON in `ScheduleRow.periods`. */
export interface StoredLedger {
  /** See `Slots.kind`. */
  kind: string;
  /** Hash of the fields that decide the time of each slot. Empty until the schedule has had times of its own. */
  timing: string;
  /** The rule of the job, for lists, which read no jobs. */
  rule?: PeriodRule | undefined;
  /** Time from which the ledger knows all runs. */
  since: number;
  /** Ranges of time in which this or an earlier schedule of the task has fired without a ledger. */
  unknown?: SlotRange[] | undefined;
  cursor: number;
  ran: SlotRange[];
  /** The last runs, oldest first. One whose outcome is unknown keeps its slot closed, whatever the others show. */
  runs?: EnteredRun[] | undefined;
  /** The last run with the schedule's data that was ahead of its slot's time. It does not answer the slot. */
  extra?: EnteredRun | undefined;
  /** Slots whose run of an earlier schedule has left them open. Any run for one answers it. */
  reopened?: SlotRange[] | undefined;
  /** Slots that were run again on request. A failure among their runs does not show that all have failed. */
  repeated?: SlotRange[] | undefined;
  /** The slots with a run from before a change of the kind, by kind, in case it is changed back. */
  others?: Record<string, SlotRange[]> | undefined;
  /** Slots from the cursor on that are answered without a run. */
  passed: SlotRange[];
  /** Slots that are still to be listed as MISSED, with the reason. */
  lost: SlotRange[];
  reason?: string | undefined;
  /** The times of the row after the last fire that wrote the ledger. */
  nextAt: number;
  lastAt?: number | undefined;
  /** Time of the last fire for overdue slots. Times up to it wait for their runs, and are not discarded. */
  caughtUpAt?: number | undefined;
}

/** The part of a ledger that outlasts a change of its kind, and its schedule. */
export interface Inherited extends Pick<StoredLedger, 'unknown' | 'ran' | 'runs' | 'reopened' | 'repeated' | 'others'> {
  /** The slot that an earlier schedule would have answered next. */
  pending?: number | undefined;
}

const maxOtherKinds = 4;
/** Maximum ranges of slots with a run. Beyond it, old gaps count as run, so that a backfill repeats nothing. */
export const maxRanges = 100;
export const maxEnteredRuns = 5;

export function parseLedger(text: string | undefined): StoredLedger | undefined {
  return text === undefined ? undefined : (JSON.parse(text) as StoredLedger);
}

/** Returns what a ledger passes on to one of this kind. */
export function inheritedFrom(stored: StoredLedger | undefined, kind: string): Inherited {
  if (stored === undefined) return { ran: [] };
  if (stored.kind === kind)
    return {
      unknown: stored.unknown,
      ran: stored.ran,
      runs: stored.runs,
      reopened: stored.reopened,
      repeated: stored.repeated,
      others: stored.others,
    };
  const { [kind]: ran = [], ...all } = { ...stored.others, [stored.kind]: stored.ran };
  const others = Object.entries(all).filter(([, ranges]) => ranges.length > 0);
  return {
    unknown: stored.unknown,
    ran,
    others: others.length > 0 ? Object.fromEntries(others.slice(-maxOtherKinds)) : undefined,
  };
}

/** Whether a schedule has made runs that its ledger lacks. */
export function hasUnknownRuns({ lastAt, periods }: ScheduleRow): boolean {
  return lastAt !== undefined && lastAt > (parseLedger(periods)?.lastAt ?? -1);
}

/** Returns the ledger of a schedule without times for periods of this kind, with further slots that have had a run. */
export function followerLedger(text: string, kind: string, now: number, further: readonly SlotRange[]): string {
  const stored = parseLedger(text);
  const inherited = inheritedFrom(stored, kind);
  const ran = new SlotSet(inherited.ran);
  for (const range of further) ran.add(...range);
  return untimedLedger(kind, { ...inherited, ran: ran.ranges }, now, stored?.kind === kind ? stored : undefined);
}

export function withRun(text: string, [slot, id]: EnteredRun): string {
  const stored = parseLedger(text);
  const ran = new SlotSet(stored?.ran);
  ran.add(slot);
  ran.limit(maxRanges);
  return JSON.stringify({ ...stored, ran: ran.ranges, runs: newestEntered(stored?.runs, [[slot, id]]) });
}

/** Joins lists of runs, oldest first, and keeps the newest ones. */
export function newestEntered(earlier: readonly EnteredRun[] = [], later: readonly EnteredRun[] = []): EnteredRun[] {
  return [...new Map([...earlier, ...later].map((run) => [run.join(), run])).values()].slice(-maxEnteredRuns);
}

export function withRepeated(text: string, slot: number): string {
  const stored = parseLedger(text);
  const repeated = new SlotSet(stored?.repeated);
  repeated.add(slot);
  repeated.limit(maxRanges);
  return JSON.stringify({ ...stored, repeated: repeated.ranges });
}

/** Returns a ledger that has only the periods with a run. */
export function untimedLedger(
  kind: string,
  { unknown, ran, runs, reopened, repeated, others }: Inherited,
  since: number,
  kept?: StoredLedger,
): string {
  const untimed = {
    kind,
    timing: '',
    unknown,
    cursor: 0,
    ran,
    runs,
    reopened,
    repeated,
    others,
    passed: [],
    lost: [],
    nextAt: 0,
  };
  return JSON.stringify({ since, ...kept, ...untimed } satisfies StoredLedger);
}
