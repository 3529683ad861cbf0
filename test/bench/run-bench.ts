import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { npmEnv } from '../harness/deploy/outside-project.ts';

interface Ended {
  code: number | null;
  stdout: string;
  stderr: string;
}

/** Runs the real command. */
export function bench(args: string[]): Promise<Ended> {
  const child = spawn(process.execPath, [fileURLToPath(new URL('./main.js', import.meta.url)), ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    // It installs two of the peers.
    env: npmEnv,
  });
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk: Buffer) => (output.stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (output.stderr += chunk.toString()));
  return new Promise((resolve, reject) => {
    child.once('error', reject).once('close', (code) => resolve({ code, ...output }));
  });
}

/** The object that --json prints. */
export const lastLine = (text: string): unknown => JSON.parse(text.trimEnd().split('\n').at(-1) ?? '');
export const positive = expect.toSatisfy((value: number) => value > 0);
