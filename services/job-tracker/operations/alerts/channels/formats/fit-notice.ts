import { capText } from '../../../../../../shared/text/cap-text.ts';
import type { Notice, NoticeItem } from '../notice.ts';
import { oneLine } from './texts.ts';

/** Maximum number of items in a chat message. Slack takes 50 blocks, and an item needs two. */
const maxItems = 20;
/** Maximum size of a headline and of a fact. */
const maxTextBytes = 800;
/** Maximum size of a link. A longer one is replaced with the address of the console. */
const maxLinkBytes = 2_000;

/**
 * Renders as much of a notice as fits, with each text on one line. Drops items from the end and counts them in
 * `omitted`. Then it shortens the texts of the first item, whose headline and link always stay.
 */
export function fitNotice<T>(notice: Notice, render: (shortened: Notice) => T, fits: (rendered: T) => boolean): T {
  let count = Math.min(notice.items.length, maxItems);
  let textBytes = maxTextBytes;
  for (;;) {
    const rendered = render(shorten(notice, count, textBytes));
    if (fits(rendered) || textBytes <= 25) return rendered;
    if (count > 1) count--;
    else textBytes /= 2;
  }
}

function shorten(notice: Notice, count: number, textBytes: number): Notice {
  const cut = (text: string): string => capText(oneLine(text), textBytes, '…').text;
  const items = notice.items.slice(0, count).map((item): NoticeItem => ({
    ...item,
    headline: cut(item.headline),
    facts: item.facts.map(([name, value]) => [name, cut(value)]),
    url: Buffer.byteLength(item.url) > maxLinkBytes ? notice.consoleUrl : item.url,
  }));
  return { ...notice, title: cut(notice.title), items, omitted: notice.omitted + notice.items.length - count };
}

export const hasAtMost =
  (maxBytes: number) =>
  (text: string): boolean =>
    Buffer.byteLength(text) <= maxBytes;
