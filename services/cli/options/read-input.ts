import { messageOf } from '../../../shared/errors/lts-error.ts';
import { readAtMost } from '../../../shared/text/read-at-most.ts';
import { UsageError } from '../usage-error.ts';

/** Reads a file, or standard input for "-". Throws UsageError, with `advice` if it is too large. */
export function readInput(path: string, maxMiB: number, advice: string): Buffer {
  const name = path === '-' ? 'standard input' : path;
  let bytes: Buffer | undefined;
  try {
    bytes = readAtMost(path === '-' ? 0 : path, maxMiB * 1024 * 1024);
  } catch (error) {
    throw new UsageError(`cannot read ${name}: ${messageOf(error)}`);
  }
  if (bytes === undefined) throw new UsageError(`${name} has more than ${maxMiB} MiB; ${advice}`);
  return bytes;
}

/** Reads a --payload-file. The job check enforces the exact limit. */
export function readPayload(path: string): Buffer {
  return readInput(path, 16, 'a payload has at most 1 MiB, so store the data elsewhere and submit its URL or id');
}
