import type { FeedItem__Output } from '../grpc/generated/lts/v1/FeedItem.ts';

/** A value that a runner has emitted. */
export interface FeedValueItem<Value = unknown> {
  kind: 'value';
  /** Place of the item, for the option `after`. */
  cursor: string;
  /** Number of the attempt, from 1. */
  attempt: number;
  /** Name of the durable step. Empty outside of steps. */
  step: string;
  value: Value;
}

/** The mark that an attempt, or a try of a step, starts or starts over. Discard the earlier values with this `step`. */
export interface FeedBeginItem extends Omit<FeedValueItem, 'kind' | 'value'> {
  kind: 'begin';
}

/** The last item of a feed. */
export interface FeedEndItem {
  kind: 'end';
  cursor: string;
  /** Final state of the run, such as SUCCEEDED. */
  state: string;
  /** First line of the error of a run that is FAILED or LOST. Otherwise empty. */
  message: string;
}

/** An item of a run's feed. */
export type FeedItem<Value = unknown> = FeedValueItem<Value> | FeedBeginItem | FeedEndItem;

/** Converts an item of the contract. */
export function feedItemOf({ kind, cursor, attempt, step, json, state, message }: FeedItem__Output): FeedItem {
  if (kind === 'FEED_ITEM_KIND_END')
    return { kind: 'end', cursor, state: state.slice('INSTANCE_STATE_'.length), message };
  if (kind === 'FEED_ITEM_KIND_BEGIN') return { kind: 'begin', cursor, attempt, step };
  return { kind: 'value', cursor, attempt, step, value: JSON.parse(json) };
}

/** Returns the JSON of `feedItemOf` on one line. The value keeps its text, so that large numbers stay exact. */
export function jsonOfItem(item: FeedItem__Output): string {
  if (item.kind !== 'FEED_ITEM_KIND_VALUE') return JSON.stringify(feedItemOf(item));
  const head = JSON.stringify({ kind: 'value', cursor: item.cursor, attempt: item.attempt, step: item.step });
  return `${head.slice(0, -1)},"value":${item.json.replaceAll(/[\r\n]/g, ' ')}}`;
}
