import type { Notice } from '../notice.ts';
import { factLines, linkTarget, markOf, senderOf, withoutMarkdown, wordsOf } from './texts.ts';

/**
 * Renders a notice in the Markdown that DingTalk and WeCom share. No text of a job begins a line.
 *
 * @param lineBreak the break between the lines of an item
 */
export function markdownOf(notice: Notice, language: string, lineBreak: string): string {
  const { details, more } = wordsOf(language);
  const link = (url: string, label: string): string => (url === '' ? label : `[${label}](${linkTarget(url)})`);
  const items = notice.items.map((item) =>
    [
      `${markOf(item)} **${withoutMarkdown(item.headline)}**`,
      ...factLines(item, language).map(withoutMarkdown),
      ...(item.url === '' ? [] : [link(item.url, details)]),
    ].join(lineBreak),
  );
  const rest = notice.omitted > 0 ? `${link(notice.consoleUrl, more(notice.omitted))} · ` : '';
  return [...items, rest + senderOf(notice)].join('\n\n');
}
