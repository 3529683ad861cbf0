import { createHash, timingSafeEqual } from 'node:crypto';
import { readRegularFile } from '../../shared/config/config-file.ts';
import { LtsError, messageOf } from '../../shared/errors/lts-error.ts';

const anyApp = '';
const lineForm = /^(?:([\w.:-]{1,64})[ \t]+)?([!-~]{1,1024})$/;

const digest = (token: string): Buffer => createHash('sha256').update(token).digest();

/** The access tokens of the apps. Both sides of a call send the same one. */
export class Tokens {
  readonly #byApp = new Map<string, { token: string; digest: Buffer }>();

  /** Parses lines with a token, or with an app and its token. Throws an Error that shows no token. */
  constructor(text: string) {
    for (const [index, line] of text.split('\n').entries()) {
      if (line.trim() === '') continue;
      const [, app = anyApp, token] = lineForm.exec(line.trim()) ?? [];
      if (token === undefined)
        throw new Error(
          `line ${index + 1} is neither a token of up to 1,024 ASCII characters nor an app and its token`,
        );
      if (this.#byApp.has(app)) throw new Error(`line ${index + 1} is a second token for ${app || 'all apps'}`);
      this.#byApp.set(app, { token, digest: digest(token) });
    }
    if (this.#byApp.size === 0) throw new Error('it has no token');
  }

  /** Reads the file of --token-file. Throws CONFIG_INVALID. */
  static read(file: string): Tokens {
    try {
      return new Tokens(readRegularFile(file));
    } catch (error) {
      throw new LtsError('CONFIG_INVALID', `tokenFile: ${file} cannot be used: ${messageOf(error)}`);
    }
  }

  /** The token of an app. Undefined if it has none. */
  of(app: string): string | undefined {
    return (this.#byApp.get(app) ?? this.#byApp.get(anyApp))?.token;
  }

  /** Returns a test for the apps to which a token belongs. Undefined if it belongs to none. */
  appsOf(token: string): ((app: string) => boolean) | undefined {
    const given = digest(token);
    const apps = [...this.#byApp].flatMap(([app, known]) => (timingSafeEqual(known.digest, given) ? [app] : []));
    return apps.length === 0 ? undefined : (app) => apps.includes(this.#byApp.has(app) ? app : anyApp);
  }
}
