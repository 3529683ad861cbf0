// The Java libraries for tests and benchmarks. Maven builds and lints a copy of them once for each state of their sources.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import Database from 'better-sqlite3';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { systemPart } from '../../kit/system-parts.ts';

export type JavaModule = 'core' | 'spring-boot-starter';

/** Options with which a JVM of short life takes less processor time. */
export const quickJvm: readonly string[] = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xshare:auto'];
/** Timeout for a hook that may have to wait for Maven. */
export const buildTimeoutMs = 1_200_000;
/** The release of Spring Boot for the applications of tests. */
export const bootVersion = '4.2.1';

const run = promisify(execFile);
const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);
const cache = join(homedir(), '.cache/lts-test-jars');
const copy = join(cache, hashOf(packageRoot));

export const javaProgram = (): string => join(dirname(systemPart('javac')), 'java');

export function filesIn(folder: string, ending: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith(ending)).map((name) => join(folder, name));
}

/** Runs Maven in a folder. It tries twice more after a failed download. */
export async function maven(cwd: string, ...words: string[]): Promise<void> {
  const env = { ...process.env, MAVEN_OPTS: [process.env['MAVEN_OPTS'] ?? '', ...quickJvm].join(' ') };
  const command = systemPart('maven');
  for (let tries = 1; ; tries++)
    try {
      await run(command, ['-B', '-ntp', '-U', ...words], { cwd, env, maxBuffer: 1 << 26 });
      return;
    } catch (error) {
      const { stdout = '' } = error as { stdout?: string };
      if (tries < 3 && stdout.includes('Could not transfer')) continue;
      throw new Error(`Maven has failed:\n${stdout.replaceAll(/^\[INFO.*\n/gm, '')}`, { cause: error });
    }
}

/** Takes a lock across processes. SQLite's ends with its process, so a killed build leaves none behind. */
async function lock(): Promise<{ close(): unknown }> {
  mkdirSync(cache, { recursive: true });
  const file = new Database(join(cache, 'lock'), { timeout: 0 });
  for (;;)
    try {
      return file.exec('BEGIN IMMEDIATE');
    } catch (error) {
      if ((error as { code?: string }).code !== 'SQLITE_BUSY') throw error;
      await systemClock.sleep(500);
    }
}

async function buildJars(): Promise<void> {
  const sources = ['clients/java', 'proto/lts']
    .flatMap((folder) => filesIn(join(packageRoot, folder), ''))
    .map((file) => file.slice(packageRoot.length))
    .filter((name) => !name.includes('/target/') && statSync(join(packageRoot, name)).isFile());
  const stamp = join(copy, hashOf(sources.map((name) => name + readFileSync(join(packageRoot, name), 'utf8')).join()));
  const held = await lock();
  try {
    if (existsSync(stamp)) return;
    rmSync(copy, { recursive: true, force: true });
    for (const name of sources) cpSync(join(packageRoot, name), join(copy, name));
    const goals = ['checkstyle:check', 'package', 'dependency:copy-dependencies'];
    await maven(join(copy, 'clients/java'), '-Dmaven.compiler.failOnWarning', ...goals);
    writeFileSync(stamp, '');
  } finally {
    held.close();
  }
}

/** Returns the class path of a folder of classes with a library. The starter brings Spring Boot. */
export function classPathOf(classes: string, module: JavaModule = 'core'): string {
  const jars = filesIn(join(copy, 'clients/java', module, 'target'), '.jar');
  return [classes, ...jars].join(delimiter);
}

/** Compiles the sources in a folder against a library. The first call after a change takes a minute or more. */
export async function compileJava(folder: string, module: JavaModule = 'core'): Promise<void> {
  await buildJars();
  const flags = [...quickJvm.map((flag) => `-J${flag}`), '-parameters', '-proc:none', '-encoding', 'UTF-8'];
  const places = ['-cp', classPathOf(folder, module), '-d', folder];
  await run(systemPart('javac'), [...flags, ...places, ...filesIn(folder, '.java')]);
}

/** Returns the command line of a JVM for a folder of `compileJava`, up to the main class. */
export function javaWith(classes: string, module: JavaModule = 'core'): [string, ...string[]] {
  return [javaProgram(), ...quickJvm, '-cp', classPathOf(classes, module)];
}
