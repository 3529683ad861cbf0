import type { QueuePlace } from '../grpc/pages.ts';

/** An entry to store. */
export interface NewEntry {
  /**
   * Unique id. A duplicate of a pending entry is ignored. A duplicate of a dead entry replaces it, at the end of the
   * queue.
   */
  id: string;
  /** The type of the entry, defined by its owner. */
  kind: string;
  /** The ordering key: entries with the same key are sent in order. */
  key: string;
  body: Buffer;
}

/** Derives a second key from an entry, whose entries are sent in order too. Undefined means none. Never throws. */
export type OrderKeyOf = (entry: Pick<NewEntry, 'kind' | 'body'>) => string | undefined;

/** Facts about a stored entry, without its body. */
export interface EntryInfo {
  /** Sequence number in the order of arrival. It only grows. */
  seq: number;
  id: string;
  kind: string;
  key: string;
  /** Process start that stored it. */
  incarnation: string;
  /** Wall time in milliseconds since 1970 UTC. */
  storedAt: number;
  dead: boolean;
  tries: number;
  lastError: string;
  /** Node id of the dead neighbour from whose store it came. Empty if this node stored it. */
  origin: string;
}

/** A stored entry with its body. */
export interface StoredEntry extends EntryInfo {
  body: Buffer;
}

/** The size of a FailStore. */
export interface FailStoreCounts {
  /** Number of entries, including dead ones. */
  entries: number;
  dead: number;
  /** Size that counts against the limit. */
  bytes: number;
}

/** The outcome of one try to send an entry. */
export interface EntryTry {
  id: string;
  error: string;
  /** Whether it was refused permanently. */
  dead: boolean;
}

/** The filter and limit of a list of entries. */
export interface ListOptions {
  deadOnly?: boolean;
  limit: number;
  after?: QueuePlace;
}
