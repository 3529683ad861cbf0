// `npm run pack:server [-- FOLDER]`: packs the server for this platform, with the Node.js that runs this script, as an
// archive and as a Python wheel. The packages are those of the checkout.
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { createSync, extractSync } from 'tar';
import { npmCommand, root } from '../build.mjs';

/** @type {(name: string) => any} */
const readJson = (name) => JSON.parse(readFileSync(join(root, name), 'utf8'));
const node = realpathSync(process.execPath);

/** The sources of SQLite, and its binaries for other platforms. */
const unusedSqliteFiles = new RegExp(
  `^node_modules/better-sqlite3/(deps|src|prebuilds/(?!${process.platform}-${process.arch}[.]))`,
);

/** Returns the licence of the running Node.js. Throws if that program would not run on another machine. */
function nodeLicence() {
  const advice = 'run this with a build from nodejs.org';
  if (process.platform === 'win32') throw new Error('the server is packed for Linux and macOS only');
  if (
    Object.entries(process.config.variables).some(([name, value]) => name.startsWith('node_shared') && value === true)
  )
    throw new Error(`${node} needs libraries of this system; ${advice}`);
  const places = ['LICENSE', 'share/doc/node/LICENSE', 'share/doc/nodejs/LICENSE'];
  const licence = places.map((place) => join(dirname(node), '..', place)).find((path) => existsSync(path));
  if (licence === undefined) throw new Error(`${node} has no file LICENSE, which the archive must contain; ${advice}`);
  return licence;
}

/**
 * Fills a folder with what npm publishes, and with the packages that it needs to run.
 *
 * @param {string} folder
 * @param {string} scratch folder for the packed file
 */
function copyPackage(folder, scratch) {
  const [npm, first] = npmCommand();
  const args = [...first, 'pack', '--ignore-scripts', '--silent', '--pack-destination', scratch];
  const packed = execFileSync(npm, args, { cwd: root, encoding: 'utf8' }).trim();
  mkdirSync(folder, { recursive: true });
  extractSync({ file: join(scratch, packed), cwd: folder, strip: 1 });
  for (const [path, { dev }] of Object.entries(readJson('package-lock.json').packages)) {
    // An optional package for another platform is not installed.
    if (path === '' || dev || !existsSync(join(root, path))) continue;
    // Nested packages have entries of their own.
    /** @type {(file: string) => boolean} */
    const filter = (file) => basename(file) !== 'node_modules' && !unusedSqliteFiles.test(relative(root, file));
    cpSync(join(root, path), join(folder, path), { recursive: true, dereference: true, filter });
  }
}

/** @param {string} output folder for the two files */
function packServer(output) {
  const licence = nodeLicence();
  const { version } = readJson('package.json');
  const name = `lts-server-${version}-${process.platform}-${process.arch}`;
  const scratch = mkdtempSync(join(tmpdir(), 'lts-server-'));
  const server = join(scratch, name);
  try {
    copyPackage(join(server, 'lib/package'), scratch);
    cpSync(node, join(server, 'lib/node'));
    cpSync(licence, join(server, 'LICENSE-NODE'));
    cpSync(join(root, 'LICENSE'), join(server, 'LICENSE'));
    cpSync(join(root, 'deploy/release/lts'), join(server, 'bin/lts'));
    chmodSync(join(server, 'bin/lts'), 0o755);
    mkdirSync(output, { recursive: true });
    const archive = join(output, `${name}.tar.gz`);
    createSync({ file: archive, cwd: scratch, gzip: true, portable: true }, [name]);
    process.stdout.write(`${archive}\n`);
    execFileSync('python3', [join(root, 'deploy/release/server_wheel.py'), server, version, output], {
      stdio: 'inherit',
    });
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

try {
  packServer(resolve(process.env.INIT_CWD ?? '', process.argv[2] ?? join(root, 'dist/release')));
} catch (error) {
  process.stderr.write(`The server cannot be packed: ${error.message}\n`);
  process.exitCode = 1;
}
