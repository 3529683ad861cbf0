/** The custom bots of Feishu and Lark. Texts of jobs stand only in plain_text. */
import { createHmac } from 'node:crypto';
import type { Notice } from '../notice.ts';
import { fitNotice, hasAtMost } from './fit-notice.ts';
import { fieldsOf, type HttpFormat, rateLimited, type Refusal, refusalOfCode } from './format.ts';
import { factLines, markOf, senderOf, withoutMentions, wordsOf } from './texts.ts';

const maxBodyBytes = 20_000;

const colours: Readonly<Record<Notice['level'], string>> = {
  critical: 'red',
  warning: 'orange',
  info: 'blue',
  solved: 'green',
};

const refusals: Readonly<Record<number, Refusal>> = {
  // Feishu also throttles all bots around full and half hours.
  11232: rateLimited(30_000),
  19001: { remedy: 'the bot is removed or its address is mistyped; copy it again' },
  19021: { remedy: "put the bot's secret into sign_with, and check the clocks of the trackers" },
  19022: { remedy: "add the addresses of the trackers to the bot's list" },
  19024: { remedy: "add LTS to the bot's keywords" },
};

export const feishu: HttpFormat = {
  request({ signWith, language }, notice, now) {
    const timestamp = String(Math.floor(now / 1_000));
    // The time and the secret are the key, and the signed text is empty.
    const sign = createHmac('sha256', `${timestamp}\n${signWith}`).digest('base64');
    const head = { ...(signWith !== '' && { timestamp, sign }), msg_type: 'interactive' };
    const render = (shortened: Notice): string => JSON.stringify({ ...head, card: cardOf(shortened, language) });
    return { body: fitNotice(notice, render, hasAtMost(maxBodyBytes)) };
  },
  refusalIn(body) {
    // Older servers answer a success only with StatusCode.
    const { code, StatusCode: olderCode } = fieldsOf(body);
    return refusalOfCode(code ?? olderCode, 'Feishu', refusals);
  },
};

function cardOf(notice: Notice, language: string): object {
  const { details, more } = wordsOf(language);
  const items = notice.items.flatMap((item) => [
    { tag: 'div', text: plain([`${markOf(item)} ${item.headline}`, ...factLines(item, language)].join('\n')) },
    ...(item.url === '' ? [] : [button(details, item.url)]),
  ]);
  const rest = notice.omitted > 0 ? `${more(notice.omitted)} · ` : '';
  return {
    // A keyword of the bot is looked for in the title.
    header: { title: plain(`[${senderOf(notice)}] ${notice.title}`), template: colours[notice.level] },
    elements: [...items, { tag: 'note', elements: [plain(rest + senderOf(notice))] }],
  };
}

const plain = (text: string): object => ({ tag: 'plain_text', content: withoutMentions(text) });

const button = (label: string, url: string): object => ({
  tag: 'action',
  actions: [{ tag: 'button', text: plain(label), type: 'default', url }],
});
