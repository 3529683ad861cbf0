// Installs missing packages and rebuilds stale output, before a script of package.json needs it. Does nothing, fast,
// when all is fresh. With `types` it makes only the files generated from proto/ and compiles nothing: for tests that
// run from the TypeScript source. Runs before anything is installed: plain Node, no packages. All output goes to
// standard error.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readFileSync, rmSync, statSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build, isBuilt, npmCommand, root } from './build.mjs';

const minNodeVersion = 26;

const log = (text) => process.stderr.write(`${text}\n`);

function fail(text) {
  log(text);
  process.exit(1);
}

/**
 * Whether the packages are up to date. npm writes its list into node_modules last, so a newer lock file has changed
 * since.
 */
function isInstalled() {
  const list = join(root, 'node_modules/.package-lock.json');
  return existsSync(list) && statSync(list).mtimeMs >= statSync(join(root, 'package-lock.json')).mtimeMs;
}

/** Runs npm: the same one that started this script, if there is one. */
function npm(args) {
  const [command, first] = npmCommand();
  const { status, error } = spawnSync(command, [...first, ...args], { cwd: root, stdio: ['ignore', 2, 2] });
  if (error) log(`npm cannot be started: ${error.message}`);
  return error === undefined && status === 0;
}

function install() {
  log('Installing packages and building (npm ci) …');
  // The last two override NODE_ENV, and an option that `npm pack` passes down in the environment.
  if (npm(['ci', '--no-audit', '--no-fund', '--include=dev', '--no-dry-run'])) return;
  fail(
    'npm ci failed; the reason is above. Check the network and `npm config get registry`, and run the command again.',
  );
}

function generate() {
  const { status } = spawnSync(process.execPath, [join(root, 'deploy/generate.mjs')], { stdio: ['ignore', 2, 2] });
  if (status !== 0) fail('deploy/generate.mjs failed; the reason is above.');
}

function isAlive(pid) {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error.code === 'EPERM';
  }
}

/** Takes a lock per checkout. The lock is outside the checkout, since npm ci deletes node_modules. */
function lock() {
  const file = join(tmpdir(), `lts-build-${createHash('sha256').update(root).digest('hex').slice(0, 16)}.lock`);
  const until = Date.now() + 600_000;
  for (;;) {
    try {
      const handle = openSync(file, 'wx');
      writeSync(handle, String(process.pid));
      closeSync(handle);
      process.once('exit', () => rmSync(file, { force: true }));
      for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
      return;
    } catch (error) {
      if (error.code !== 'EEXIST') throw error;
    }
    const holder = existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0;
    if (holder > 0 && !isAlive(holder)) rmSync(file, { force: true });
    else if (Date.now() > until) fail(`Another build has been running for ten minutes (process ${holder}, ${file}).`);
    else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  }
}

if (Number(process.versions.node.split('.')[0]) < minNodeVersion) {
  fail(`Node.js ${minNodeVersion} or newer is needed, this is ${process.version}. See https://nodejs.org/en/download`);
}
const typesOnly = process.argv[2] === 'types';
if (typesOnly || !isInstalled() || !isBuilt()) {
  lock();
  if (!isInstalled()) install();
  if (typesOnly) generate();
  else if (!isBuilt()) {
    log('Building (npm run build) …');
    if (!build()) fail('npm run build failed; the reason is above.');
  }
}
