/** Texts that several formats need. */
import type { Language } from '../../../../../../shared/problems/problem-texts.ts';
import type { Notice, NoticeItem } from '../notice.ts';

interface Words {
  details: string;
  more: (count: number) => string;
  colon: string;
}

const words: Readonly<Record<Language, Words>> = {
  en: { details: 'Details', more: (count) => `${count} more`, colon: ': ' },
  'zh-CN': { details: '详情', more: (count) => `另有 ${count} 项`, colon: '：' },
};

export const wordsOf = (language: string): Words => words[language as Language] ?? words.en;

const marks: Readonly<Record<string, string>> = { critical: '🔴', warning: '🟠', info: '🔵', solved: '✅' };

/** Returns the sign of an item's severity, or of its end. */
export const markOf = ({ solvedAt, labels }: NoticeItem): string =>
  marks[solvedAt > 0 ? 'solved' : (labels['severity'] ?? '')] ?? '🔵';

/** Names the sender. A chat robot that demands a keyword can be given "LTS". */
export const senderOf = ({ cluster }: Notice): string => (cluster === 'default' ? 'LTS' : `LTS ${cluster}`);

/** Joins the lines of a text, and removes control characters and those that change the direction of what follows. */
export const oneLine = (text: string): string => text.replaceAll(/[\s\p{Cc}\u202a-\u202e\u2066-\u2069]+/gu, ' ').trim();

/** Percent-encodes the characters that would end a link in markup. */
export const linkTarget = (url: string): string =>
  url.replaceAll(/[ "'()*<>\\`|]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

export const factLines = ({ facts }: NoticeItem, language: string): string[] =>
  facts.map(([name, value]) => `${name}${wordsOf(language).colon}${value}`);

/**
 * Replaces the characters with which a chat service makes mentions and links by their full-width forms. These services
 * have no reliable escapes.
 */
export const withoutMentions = (text: string): string => text.replaceAll(/[<>@]|:(?=\/\/)|(?<=\bwww)\./gi, fullWidth);

/** Does the same for the characters of Markdown. An underscore within a word is no markup, and stays. */
export const withoutMarkdown = (text: string): string =>
  withoutMentions(text).replaceAll(/[*[\\\]`~#]|&(?=\w+;)|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu, fullWidth);

const fullWidth = (character: string): string => String.fromCharCode(character.charCodeAt(0) + 0xfee0);
