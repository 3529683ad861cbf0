import { messageOf } from '../../../shared/errors/lts-error.ts';
import { headerForm, metadataForm } from '../../../shared/job/check-headers.ts';
import { Mask } from '../../../shared/secrets/mask.ts';
import { referencesIn, replaceReferences } from '../../../shared/secrets/references.ts';
import { formsOf, minSecretCharacters } from '../../../shared/secrets/secret-forms.ts';
import type { Secret, Secrets } from '../../../shared/secrets/secrets-file.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { RunnerContext, RunnerLog } from '../run/runner.ts';
import { plainSecretForms } from './plain-secrets.ts';
import { RunFailed } from './run-failed.ts';
import { type Destination, Targets } from '../../../shared/calls/targets.ts';

/** Maximum characters that the references of one text may add. Linux accepts no longer variable. */
const maxInsertedCharacters = 128 * 1024;

/** Places where a secret can be referenced, with the values that each allows. */
const referencePlaces = {
  environment: { form: /^[^\0]*$/, rule: 'NUL' },
  headers: { form: headerForm, rule: 'a line break or a character outside Latin-1' },
  metadata: { form: metadataForm, rule: 'a line break or a character outside ASCII' },
} as const;

interface ReadSecret extends Secret {
  name: string;
  value: string;
}

/** The secrets of one attempt, read when it begins. Messages name a secret, never its value. */
export class AttemptSecrets {
  /** Masks these secrets, and those that the job itself contains. */
  readonly mask: Mask;
  readonly #secrets: readonly ReadSecret[];
  /** The secrets of a script's variables, and of a call or the request for an archive. */
  readonly #uses: Record<'program' | 'server', readonly ReadSecret[]>;
  readonly #log: RunnerLog;

  /**
   * Reads the secrets. Throws RunFailed if a value cannot be read, because it may appear later or exist on another
   * worker.
   */
  constructor({ job, log }: RunnerContext, known: Secrets) {
    this.#log = log;
    this.#secrets = (job.secrets ?? []).map((name) => read(name, known));
    const { script } = job;
    const usedIn = (...texts: string[]): ReadSecret[] =>
      this.#secrets.filter(({ name }) => texts.flatMap(referencesIn).includes(name));
    this.#uses = script?.archive_url
      ? {
          program: usedIn(...Object.values(script.environment)),
          server: usedIn(script.archive_url, ...Object.values(script.archive_headers)),
        }
      : { program: this.#secrets, server: this.#secrets };
    for (const { name, value } of this.#secrets)
      if (value.length < minSecretCharacters) log.warn(`secret ${name} is too short to be masked`);
    this.mask = new Mask([...this.#secrets.flatMap(({ value }) => formsOf(value)), ...plainSecretForms(job)]);
  }

  /** Replaces the references in variables, headers or metadata with their values. Throws DoNotRetry. */
  fill(place: keyof typeof referencePlaces, texts: Readonly<Record<string, string>>): Record<string, string> {
    const { form, rule } = referencePlaces[place];
    const filled = Object.entries(texts).map(([key, text]): [string, string] => [
      key,
      this.#replace(text, `${place}.${key}`, ({ name, value }) => {
        if (!form.test(value)) throw new DoNotRetry(`secret ${name} has ${rule}, which ${place}.${key} cannot carry`);
        return value;
      }),
    ]);
    return Object.fromEntries(filled);
  }

  /** Replaces the references in a URL's path and query with their percent-encoded values. Throws DoNotRetry. */
  fillUrl(text: string): URL {
    const filled = this.#replace(text, 'url', ({ value }) => encodeURIComponent(value));
    if (URL.canParse(filled) && new URL(filled).origin === new URL(text).origin) return new URL(filled);
    throw new DoNotRetry('the host of url cannot contain a secret');
  }

  /** Throws DoNotRetry unless the program of the script is among those of each secret. */
  requireProgram(program: string, isAmong: (programs: readonly string[]) => boolean): void {
    for (const { name, programs } of this.#uses.program)
      if (!isAmong(programs))
        throw new DoNotRetry(
          `secret ${name} is not for ${program}; --secrets gives it the programs ${shown(programs)}`,
        );
  }

  /**
   * Throws DoNotRetry unless the server is among the targets of each secret.
   *
   * @param sent address of a redirect, if the server gets nothing else. Only the secrets in it are checked
   */
  requireTarget(server: Destination & { addresses: readonly string[] }, sent?: string): void {
    for (const { name, value, targets } of this.#uses.server) {
      if (sent !== undefined && new Mask(formsOf(value)).hide(sent) === sent) continue;
      if (!new Targets(targets).has(server, server.addresses))
        throw new DoNotRetry(
          `secret ${name} is not for ${server.host}:${server.port}; --secrets gives it the targets ${shown(targets)}`,
        );
    }
  }

  /** Like `requireTarget`, for a web request or one of its redirects. */
  requireWebTarget(
    server: Parameters<AttemptSecrets['requireTarget']>[0],
    first: URL,
    url: URL,
    headers: Readonly<Record<string, string>>,
  ): void {
    this.requireTarget(server, url.origin === first.origin ? undefined : url.href);
    // A shared reverse proxy passes a request on to the site that this header names.
    if (headers['host'] !== undefined) this.requireTarget({ ...server, host: headers['host'].replace(/:\d+$/, '') });
  }

  #replace(text: string, place: string, encode: (secret: ReadSecret) => string): string {
    const [undeclared] = referencesIn(text).filter((name) => !this.#secrets.some((each) => each.name === name));
    if (undeclared !== undefined)
      this.#log.warn(`${place} has a reference that stays as it is, since secrets of the job lacks ${undeclared}`);
    let inserted = 0;
    return replaceReferences(text, (name) => {
      const secret = this.#secrets.find((each) => each.name === name);
      const value = secret && encode(secret);
      inserted += value?.length ?? 0;
      if (inserted > maxInsertedCharacters) throw new DoNotRetry(`the secrets in ${place} have more than 128 KiB`);
      return value;
    });
  }
}

function read(name: string, known: Secrets): ReadSecret {
  const secret = known.get(name);
  if (secret === undefined) throw new RunFailed(`this worker has no secret ${name}; add it to the file of --secrets`);
  try {
    return { ...secret, name, value: secret.read() };
  } catch (error) {
    throw new RunFailed(messageOf(error));
  }
}

const shown = (list: readonly string[]): string => list.join(',') || '(none)';
