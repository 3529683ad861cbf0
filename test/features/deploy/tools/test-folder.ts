import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Makes a folder that is removed after the present test. */
export function testFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lts-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
