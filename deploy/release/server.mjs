// `npm run pack:server [-- FOLDER]`: packs the server for this platform, with the Node.js that runs this script, as an
// archive and as a Python wheel. The packages are those of the checkout.
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { createSync, extractSync } from 'tar';
import { npmCommand, root } from '../build.mjs';

/** @type {(name: string) => any} */
const readJson = (name) => JSON.parse(readFileSync(join(root, name), 'utf8'));
const node = realpathSync(process.execPath);

const sqlite = 'node_modules/better-sqlite3';

/** Throws if the running Node.js would not run on another machine. */
function requirePortableNode() {
  if (process.platform === 'win32') throw new Error('the server is packed for Linux and macOS only');
  if (
    Object.entries(process.config.variables).some(([name, value]) => name.startsWith('node_shared') && value === true)
  )
    throw new Error(`${node} needs libraries of this system; run this with a build from nodejs.org`);
}

/** Returns the licence of the running Node.js. Some installations omit the file; then returns its address. */
function nodeLicence() {
  const places = ['LICENSE', 'share/doc/node/LICENSE', 'share/doc/nodejs/LICENSE'];
  const licence = places.map((place) => join(dirname(node), '..', place)).find((path) => existsSync(path));
  if (licence !== undefined) return readFileSync(licence, 'utf8');
  const address = `https://github.com/nodejs/node/blob/${process.version}/LICENSE`;
  return `lib/node is Node.js ${process.version}. Its licence, with those of its parts, is at\n${address}\n`;
}

/**
 * Copies the libatomic that the running Node.js has loaded, since small images of Linux lack it.
 *
 * @param {string} server folder of the server
 */
function copyLibatomic(server) {
  const library = process.report.getReport().sharedObjects.find((path) => basename(path) === 'libatomic.so.1');
  if (library === undefined) return;
  cpSync(realpathSync(library), join(server, 'lib/system/libatomic.so.1'));
  const terms = 'the GNU General Public License, version 3, with the GCC Runtime Library Exception';
  const notice = `lib/system/libatomic.so.1 is part of GCC, under ${terms}.\nIts source and licence are at https://gcc.gnu.org/\n`;
  writeFileSync(join(server, 'LICENSE-LIBATOMIC'), notice);
}

/**
 * Copies one binary of SQLite: that of compile-sqlite.sh if there is one, and else the package's own for this platform.
 *
 * @param {string} folder folder of the package
 */
function copySqliteBinary(folder) {
  const compiled = join(root, sqlite, 'build/Release/better_sqlite3.node');
  const prebuilt = join(sqlite, `prebuilds/${process.platform}-${process.arch}.node`);
  cpSync(existsSync(compiled) ? compiled : join(root, prebuilt), join(folder, prebuilt));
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
  const skipped = ['build', 'deps', 'prebuilds', 'src'].map((name) => join(root, sqlite, name));
  for (const [path, { dev }] of Object.entries(readJson('package-lock.json').packages)) {
    // An optional package for another platform is not installed.
    if (path === '' || dev || !existsSync(join(root, path))) continue;
    // Nested packages have entries of their own.
    /** @type {(file: string) => boolean} */
    const filter = (file) => basename(file) !== 'node_modules' && !skipped.includes(file);
    cpSync(join(root, path), join(folder, path), { recursive: true, dereference: true, filter });
  }
  copySqliteBinary(folder);
}

/** @param {string} output folder for the two files */
function packServer(output) {
  requirePortableNode();
  const { version } = readJson('package.json');
  const name = `lts-server-${version}-${process.platform}-${process.arch}`;
  const scratch = mkdtempSync(join(tmpdir(), 'lts-server-'));
  const server = join(scratch, name);
  try {
    copyPackage(join(server, 'lib/package'), scratch);
    cpSync(node, join(server, 'lib/node'));
    writeFileSync(join(server, 'LICENSE-NODE'), nodeLicence());
    copyLibatomic(server);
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
