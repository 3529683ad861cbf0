import { execFile, type ExecFileOptions } from 'node:child_process';
import { packageRoot } from '../../../../shared/package-root.ts';

/** Runs a program in the root of the repository, and returns its output. Rejects with all that it has printed. */
export function runTool(
  program: string,
  words: readonly string[],
  { input = '', ...options }: ExecFileOptions & { input?: string } = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const all = { cwd: packageRoot, maxBuffer: 2 ** 26, ...options, encoding: 'utf8' } as const;
    const child = execFile(program, words, all, (error, out) =>
      error ? reject(new Error(`${error.message}\n${out}`)) : resolve(out),
    );
    child.stdin?.on('error', () => undefined).end(input);
  });
}
