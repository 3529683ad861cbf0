import { formsOf, urlPasswordsIn } from '../../../shared/secrets/secret-forms.ts';
import type { RunnerJob } from '../run/runner.ts';

/** Names of variables and headers whose values are secrets. PWD alone is the working folder. */
const secretName = /pass|secret|token|key|auth|cookie|credential|[-_]pwd$|(?:^|[-_])sig(?:nature)?$/i;
/**
 * Names of secret query parameters. The list is shorter, because `author` and `sort_key` have values that the response
 * must keep.
 */
const secretParameter = /(?:token|secret|password|signature|api[-_]?key|^sig)$/i;
/** Minimum length of a masked cookie or parameter, since these also have values such as `false` and `en-US`. */
const minPartCharacters = 6;
/** Maximum masked forms besides the whole values. It is limited because each is searched in all output. */
const maxForms = 1_000;

/**
 * Returns the texts to mask for secrets that a job contains directly instead of by reference. They are recognised only
 * by their names.
 */
export function plainSecretForms({ script, webCall, grpcCall }: RunnerJob): string[] {
  const entries = Object.entries(script?.environment ?? webCall?.headers ?? grpcCall?.metadata ?? {});
  entries.push(...Object.entries(script?.archive_headers ?? {}));
  const named = entries.filter(([name]) => secretName.test(name));
  const parts = [
    ...entries.flatMap(([, value]) => urlPasswordsIn(value)),
    ...named.flatMap(([name, value]) => partsOf(name, value)),
    ...(webCall ? parametersOf(webCall.url) : []),
  ];
  const forms = [...named.map(([, value]) => value), ...parts.slice(0, maxForms)].map(formsOf);
  return [...forms.flatMap((each) => each.slice(0, 1)), ...forms.flatMap((each) => each.slice(1)).slice(0, maxForms)];
}

/** Returns each cookie of a header, or the credentials after any scheme. */
function partsOf(name: string, value: string): string[] {
  if (/authorization$/i.test(name)) return [value.replace(/^\S+ +/, '')];
  if (!/cookie/i.test(name)) return [];
  const cookies = value.split(';').map((cookie) => cookie.slice(cookie.indexOf('=') + 1));
  return cookies.map((cookie) => cookie.trim().replace(/^"(.*)"$/, '$1')).filter(isLongEnough);
}

function parametersOf(url: string): string[] {
  const parameters = URL.canParse(url) ? [...new URL(url).searchParams] : [];
  return parameters.flatMap(([name, value]) => (secretParameter.test(name) ? [value] : [])).filter(isLongEnough);
}

const isLongEnough = (part: string): boolean => part.length >= minPartCharacters;
