// Needs Linux or macOS: it uses the error number of a disk quota.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { noSpaceReason, recogniseFullDisk } from './why-full.ts';

/** A failed write as Node throws it. */
function failedWrite(name: keyof typeof constants.errno, code: string): Error {
  return Object.assign(new Error(`${code}, write`), { errno: -constants.errno[name], code, syscall: 'write' });
}

it('recognises a full disk, an exhausted quota and a limit of the file size', () => {
  expect(noSpaceReason(failedWrite('ENOSPC', 'ENOSPC'))).toContain('full');
  expect(noSpaceReason(failedWrite('EDQUOT', 'Unknown system error -122'))).toContain('quota');
  expect(noSpaceReason(failedWrite('EFBIG', 'EFBIG'))).toContain('ulimit');
  expect(noSpaceReason(failedWrite('EIO', 'EIO'))).toBeUndefined();
});

it('keeps the error as it is when the disk has room, and leaves no file behind', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-why-full-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const error = Object.assign(new Error('disk I/O error'), { code: 'SQLITE_IOERR_WRITE' });
  expect(recogniseFullDisk(join(folder, 'queue.db'), error)).toBe(error);
  expect(readdirSync(folder)).toEqual([]);
});
