import { useEffect, useState } from 'preact/hooks';
import { call } from './call.ts';
import { num, type Response } from './calls.ts';

type Item = NonNullable<Response<'JobService/ReadFeed'>['items']>[number];

/** The values of the last attempt or try of a step. */
export interface FeedPart {
  step: string;
  attempt: number;
  /** Texts are joined, and any other value is a line of JSON. */
  text: string;
  /** Whether the beginning of the text is left out. */
  isCut: boolean;
}

/** Characters that a page keeps of each step, and the number of steps. */
const kept = { chars: 50_000, parts: 100 };
const waitMs = 10_000;
/** Least time between two reads, so that a fast feed does not keep the page busy. */
const paceMs = 50;
const retryMs = 2_000;

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

function withItems(earlier: readonly FeedPart[], items: readonly Item[]): FeedPart[] {
  const parts = new Map(earlier.map((part) => [part.step, { ...part }]));
  for (const { kind, step = '', attempt, json = '' } of items) {
    if (kind === 'FEED_ITEM_KIND_END') continue;
    if (kind === 'FEED_ITEM_KIND_BEGIN') parts.delete(step);
    const part = parts.get(step) ?? { step, attempt: num(attempt), text: '', isCut: false };
    if (json !== '') part.text += json.startsWith('"') ? (JSON.parse(json) as string) : `${json}\n`;
    parts.set(step, part);
  }
  return [...parts.values()]
    .slice(-kept.parts)
    .map((part) =>
      part.text.length > kept.chars ? { ...part, text: part.text.slice(-kept.chars), isCut: true } : part,
    );
}

/** Follows the feed of a run. Only a visible page holds a call open, because a browser has few connections for all tabs. */
export function useFeed(id: string, group: string): readonly FeedPart[] {
  const [parts, setParts] = useState<readonly FeedPart[]>([]);
  useEffect(() => {
    const left = new AbortController();
    const follow = async (): Promise<void> => {
      for (let after = ''; !left.signal.aborted;) {
        const request = { instance_id: id, node_group: group, after, wait: document.hidden ? 0 : waitMs };
        const page = await call('JobService/ReadFeed', request, left.signal).catch(() => undefined);
        const items = page?.items ?? [];
        if (items.length > 0) setParts((earlier) => withItems(earlier, items));
        if (page?.ended) return;
        after = items.at(-1)?.cursor ?? after;
        await pause(page === undefined || document.hidden ? retryMs : paceMs);
      }
    };
    void follow();
    return () => left.abort();
  }, [id]);
  return parts;
}
