import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../../shared/errors/reasons.ts';

/** Kind of a driver's error. */
export type FailureKind = 'busy' | 'full' | 'io' | 'data' | 'damaged' | 'foreign' | 'other';

/** Returns the SQLite code of an error, or an empty text. */
export function sqliteCode(error: unknown): string {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === 'string' && code.startsWith('SQLITE_') ? code : '';
}

/** Returns the kind of a driver's error. Wrong types and ranges of bound values count as data. */
export function kindOf(error: unknown): FailureKind {
  const code = sqliteCode(error);
  if (code === '') return error instanceof TypeError || error instanceof RangeError ? 'data' : 'other';
  if (code.startsWith('SQLITE_BUSY') || code.startsWith('SQLITE_LOCKED')) return 'busy';
  if (code === 'SQLITE_FULL') return 'full';
  if (code.startsWith('SQLITE_IOERR')) return 'io';
  if (code.startsWith('SQLITE_CORRUPT')) return 'damaged';
  if (code === 'SQLITE_NOTADB') return 'foreign';
  if (/^SQLITE_(CONSTRAINT|TOOBIG|MISMATCH|RANGE)/.test(code)) return 'data';
  return 'other';
}

const reasonOf: Record<FailureKind, 'STORE_FAILED' | 'STORE_LOCKED' | 'DISK_LOW' | 'STORE_DAMAGED' | 'STORE_FOREIGN'> =
  {
    busy: 'STORE_LOCKED',
    full: 'DISK_LOW',
    io: 'STORE_FAILED',
    data: 'STORE_FAILED',
    damaged: 'STORE_DAMAGED',
    foreign: 'STORE_FOREIGN',
    other: 'STORE_FAILED',
  };

/** Returns the stable reason for a driver's error. */
export function reasonOfDriver(error: unknown): Reason {
  return reasonOf[kindOf(error)];
}

const hints: Partial<Record<FailureKind, string>> = {
  full: '; free disk space',
  damaged: '; restore it from a backup',
};

/** Returns the message of a failure: the file, the SQLite code, the message and the remedy. */
export function describeFailure(file: string, error: unknown): string {
  const code = sqliteCode(error);
  const hint = hints[kindOf(error)] ?? '';
  return `store ${file}: ${code === '' ? '' : `${code}: `}${messageOf(error)}${hint}`;
}
