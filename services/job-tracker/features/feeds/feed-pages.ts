import { invalidField } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { type FeedValue, weightOf } from '../../../../shared/feed/feed-limits.ts';
import type { FeedItem } from '../../../../shared/grpc/generated/lts/v1/FeedItem.ts';
import type { FeedRow, LogRow } from '../../store/log-and-feedback-rows.ts';

/** Consecutive values of one attempt. Each is stored as one row. */
export interface Batch {
  attempt: number;
  /** Number of the first value within the attempt, from 1. */
  first: number;
  values: readonly FeedValue[];
}

/**
 * The last item that a reader has. Value n of an attempt has the position 2n, and the mark before it 2n - 1. A
 * mark without a value has a number of its own.
 */
export interface Cursor {
  attempt: number;
  position: number;
}

export const endCursor = 'end';
export const rowsPerRead = 1_000;

/** Parses a cursor. Returns undefined for that of the end. Throws INVALID_ARGUMENT. */
export function cursorOf(text: string): Cursor | undefined {
  if (text === endCursor) return undefined;
  const [, attempt, position] = /^([1-9]\d{0,8})\.(\d{1,9})$/.exec(text || '1.0') ?? [];
  if (attempt !== undefined) return { attempt: Number(attempt), position: Number(position) };
  throw invalidField('after', `after is ${quoted(text)}; give the cursor of an item of this feed, or nothing`);
}

/** Returns the number of values of its attempt that lie before a cursor. */
export function valuesBefore({ position }: Cursor): number {
  return position >> 1;
}

export function lastNumberOf({ first, values }: Batch): number {
  return first + values.length - 1;
}

export function rowOf(id: string, batch: Batch, at: number): LogRow {
  const text = JSON.stringify(batch.values.map(({ json, step, begins }) => [json, step, Number(begins)]));
  return { id, attempt: batch.attempt, at, level: 'INFO', text, truncated: false, emitted: lastNumberOf(batch) };
}

export function batchOf({ attempt, emitted, text }: FeedRow): Batch {
  const stored = JSON.parse(text) as [string, string, number][];
  const values = stored.map(([json, step, begins]) => ({ json, step, begins: begins === 1 }));
  return { attempt, first: emitted - values.length + 1, values };
}

/**
 * Returns the items after a cursor, until they have used up `room`. A batch that was sent again may overlap with the one
 * before it, so each number is taken once.
 */
export function itemsAfter(batches: Iterable<Batch>, after: Cursor, room: { weight: number }): FeedItem[] {
  const items: FeedItem[] = [];
  let { attempt, position } = after;
  for (const batch of batches) {
    if (batch.attempt > attempt) [attempt, position] = [batch.attempt, 0];
    for (let i = Math.max(0, (position >> 1) + 1 - batch.first); i < batch.values.length; i++) {
      if (room.weight <= 0) return items;
      const value = batch.values[i] as FeedValue;
      const [{ json, step }, number] = [value, batch.first + i];
      if (json !== '' && (value.begins || number === 1) && position < 2 * number - 1)
        items.push({ kind: 'FEED_ITEM_KIND_BEGIN', cursor: `${attempt}.${2 * number - 1}`, attempt, step });
      position = 2 * number;
      const kind = json === '' ? 'FEED_ITEM_KIND_BEGIN' : 'FEED_ITEM_KIND_VALUE';
      items.push({ kind, cursor: `${attempt}.${position}`, attempt, step, json });
      room.weight -= weightOf(value);
    }
  }
  return items;
}
