import { unescape as percentDecoded } from 'node:querystring';

/** Minimum length of a masked text. Masking shorter ones would blot out ordinary words. */
export const minSecretCharacters = 4;
/** Maximum number of URLs in one value whose passwords are masked separately. */
const maxUrls = 16;
/** Widths at which `base64` and `openssl base64` break their lines. */
const base64Widths = [76, 64];

/** The forms in which a secret value can appear in output. Escapes within them are found by mask.ts. */
export function formsOf(value: string): string[] {
  const wholes = [value, value.trim(), ...credentialsIn(value)].filter(isLongEnough);
  const lines = value.split(/[\r\n]+/).map((line) => line.trim());
  return [...new Set([...wholes, ...lines, ...wholes.flatMap(encodedForms)])].filter(isLongEnough);
}

const isLongEnough = (text: string): boolean => text.length >= minSecretCharacters;

/** The passwords of addresses such as postgres://user:password@host, as written and decoded. */
export function urlPasswordsIn(value: string): string[] {
  const passwords = [...value.matchAll(/:\/\/[^\s:/]*:([^\s/]+)@/g)].map(([, password = '']) => password);
  return passwords.slice(0, maxUrls).flatMap((password) => [password, percentDecoded(password)]);
}

/** Parts of a value that are secret by themselves. */
function credentialsIn(value: string): string[] {
  const [, scheme = '', token] = /^(bearer|basic|token|apikey) +(\S+)$/i.exec(value.trim()) ?? [];
  if (token === undefined) return urlPasswordsIn(value);
  const pair = scheme.toLowerCase() === 'basic' ? Buffer.from(token, 'base64').toString() : '';
  return pair.includes(':') ? [token, pair, pair.slice(pair.indexOf(':') + 1)] : [token];
}

function encodedForms(value: string): string[] {
  const bytes = Buffer.from(value);
  return [
    // mask.ts undoes one escape, so with these it finds a value that was escaped twice.
    encodeURIComponent(bytes.toString()),
    JSON.stringify(value).slice(1, -1),
    // Headers are Latin-1, and most bodies UTF-8.
    bytes.toString('latin1'),
    Buffer.from(value, 'latin1').toString(),
    ...base64Forms(bytes).flatMap((form) => [form, form.replaceAll('+', '-').replaceAll('/', '_')]),
  ];
}

/** Base64 of the value alone, and within longer data, where it can begin at each of the three bytes of a group. */
function base64Forms(bytes: Buffer): string[] {
  const [alone = '', ...shifted] = [0, 1, 2].map((shift) => {
    const encoded = Buffer.concat([Buffer.alloc(shift), bytes]).toString('base64');
    // The characters at both ends have bits of the neighbours.
    return encoded.slice(Math.ceil((shift * 4) / 3), Math.floor(((shift + bytes.length) * 4) / 3));
  });
  const lines = base64Widths.flatMap((width) => alone.match(new RegExp(`.{1,${width}}`, 'g')) ?? []);
  return [bytes.toString('base64'), alone, ...shifted, ...lines];
}
