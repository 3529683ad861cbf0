/* Peers that only a few scenarios use, and that are installed on demand. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemPart } from '../../kit/system-parts.ts';

const packages = ['pg-boss@12.45.0', '@dbos-inc/dbos-sdk@5.3.0'];
const pythonDbos = 'dbos==3.9.0';
const folder = join(packageRoot, 'node_modules/.cache', packages.join('-').replace('/', '-'));

export function installExtraPeers(): void {
  if (existsSync(join(folder, 'package-lock.json'))) return;
  const options = ['--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund'];
  execFileSync('npm', ['install', ...options, ...packages], { stdio: ['ignore', 2, 2] });
}

/** Returns the interpreter of an environment that has DBOS for Python. */
export function installPythonDbos(): string {
  const environment = join(packageRoot, 'node_modules/.cache', pythonDbos);
  const interpreter = join(environment, 'bin/python');
  if (existsSync(join(environment, 'bin/dbos'))) return interpreter;
  execFileSync(systemPart('python'), ['-m', 'venv', environment], { stdio: ['ignore', 2, 2] });
  execFileSync(interpreter, ['-m', 'pip', 'install', '--quiet', pythonDbos], { stdio: ['ignore', 2, 2] });
  return interpreter;
}

export function importExtraPeer(name: string): Promise<unknown> {
  return import(createRequire(join(folder, 'package.json')).resolve(name));
}
