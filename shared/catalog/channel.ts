import { LtsError } from '../errors/lts-error.js';
import type { Channel__Output } from '../grpc/generated/lts/v1/Channel.js';
import { type FieldCheck, listOf, matching, refuse } from '../job/field-checks.js';
import { hiddenValue } from '../job/hidden-value.js';
import { languages } from '../problems/problem-texts.js';
import { referencesIn, replaceReferences } from '../secrets/references.js';
import { orEmpty, word } from './field-checks.js';
import type { CatalogKind } from './kind.js';

export const channelFormats = ['mail', 'webhook', 'slack', 'dingtalk', 'wecom', 'feishu', 'heartbeat'] as const;
export type ChannelFormat = (typeof channelFormats)[number];

const signedFormats: readonly string[] = ['webhook', 'dingtalk', 'feishu'];

const mailAddressCheck = matching(
  /^[^\s\p{Cc}"(),:;<>@[\\\]]{1,64}@[\p{L}\p{N}][\p{L}\p{N}._-]{0,252}$/u,
  'give one mail address, such as ada@example.com',
  false,
);

/** Checks a text without showing it in the error. */
const secretCheck: FieldCheck = (value, field) => {
  if (typeof value === 'string' && value.length <= 4_096 && !/\p{Cc}/u.test(value)) return value;
  throw new LtsError('INVALID_ARGUMENT', `${field} is no text of one line with at most 4,096 characters`);
};

const isReference = (text: string): boolean =>
  referencesIn(text).length === 1 && replaceReferences(text, () => '') === '';

/** Parses the address of a channel whose secrets are filled in. Throws INVALID_ARGUMENT, without showing it. */
export function channelUrl(format: string, text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const schemes = format === 'mail' ? ['smtp:', 'smtps:'] : ['https:', 'http:'];
  // An unescaped / or # in a password turns the user into the host.
  const isCut = format === 'mail' && `${url?.pathname}${url?.search}${url?.hash}`.includes('@');
  if (url !== undefined && schemes.includes(url.protocol) && url.hostname !== '' && !isCut) return url;
  const form =
    format === 'mail'
      ? 'smtp://user:password@host:587 or smtps://…; write / # ? % in the password as %2F %23 %3F %25'
      : 'https://host/path';
  throw new LtsError('INVALID_ARGUMENT', `url is no address of a ${format} channel; give ${form}`);
}

function check({ format, url, mail_to: mailTo, mail_from: mailFrom, sign_with: signWith }: Channel__Output): void {
  if (referencesIn(url).length === 0) channelUrl(format, url);
  if (format === 'mail' && mailTo.length === 0) refuse('mail_to', mailTo, 'give at least one address');
  if (format !== 'mail' && (mailTo.length > 0 || mailFrom !== ''))
    refuse('format', format, 'mail_to and mail_from need the format mail');
  if (signWith !== '' && !signedFormats.includes(format))
    refuse('format', format, `sign_with needs one of ${signedFormats.join(', ')}`);
}

/** Keeps the scheme and the host of an address. Its user, path and query may be secrets. */
function hideUrl(text: string): string {
  if (isReference(text)) return text;
  const [, scheme, host] =
    /^(\w+):\/\/(?:[^/?#]*@)?((?:[\w.-]+|\[[\w.:]+\])(?::\d{1,5})?)(?:[/?#][^@]*)?$/.exec(text) ?? [];
  return host === undefined ? hiddenValue : `${scheme}://${host}/${hiddenValue}`;
}

export const channel: CatalogKind<Channel__Output> = {
  list: 'channels',
  plural: 'channels',
  since: '0.20.0',
  maxEntries: 200,
  read: ['read'],
  write: ['administer'],
  fields: {
    format: word(channelFormats),
    url: secretCheck,
    mail_to: listOf(mailAddressCheck, 50),
    mail_from: orEmpty(mailAddressCheck),
    sign_with: secretCheck,
    language: orEmpty(word(languages)),
  },
  check,
  hidden: { url: hideUrl, sign_with: (key) => (isReference(key) ? key : hiddenValue) },
};
