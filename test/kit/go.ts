import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../shared/package-root.ts';
import { systemPart } from './system-parts.ts';

export const goFolder: string = join(packageRoot, 'clients/go');

/** Runs the go command in the module, so that a named file from elsewhere can import it. Returns its output. */
export async function go(...args: string[]): Promise<string> {
  return (await promisify(execFile)(systemPart('go'), args, { cwd: goFolder })).stdout;
}
