import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { npmEnv } from '../harness/deploy/outside-project.ts';

/**
 * Builds a commit of this repository with the packages of its lock file, and returns its folder. The build
 * stays in `dist/releases` for the next call. A shallow clone lacks the commit.
 */
export function buildRelease(commit: string): string {
  const root = join(packageRoot, 'dist/releases', commit);
  if (existsSync(join(root, 'dist/.built'))) return root;
  rmSync(root, { recursive: true, force: true });
  // Several test files may build the same commit at once.
  const own = `${root}.${process.pid}`;
  mkdirSync(own, { recursive: true });
  const archive = execFileSync('git', ['archive', commit], { cwd: packageRoot, maxBuffer: 256 * 1024 * 1024 });
  execFileSync('tar', ['-x', '-C', own], { input: archive });
  execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: own, env: npmEnv });
  // The version that former releases have locked would take minutes to compile.
  const sqlite = 'node_modules/better-sqlite3';
  rmSync(join(own, sqlite), { recursive: true });
  symlinkSync(join(packageRoot, sqlite), join(own, sqlite));
  // A release has passed its type check, which is most of the build.
  const config = join(own, 'tsconfig.json');
  writeFileSync(config, readFileSync(config, 'utf8').replace('"compilerOptions": {', '$& "noCheck": true,'));
  execFileSync(process.execPath, ['deploy/build.mjs'], { cwd: own });
  if (existsSync(root)) rmSync(own, { recursive: true });
  else renameSync(own, root);
  return root;
}
