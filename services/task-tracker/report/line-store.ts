import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import type { LogLine } from '../../../shared/grpc/generated/lts/v1/LogLine.ts';
import { newId } from '../../../shared/ids.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { Outage } from '../../../shared/log/outage.ts';
import { systemClock } from '../../../shared/time/clock.ts';

/** A chunk of lines on this disk. */
export interface StoredLines {
  id: string;
  lines: LogLine[];
}

/** Keeps log lines on this disk, in chunks. */
export interface LineStore {
  /** Stores lines. Returns false if there is no room for them. */
  keep(lines: readonly LogLine[]): boolean;
  /** Returns the oldest chunk that was not handed out since the last rewind. */
  next(): StoredLines | undefined;
  /** Hands out all chunks again, from the oldest. */
  rewind(): void;
  forget(ids: readonly string[]): void;
  /** Includes the chunks of other incarnations that were added to the FailStore after `afterSeq`. */
  takeStored(afterSeq: number): void;
}

const kind = 'lines';

/** Lines in memory, up to a size, for a worker without a disk. */
export class MemoryLines implements LineStore {
  readonly #chunks = new Map<string, { lines: LogLine[]; bytes: number }>();
  /** Ids of the chunks that were not handed out since the last rewind, oldest first. */
  #unsent = new Set<string>();
  #freeBytes: number;

  constructor(maxBytes: number) {
    this.#freeBytes = maxBytes;
  }

  keep(lines: readonly LogLine[]): boolean {
    const bytes = Buffer.byteLength(JSON.stringify(lines));
    if (bytes > this.#freeBytes) return false;
    const id = newId();
    this.#freeBytes -= bytes;
    this.#chunks.set(id, { lines: [...lines], bytes });
    this.#unsent.add(id);
    return true;
  }

  next(): StoredLines | undefined {
    const [id] = this.#unsent;
    if (id === undefined) return undefined;
    this.#unsent.delete(id);
    return { id, lines: this.#chunks.get(id)?.lines ?? [] };
  }

  rewind(): void {
    this.#unsent = new Set(this.#chunks.keys());
  }

  forget(ids: readonly string[]): void {
    for (const id of ids) {
      this.#freeBytes += this.#chunks.get(id)?.bytes ?? 0;
      this.#chunks.delete(id);
      this.#unsent.delete(id);
    }
  }

  takeStored(): void {}
}

/** Lines in the FailStore, within a share of its size, so that they never displace results. */
export class FailStoreLines implements LineStore {
  readonly #store: FailStore;
  readonly #log: Logger;
  readonly #outage: Outage;
  readonly #maxBytes: number;
  /** Size of each stored chunk, by id. */
  readonly #sizes = new Map<string, number>();
  #bytes = 0;
  #after = 0;
  /** Whether no lines are stored after #after. */
  #exhausted = false;

  constructor(store: FailStore, maxBytes: number, log: Logger) {
    this.#store = store;
    this.#maxBytes = maxBytes;
    this.#log = log;
    this.#outage = new Outage(log, systemClock);
    this.takeStored(0);
  }

  takeStored(afterSeq: number): void {
    let after = afterSeq;
    for (let page = this.#store.pending(after, 100); page.length > 0; page = this.#store.pending(after, 100)) {
      for (const entry of page) {
        after = entry.seq;
        if (entry.kind === kind) this.#count(entry.id, entry.body.length);
      }
    }
  }

  keep(lines: readonly LogLine[]): boolean {
    const body = Buffer.from(JSON.stringify(lines));
    if (this.#bytes + body.length > this.#maxBytes) return false;
    const id = `${kind}/${newId()}`;
    try {
      this.#store.put([{ id, kind, key: kind, body }]);
    } catch (error) {
      this.#outage.count('failures');
      this.#outage.warn('failstore.failed', { kind, count: lines.length, error }, 'error');
      return false;
    }
    this.#count(id, body.length);
    this.#log.info('failstore.stored', { kind, count: lines.length, ...this.#outage.end() });
    return true;
  }

  next(): StoredLines | undefined {
    if (this.#exhausted || this.#sizes.size === 0) return undefined;
    for (;;) {
      const [entry] = this.#store.pending(this.#after, 1);
      if (entry === undefined) {
        this.#exhausted = true;
        return undefined;
      }
      this.#after = entry.seq;
      if (entry.kind !== kind) continue;
      try {
        return { id: entry.id, lines: JSON.parse(entry.body.toString('utf8')) as LogLine[] };
      } catch {
        this.#store.recordTry(entry.id, 'not log lines', true);
      }
    }
  }

  rewind(): void {
    this.#after = 0;
    this.#exhausted = false;
  }

  forget(ids: readonly string[]): void {
    try {
      this.#store.remove(ids);
      for (const id of ids) {
        this.#bytes -= this.#sizes.get(id) ?? 0;
        this.#sizes.delete(id);
      }
    } catch (error) {
      this.#log.error('failstore.failed', { kind, error });
    }
  }

  #count(id: string, bytes: number): void {
    this.#exhausted = false;
    this.#sizes.set(id, bytes);
    this.#bytes += bytes;
  }
}
