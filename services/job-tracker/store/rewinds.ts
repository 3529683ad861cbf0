import type { CatalogRow, CatalogStore } from './catalog/catalog-store.ts';

/** A loss of commits, which is a problem until a user acknowledges it. */
export interface Loss {
  noticedAt: number;
  /** Time of the last commit that survived. 0 if there is none. */
  lastCommitAt: number;
  /** False if nobody saw a commit that is missing now, and nobody can rule that out. */
  isCertain: boolean;
  /** Set if only the server has changed, and every owner had stopped cleanly before. */
  isRoutine?: true;
}

/** The store's record of its last restore or change of server. core/ownership/rewind-watch.ts describes the protocol. */
export interface RewindRecord {
  noticedAt: number;
  lastCommitAt: number;
  /** The epoch to which all partitions were raised. */
  epoch: number;
  /** An attempt of a lower epoch may have run although the store has no end of it. 0 if nothing was ever in doubt. */
  doubtedBelow: number;
  losses: Loss[];
  /**
   * By partition: the incarnation that held it at a change of server. That tracker empties its entries when it has found
   * its last write.
   */
  unconfirmed?: string[];
  /** Whether the last surviving write was synchronous, so that one tracker can confirm for all. */
  wasSafe?: boolean;
}

/** The place of the record in the catalog. */
export const rewindEntry = { kind: 'rewind', name: 'store' } as const;

/** The place of the replicas' certificate authority in the catalog. An adoption deletes it. */
export const authorityEntry = { kind: 'authority', name: 'replicas' } as const;

/** The findings of a probe that was refused. */
export interface Discontinuity {
  /** Whether the store is on another server, or was restored, and no tracker has accepted that yet. */
  hasMoved: boolean;
  /** The fate of the last write that the store confirmed to this process. */
  ownWrite: 'kept' | 'lost' | 'none';
  /** Whether the last surviving write waited for a standby. Later ones may not have. */
  wasSafe: boolean;
  /** Whether the store has come from a dump. */
  isRestored?: boolean;
  lastCommitAt: number;
}

/** The calls of a store that can go back in time while it is open. Both take effect in the order of the commits. */
export interface Continuity {
  /** Writes a mark, as each commit does. While this finds a discontinuity, commits and takes fail too. */
  probe(): Promise<Discontinuity | undefined>;
  /**
   * Stores the next revision of the record, raises all epochs to `epoch`, and continues with the store as it is now.
   * Returns false, and changes nothing, if the stored revision is not the one before.
   */
  accept(record: CatalogRow, epoch: number): Promise<boolean>;
  /** Returns the monotonic time at which the last successful call on the connection of the commits was sent. */
  lastSentAt?(): number;
  readonly timelines?: Timelines;
}

/** The number that grows with each promotion of a replica. */
export interface Timeline {
  /** The installation, store and adoption in which the number counts, in at most 64 characters. */
  origin: string;
  number: number;
}

export interface Timelines {
  /** Returns the timeline of the last server that this process has accepted, with the name of the database. */
  reached(): (Timeline & { database: string }) | undefined;
  /** Refuses servers below this timeline from now on, also those that are connected. */
  learn(timeline: Timeline): void;
  /** Records the reached timeline and later ones in the data folder. Called once the store is known to be the cluster's. */
  keep(): void;
}

/**
 * Steps of the epochs, which exceed the number of takeovers that a restore or a failover can have lost. Epochs stay below
 * 2^21, so there is room for some 200 restores or 2,000 failovers.
 */
export const epochSteps = { restore: 10_000, failover: 1_000 } as const;

const maxLosses = 10;
const noRewind: RewindRecord = { noticedAt: 0, lastCommitAt: 0, epoch: 0, doubtedBelow: 0, losses: [] };

export function rewindRecordOf(row: Pick<CatalogRow, 'body'> | undefined): RewindRecord {
  return row === undefined ? noRewind : (JSON.parse(row.body) as RewindRecord);
}

/** A restore or a change of server. */
export interface RewindEvent extends Pick<
  RewindRecord,
  'noticedAt' | 'lastCommitAt' | 'epoch' | 'unconfirmed' | 'wasSafe'
> {
  /** End of the lost time, if a tracker has worked on the former server after `noticedAt`. */
  lostUntil?: number;
  /** Whether commits were lost. From `possible` on, attempts are in doubt; from `unlikely` on, users are told. */
  loss: 'none' | 'possible' | 'unlikely' | 'likely' | 'certain';
}

/** Returns the next revision of the record after an event. */
export function afterRewind(row: CatalogRow | undefined, { loss, lostUntil = 0, ...event }: RewindEvent): CatalogRow {
  const before = rewindRecordOf(row);
  const { lastCommitAt } = event;
  const same = before.losses.find((each) => each.lastCommitAt === lastCommitAt);
  const noticedAt = Math.max(event.noticedAt, lostUntil, same?.noticedAt ?? 0);
  const others = before.losses.filter((each) => each !== same).slice(1 - maxLosses);
  const entry: Loss = {
    noticedAt,
    lastCommitAt,
    isCertain: loss === 'certain',
    ...(loss === 'unlikely' && { isRoutine: true }),
  };
  // A routine move must not replace the report of a restore.
  const isTold = loss === 'certain' || loss === 'likely' || (loss === 'unlikely' && same === undefined);
  return nextRevision(row, {
    ...event,
    doubtedBelow: loss === 'none' ? before.doubtedBelow : event.epoch,
    losses: isTold ? [...others, entry] : before.losses,
  });
}

/** Returns the next revision of the record, with only these losses. */
export function acknowledged(row: CatalogRow, losses: Loss[] = []): CatalogRow {
  return nextRevision(row, { ...rewindRecordOf(row), losses });
}

/** Returns the subject of the problem that reports a loss. */
export function subjectOf({ noticedAt }: Loss): string {
  return new Date(noticedAt).toISOString();
}

/** Removes the open loss with this subject, or all for the empty text, and returns them. */
export async function acknowledgeLosses(catalog: CatalogStore, subject = ''): Promise<Loss[]> {
  const row = await catalog.findEntry(rewindEntry.kind, rewindEntry.name);
  const { losses } = rewindRecordOf(row);
  const ended = losses.filter((loss) => subject === '' || subjectOf(loss) === subject);
  if (row === undefined || ended.length === 0) return [];
  const open = losses.filter((loss) => !ended.includes(loss));
  return (await catalog.putEntry(acknowledged(row, open), null)) ? ended : acknowledgeLosses(catalog, subject);
}

export function nextRevision(row: CatalogRow | undefined, record: RewindRecord): CatalogRow {
  const revision = (row?.revision ?? 0) + 1;
  return { ...rewindEntry, revision, changedAt: record.noticedAt, body: JSON.stringify(record) };
}
