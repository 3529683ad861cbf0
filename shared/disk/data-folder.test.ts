import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { makeDataFolder } from './data-folder.ts';

it('keeps the data of a service out of the repository in which it was started, and touches no folder of the user', () => {
  const project = mkdtempSync(join(tmpdir(), 'lts-project-'));
  onTestFinished(() => rmSync(project, { recursive: true, force: true }));
  makeDataFolder('./data', project);
  expect(readFileSync(join(project, 'data/.gitignore'), 'utf8')).toMatch(/^\*$/m);
  mkdirSync(join(project, 'mine'));
  makeDataFolder('./mine', project);
  const elsewhere = join(project, 'elsewhere');
  makeDataFolder(elsewhere, join(project, 'data'));
  expect([existsSync(join(project, 'mine/.gitignore')), existsSync(join(elsewhere, '.gitignore'))]).toEqual([
    false,
    false,
  ]);
  expect(existsSync(elsewhere)).toBe(true);
});
