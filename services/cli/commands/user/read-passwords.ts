import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { UsageError } from '../../usage-error.ts';

/** A password to ask for. */
export interface PasswordQuestion {
  prompt: string;
  /** Whether to ask twice on a terminal, where a typo is invisible. */
  isNew?: boolean;
}

/**
 * Reads passwords from the terminal without showing them, or one a line from standard input. They are never arguments,
 * which every user of the host can see.
 */
export async function readPasswords(questions: readonly PasswordQuestion[]): Promise<string[]> {
  const given = process.stdin.isTTY ? await ask(questions) : await readLines(questions.length);
  if (given.some((password) => password === '')) throw new UsageError('a password is empty');
  return given;
}

async function readLines(count: number): Promise<string[]> {
  let text = '';
  for await (const chunk of process.stdin) text += String(chunk);
  const lines = text.split(/\r?\n/).slice(0, count);
  if (lines.length < count || text === '')
    throw new UsageError(`standard input needs ${count === 1 ? 'the password' : `${count} passwords, one a line`}`);
  return lines;
}

async function ask(questions: readonly PasswordQuestion[]): Promise<string[]> {
  const hidden = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: process.stdin, output: hidden, terminal: true });
  const stopped = new AbortController();
  terminal.once('SIGINT', () => stopped.abort());
  const read = async (prompt: string): Promise<string> => {
    process.stderr.write(`${prompt}: `);
    try {
      return await terminal.question('', { signal: stopped.signal });
    } catch {
      throw new UsageError('nothing was changed');
    } finally {
      process.stderr.write('\n');
    }
  };
  const given: string[] = [];
  try {
    for (const { prompt, isNew = false } of questions) {
      const password = await read(prompt);
      if (isNew && password !== (await read('The same again')))
        throw new UsageError('the two passwords differ; nothing was changed');
      given.push(password);
    }
    return given;
  } finally {
    terminal.close();
  }
}
