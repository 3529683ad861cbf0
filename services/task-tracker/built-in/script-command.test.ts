import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { findProgram } from './script-command.ts';

it('finds a program by its name without .exe on Windows, and only there', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-programs-'));
  const platform = vi.spyOn(process, 'platform', 'get');
  onTestFinished(() => {
    platform.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const file = join(folder, 'node.exe');
  writeFileSync(file, '', { mode: 0o755 });
  platform.mockReturnValue('win32');
  expect([findProgram('node', folder), findProgram('node.exe', folder)]).toEqual([file, file]);
  platform.mockReturnValue('linux');
  expect(findProgram('node', folder)).toBeUndefined();
});
