// `npm test` and, with --unit, `npm run test:unit`: gets ready what the chosen tests need and gives the rest of the
// arguments to vitest. A file may be named by its source, by its tests, or by a part of either path.
// Without --all, a project or a file, it runs the short level of kit/test-levels.ts.
// With --with-long, the long tests among the chosen files run too.
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { freemem } from 'node:os';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));

function run(script, args = [], env = {}) {
  const options = { cwd: root, stdio: 'inherit', env: { ...process.env, ...env } };
  const { status } = spawnSync(process.execPath, [join(root, script), ...args], options);
  if (status !== 0) process.exit(status ?? 1);
}

/** A folder in memory for all stores, where there is plenty: they sync as ever, but wait for no disk. */
function memoryFolder() {
  const memory = '/dev/shm';
  const wantedBytes = 4 * 1024 ** 3;
  try {
    const { bavail, bsize } = statfsSync(memory);
    if (Math.min(bavail * bsize, freemem()) < wantedBytes) return undefined;
    const folder = mkdtempSync(join(memory, 'lts-'));
    // PostgreSQL runs as a user of its own.
    chmodSync(folder, 0o755);
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
    // The tests get the signal, too; what they leave is removed after them.
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
    return folder;
  } catch {
    return undefined;
  }
}

/** A folder with a short path without links. That of macOS is behind a link, and too long for the names of sockets. */
const shortFolder = process.platform === 'darwin' ? '/private/tmp' : undefined;

const withSlashes = (path) => path.replaceAll(sep, '/');

/** Tests lie beside their source under its name, and some run as compiled: the path without its ending fits all. */
function asFilter(arg) {
  if (arg.startsWith('-') || !/\.(ts|js|mjs)$/.test(arg)) return arg;
  const path = withSlashes(isAbsolute(arg) ? relative(root, arg) : arg).replace(/^\.\//, '');
  return path.replace(/(\.test)?\.\w+$/, '.');
}

const [first, ...others] = process.argv.slice(2);
const unit = first === '--unit';
const withLong = process.argv.includes('--with-long');
const ownOptions = ['--all', '--with-long'];
const args = (unit ? others : process.argv.slice(2)).filter((arg) => !ownOptions.includes(arg)).map(asFilter);
const isLong = args.some((arg, at) => arg === '--project' && args[at + 1] === 'long');
const hasProject = args.some((arg) => /^--project(=|$)/.test(arg));

/** Parts of the paths of the chosen files. A word after an option without `=` is the value of that option. */
const filters = args.filter(
  (arg, at) => !arg.startsWith('-') && !/^(--project|--reporter|--testNamePattern|-t)$/.test(args[at - 1]),
);

if (withLong && filters.length === 0) {
  process.stderr.write('--with-long needs a path, such as features/keys. To run all long tests: npm run test:long\n');
  process.exit(2);
}

const isShort = !unit && !hasProject && filters.length === 0 && !process.argv.includes('--all');

/** Returns the parts of the paths of the files that the configuration may leave out. Long tests are never left out. */
function chosenPaths() {
  if (isLong) return [];
  if (isShort) return shortFilters;
  if (filters.length > 0) return filters;
  return unit ? ['services/', 'shared/'] : [''];
}

/** Returns the filters of the short level, and names the other tests in the last line of the run. */
async function chooseShort() {
  const { ciFiles, filterOf, shortFiles } = await import('../dist/test/kit/test-levels.js');
  const [short, all] = [shortFiles(root), ciFiles(root)];
  const leftOut = `${all.length - short.length} of ${all.length} test files (PostgreSQL, ZooKeeper, the browser, other languages, slower tests)`;
  process.once('exit', () => process.stdout.write(`Left out ${leftOut}. To run them too: npm test -- --all\n`));
  return short.map(filterOf);
}

run('deploy/ensure-built.mjs', unit ? ['types'] : []);
const shortFilters = isShort ? await chooseShort() : [];
if (isShort) args.unshift(...shortFilters);
else if (!unit) run('deploy/install-test-parts.mjs', withLong ? ['long tests'] : []);
const usual = unit ? ['--project', 'unit'] : ['--project', '!long'];
const projects = hasProject || withLong ? [] : usual;
const folder = shortFolder ?? (unit ? undefined : memoryFolder());
run('node_modules/vitest/vitest.mjs', ['run', '--config', 'test/vitest.config.mjs', ...projects, ...args], {
  // With this variable, each start of Node.js parses all root certificates. Only npm needs them: see `npmEnv`.
  NODE_EXTRA_CA_CERTS: undefined,
  TEST_NPM_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS,
  TEST_FILTERS: JSON.stringify(chosenPaths()),
  ...(folder === undefined ? {} : { TMPDIR: folder }),
});
