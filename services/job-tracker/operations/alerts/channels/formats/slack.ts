/** Slack's incoming webhooks. Texts of jobs stand only in plain_text, in which Slack looks for no markup or links. */
import type { Notice } from '../notice.ts';
import { fitNotice, hasAtMost } from './fit-notice.ts';
import { type HttpFormat, unexpectedAnswer } from './format.ts';
import { factLines, linkTarget, markOf, senderOf, withoutMarkdown, wordsOf } from './texts.ts';

const maxBlockCharacters = 3_000;
/** Slack names no limit for all blocks together, but refuses messages of about 13,000 characters. */
const maxBodyBytes = 12_000;

const remedies: readonly [RegExp, string][] = [
  [/^(?:channel_is_archived|channel_not_found)/, 'make a new webhook for a channel that exists'],
  [/^(?:invalid_token|no_service|no_team|team_disabled)/, 'the webhook is removed or mistyped; copy its address again'],
  [
    /^(?:action_prohibited|posting_to_general_channel_denied)/,
    'ask an administrator of Slack to let the app post there',
  ],
];

export const slack: HttpFormat = {
  request({ language }, notice) {
    const message = fitNotice(
      notice,
      (shortened) => messageOf(shortened, language),
      (each) =>
        hasAtMost(maxBodyBytes)(JSON.stringify(each)) &&
        each.blocks.every((block) => !('text' in block) || block.text.text.length <= maxBlockCharacters),
    );
    return { body: JSON.stringify(message) };
  },
  refusalIn(body) {
    if (body.trim() === 'ok') return undefined;
    const [, remedy] = remedies.find(([pattern]) => pattern.test(body)) ?? [];
    return remedy === undefined ? unexpectedAnswer('Slack') : { remedy };
  },
};

function messageOf(notice: Notice, language: string) {
  const { details, more } = wordsOf(language);
  const link = (url: string, label: string): string => (url === '' ? label : `<${escape(linkTarget(url))}|${label}>`);
  const blocks = notice.items.flatMap((item) => [
    section([`${markOf(item)} ${item.headline}`, ...factLines(item, language)].join('\n')),
    ...(item.url === '' ? [] : [context(link(item.url, details))]),
  ]);
  const [first] = notice.items;
  const rest = notice.omitted > 0 ? `${link(notice.consoleUrl, more(notice.omitted))} · ` : '';
  return {
    // The text of the notification on a phone, and all that Mattermost shows.
    text: escape(
      [
        ...[notice.title, ...(first ? factLines(first, language) : [])].map(withoutMarkdown),
        linkTarget(first?.url ?? ''),
      ]
        .join('\n')
        .trim(),
    ),
    mrkdwn: false,
    unfurl_links: false,
    blocks: [...blocks, context(rest + senderOf(notice))],
  };
}

const escape = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

const section = (text: string) => ({ type: 'section', text: { type: 'plain_text', text: escape(text), emoji: false } });

const context = (text: string) => ({ type: 'context', elements: [{ type: 'mrkdwn', text, verbatim: true }] });
