import { LtsError } from '../errors/lts-error.ts';
import type { Channel__Output } from '../grpc/generated/lts/v1/Channel.ts';
import { headerForm } from '../job/check-headers.ts';
import { type FieldCheck, listOf, matching, refuse } from '../job/field-checks.ts';
import { hiddenValue } from '../job/hidden-value.ts';
import { languages } from '../problems/problem-texts.ts';
import { isBareReference, referencesIn, replaceReferences } from '../secrets/references.ts';
import { fillTemplate } from './body-template.ts';
import { orEmpty, word } from './field-checks.ts';
import type { CatalogKind } from './kind.ts';

export const channelFormats = [
  'mail',
  'webhook',
  'alertmanager',
  'slack',
  'dingtalk',
  'wecom',
  'feishu',
  'heartbeat',
] as const;
export type ChannelFormat = (typeof channelFormats)[number];

/** Whether a program gets the notices of a format, and follows incidents by their keys. */
export const isWebhook = (format: string): boolean => format === 'webhook' || format === 'alertmanager';

const ownHeader = /^(?:host|connection|content-length|transfer-encoding|idempotency-key|lts-signature)$/i;

const signedFormats: readonly string[] = ['webhook', 'alertmanager', 'dingtalk', 'feishu'];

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

const headersCheck: FieldCheck = (value, field) => {
  const isMap = typeof value === 'object' && value !== null && !Array.isArray(value) && Object.keys(value).length <= 20;
  if (!isMap) return refuse(field, hiddenValue, 'give at most 20 values by name');
  for (const [name, text] of Object.entries(value)) {
    if (!/^[\w-]{1,100}$/.test(name)) refuse(`a name in ${field}`, hiddenValue, 'use A-Z a-z 0-9 _ -');
    if (ownHeader.test(name)) refuse(`a name in ${field}`, name, 'the tracker sets that header');
    if (!headerForm.test(secretCheck(text, `${field}.${name}`) as string))
      refuse(`${field}.${name}`, hiddenValue, 'use printable characters of Latin-1');
  }
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
};

const templateCheck: FieldCheck = (value, field) => {
  if (typeof value !== 'string' || value.length > 16_384)
    return refuse(field, hiddenValue, 'give JSON as a text of at most 16,384 characters');
  if (value !== '' && value !== hiddenValue) fillTemplate(value, {}, () => '');
  return value;
};

const hasOwnRequest = ({ headers, body_template: template }: Channel__Output): boolean =>
  Object.keys(headers).length > 0 || template !== '';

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

function check(value: Channel__Output): void {
  const { format, url, mail_to: mailTo, mail_from: mailFrom, sign_with: signWith } = value;
  if (hasOwnRequest(value) && !isWebhook(format))
    refuse('format', format, 'headers and body_template need webhook or alertmanager');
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
    headers: headersCheck,
    body_template: templateCheck,
  },
  check,
  hidden: {
    url: hideUrl,
    sign_with: (key) => (isReference(key) ? key : hiddenValue),
    headers: (text) => (isBareReference(text) ? text : hiddenValue),
    // Some receivers take their key in the body.
    body_template: () => hiddenValue,
  },
};
