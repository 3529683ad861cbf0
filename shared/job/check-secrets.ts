import { referencesIn, secretNameForm, secretNameRule } from '../secrets/references.ts';
import { type FieldCheck, matching, listOf, refuse } from './field-checks.ts';
import { hiddenValue } from './hidden-value.ts';
import type { AnyJob } from './job-field.ts';

const maxSecrets = 16;
const referencePlaces = 'a value of environment, headers or metadata, or the path or query of url';

/** The check of the secret names of a job. */
export const secretsCheck: FieldCheck = listOf(matching(secretNameForm, `give ${secretNameRule}`, false), maxSecrets);

/** Refuses references that would not be replaced, and unreferenced secrets. Throws INVALID_ARGUMENT. */
export function checkSecrets(job: AnyJob): void {
  const { secrets = [], script, web_call: webCall, grpc_call: grpcCall } = job;
  if (secrets.length === 0) return;
  if (!script && !webCall && !grpcCall)
    refuse('secrets', secrets, job.workflow ? 'give them to the steps' : 'only scripts and calls can have secrets');
  const url = webCall?.url ?? script?.archive_url ?? '';
  const { host = '', hash = '' } = URL.canParse(url) ? new URL(url) : {};
  const closed = {
    'script.text': script?.text ?? '',
    'script.arguments': script?.arguments?.join('\n') ?? '',
    [`the host or fragment of ${script ? 'script.archive_url' : 'web_call.url'}`]: host + hash,
  };
  for (const [field, text] of Object.entries(closed))
    for (const name of referencesIn(text))
      refuse(`a part of ${field}`, `{{secret.${name}}}`, `a reference can only stand in ${referencePlaces}`);
  const texts = [url, ...Object.values(script?.environment ?? webCall?.headers ?? grpcCall?.metadata ?? {})];
  texts.push(...Object.values(script?.archive_headers ?? {}));
  const used = texts.flatMap(referencesIn);
  for (const name of used)
    if (!secrets.includes(name)) refuse('a reference', `{{secret.${name}}}`, `secrets lacks ${name}; add it there`);
  // A hidden value may have a reference. The tracker checks again when it has put in the stored one.
  if (texts.some((text) => text.startsWith(hiddenValue))) return;
  for (const [index, name] of secrets.entries()) {
    if (secrets.indexOf(name) < index) refuse(`secrets[${index}]`, name, 'give each name once');
    if (!used.includes(name))
      refuse(`secrets[${index}]`, name, `nothing uses it; write {{secret.${name}}} in ${referencePlaces}`);
  }
}
