import { closeSync, openSync, rmSync, statSync, writeSync } from 'node:fs';
import { constants } from 'node:os';

const { ENOSPC, EDQUOT, EFBIG } = constants.errno;

/** Texts of system errors that mean that files cannot grow. By number, because Node.js has no name for EDQUOT. */
const noSpaceReasons = new Map([
  [ENOSPC, 'the disk is full'],
  [EDQUOT, 'the disk quota is used up'],
  [EFBIG, 'files may not grow any further (ulimit -f)'],
]);

/** The reason why a file could not grow, from the write error. Undefined for other errors. */
export function noSpaceReason(error: unknown): string | undefined {
  return noSpaceReasons.get(-((error as NodeJS.ErrnoException).errno ?? 0));
}

const probeBytes = Buffer.alloc(1024 * 1024);

/** Finds out why an SQLite file cannot grow, by writing another file beside it. Returns undefined if it can. */
export function whyFull(file: string): string | undefined {
  const probePath = `${file}-trial`;
  const end = Math.max(...[file, `${file}-wal`].map((path) => statSync(path, { throwIfNoEntry: false })?.size ?? 0));
  try {
    const handle = openSync(probePath, 'w');
    try {
      // A write that partly fits succeeds, and only the next one fails.
      for (let written = 0; written < probeBytes.length;)
        written += writeSync(handle, probeBytes, written, undefined, end + written);
    } finally {
      closeSync(handle);
    }
    return undefined;
  } catch (error) {
    return noSpaceReason(error);
  } finally {
    rmSync(probePath, { force: true });
  }
}

/** SQLite codes that may mean a full disk. It reports SQLITE_FULL only for ENOSPC, and not for its shared memory. */
const writeErrorCodes = new Set(['SQLITE_IOERR_WRITE', 'SQLITE_IOERR_SHMSIZE']);

/** Returns the error as SQLITE_FULL if the disk has no room, whatever SQLite reported. */
export function recogniseFullDisk(file: string, error: unknown): unknown {
  const { code, message } = (error ?? {}) as { code?: string; message?: string };
  const why = writeErrorCodes.has(code ?? '') ? whyFull(file) : undefined;
  if (why === undefined) return error;
  return Object.assign(new Error(`${message}: ${why}`, { cause: error }), { code: 'SQLITE_FULL' });
}
