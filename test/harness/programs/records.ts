import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The effects and flags of one task. They are files, so they outlive its workers as a database would. */
export class Records {
  readonly #file: string;

  constructor(folder: string, task: string) {
    this.#file = join(folder, task);
  }

  get effects(): string[] {
    return existsSync(this.#file) ? readFileSync(this.#file, 'utf8').split('\n').slice(0, -1) : [];
  }

  add(effect: string): void {
    appendFileSync(this.#file, `${effect}\n`);
  }

  has(flag: string): boolean {
    return existsSync(`${this.#file}.${flag}`);
  }

  set(flag: string): void {
    writeFileSync(`${this.#file}.${flag}`, '');
  }
}
