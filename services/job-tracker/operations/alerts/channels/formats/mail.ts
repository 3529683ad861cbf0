import { domainToASCII } from 'node:url';
import type { Channel__Output } from '../../../../../../shared/grpc/generated/lts/v1/Channel.ts';
import { capText } from '../../../../../../shared/text/cap-text.ts';
import type { Notice } from '../notice.ts';
import { factLines, markOf, oneLine, senderOf, wordsOf } from './texts.ts';

const maxSubjectBytes = 250;

interface Mailbox {
  name: string;
  address: string;
}

/** A mail, in the terms of nodemailer. */
export interface Mail {
  from: Mailbox;
  to: Mailbox[];
  subject: string;
  date: Date;
  messageId: string;
  inReplyTo?: string;
  references?: string;
  headers: Record<string, string>;
  text: string;
  html: string;
}

export function mailOf(channel: Channel__Output, notice: Notice, now: number): Mail {
  const { mail_to: recipients, language } = channel;
  const sender = channel.mail_from || (recipients[0] ?? '');
  const domain = domainToASCII(sender.slice(sender.lastIndexOf('@') + 1)) || 'lts.invalid';
  const thread = `<${notice.threadId}@${domain}>`;
  // Mail programs would decode what follows =? as an encoded word (RFC 2047).
  const subject = oneLine(`[${senderOf(notice)}] ${notice.title}`).replaceAll('=?', '= ?');
  return {
    from: { name: senderOf(notice), address: sender },
    to: recipients.map((address) => ({ name: '', address })),
    subject: capText(subject, maxSubjectBytes, '…').text,
    date: new Date(now),
    messageId: `<${notice.id}@${domain}>`,
    ...(notice.threadId !== notice.id && { inReplyTo: thread, references: thread }),
    // Both keep absence notes from answering. Exchange obeys only the second.
    headers: { 'Auto-Submitted': 'auto-generated', 'X-Auto-Response-Suppress': 'All' },
    text: textOf(notice, language),
    html: htmlOf(notice, language),
  };
}

function textOf(notice: Notice, language: string): string {
  const { details, more, colon } = wordsOf(language);
  const items = notice.items.map((item) =>
    [
      oneLine(item.headline),
      // The indent keeps further lines of a value from passing for lines of the notice.
      ...factLines(item, language).map((fact) => `  ${linesOf(fact).join('\n      ')}`),
      ...(item.url === '' ? [] : [`  ${details}${colon}${item.url}`]),
    ].join('\n'),
  );
  const rest = notice.omitted > 0 ? [`${more(notice.omitted)} ${notice.consoleUrl}`.trim()] : [];
  return `${[...items, ...rest].join('\n\n')}\n`;
}

function htmlOf(notice: Notice, language: string): string {
  const { details, more } = wordsOf(language);
  const link = (url: string, label: string): string => (url === '' ? label : `<a href="${escape(url)}">${label}</a>`);
  const items = notice.items.map((item) =>
    [
      `${markOf(item)} <b>${escape(oneLine(item.headline))}</b>`,
      ...factLines(item, language).map((fact) => linesOf(fact).map(escape).join('<br>&emsp;')),
      ...(item.url === '' ? [] : [link(item.url, details)]),
    ].join('<br>\n'),
  );
  const rest = notice.omitted > 0 ? [link(notice.consoleUrl, more(notice.omitted))] : [];
  const paragraphs = [...items, ...rest].map((each) => `<p>${each}</p>\n`).join('');
  return `<!doctype html>\n<html lang="${language || 'en'}"><body style="font-family:sans-serif">\n${paragraphs}</body></html>\n`;
}

const linesOf = (text: string): string[] => text.split(/[\r\n]+/).map(oneLine);

const escape = (text: string): string => text.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
