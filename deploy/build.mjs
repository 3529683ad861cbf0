// `npm run build`: types and descriptors from proto/, then the compiler, the pages of the console and the CommonJS
// copy. `dist/.built` records which sources were compiled.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));
const stampFile = join(root, 'dist/.built');
const entriesFile = join(root, 'deploy/entries/package.json');
const sourceFolders = ['services', 'shared', 'test', 'proto'];
const sourceFiles = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'deploy/generate.mjs',
  'deploy/build.mjs',
  'deploy/commonjs.mjs',
];
const generated = join(root, 'shared/grpc/generated');
const pages = join(root, 'services/console/web');
const builtPages = join(root, 'dist/services/console/web');
const compiler = join(root, 'node_modules/typescript/bin/tsc');

function filesIn(folder) {
  if (folder === generated || folder === builtPages || !existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? filesIn(path) : [path];
  });
}

/** A fingerprint of the sources. It changes whenever one is added, removed or written. */
function fingerprint() {
  const hash = createHash('sha256');
  for (const path of [
    ...sourceFiles.map((name) => join(root, name)),
    ...sourceFolders.flatMap((name) => filesIn(join(root, name))),
  ].toSorted((a, b) => (a < b ? -1 : 1))) {
    const { mtimeMs, size } = statSync(path);
    hash.update(`${relative(root, path)} ${mtimeMs} ${size}\n`);
  }
  return hash.digest('hex');
}

/** Whether `dist/` is made from the present sources. */
export function isBuilt() {
  return existsSync(stampFile) && existsSync(entriesFile) && readFileSync(stampFile, 'utf8') === fingerprint();
}

/** Whether the packages are installed that a build needs; `npm ci --omit=dev` leaves them out. */
export function canBuild() {
  return existsSync(compiler) && existsSync(join(root, 'node_modules/@bufbuild/buf'));
}

/**
 * Returns the program and the first arguments that start npm without a shell: the npm that started this script, or the
 * one beside Node.js. That is its place on Windows, where the `npm` of the PATH is a batch file.
 *
 * @returns {[program: string, first: string[]]}
 */
export function npmCommand() {
  const scripts = [process.env.npm_execpath, join(dirname(process.execPath), 'node_modules/npm/bin/npm-cli.js')];
  const script = scripts.find((path) => path?.endsWith('.js') && existsSync(path));
  return script === undefined ? ['npm', []] : [process.execPath, [script]];
}

/** Removes the output of deleted sources, which would still be run as tests. */
function removeOrphans() {
  for (const path of ['services', 'shared', 'test'].flatMap((name) => filesIn(join(root, 'dist', name)))) {
    const compiled = relative(join(root, 'dist'), path).replace(/(\.d\.ts|\.js|\.js\.map)$/, '.ts');
    if (compiled.endsWith('.ts') && !existsSync(join(root, compiled))) rmSync(path);
  }
}

/**
 * Simplifies the declarations for TypeScript 5, which targets ES5 by default and then refuses `#private` even there.
 * Returns the files that the exports of the package reach.
 */
function simplifyDeclarations() {
  const entries = Object.values(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).exports);
  const reached = new Set(entries.filter((entry) => entry.require).map(({ types }) => join(root, types.default)));
  for (const path of reached) {
    const text = readFileSync(path, 'utf8');
    const simplified = text
      .replace(/^( +)#private;$/gm, '$1private readonly _private;')
      // The compiler renames the imports only in scripts.
      .replace(/((?:from |import ?\(?)['"]\.[^'"]+)\.ts(?=['"])/g, '$1.js');
    if (simplified !== text) writeFileSync(path, simplified);
    for (const [, name] of simplified.matchAll(/(?:from |import ?\(?)['"](\.[^'"]+)\.js['"]/g))
      reached.add(join(dirname(path), `${name}.d.ts`));
  }
  return reached;
}

/** Removes output that the package does not need: other declarations, and source maps, since it has no sources. */
function removeUnneeded(declarations) {
  for (const path of ['services', 'shared'].flatMap((name) => filesIn(join(root, 'dist', name)))) {
    if (path.endsWith('.d.ts') && !declarations.has(path)) rmSync(path);
    if (!path.endsWith('.js.map') || path.endsWith('.test.js.map')) continue;
    const script = path.slice(0, -'.map'.length);
    writeFileSync(script, readFileSync(script, 'utf8').replace(/\/\/# sourceMappingURL=\S+\s*$/, ''));
    rmSync(path);
  }
}

/** Leads the entries of the package to dist/: see deploy/entries/not-built.js. */
function connectEntries() {
  const folder = join(root, 'deploy/entries');
  mkdirSync(join(folder, 'built'), { recursive: true });
  for (const [name, entry] of Object.entries(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).exports))
    if (entry.module) writeFileSync(join(folder, `built/${name}.js`), `export * from '../../.${entry.module}';\n`);
  writeFileSync(entriesFile, '{ "type": "module", "imports": { "#built/*": "./built/*.js" } }\n');
}

const runNode = (args) => spawnSync(process.execPath, args, { cwd: root, stdio: ['ignore', 2, 2] }).status === 0;

/** Builds unconditionally. Returns false on failure, with the reason on standard error. */
export function build() {
  const built = fingerprint();
  rmSync(stampFile, { force: true });
  for (const args of [
    [join(root, 'deploy/generate.mjs')],
    [compiler, '-p', root],
    [compiler, '-p', pages],
    [join(root, 'node_modules/vite/bin/vite.js'), 'build', pages, '--logLevel', 'warn'],
  ]) {
    if (!runNode(args)) return false;
  }
  copyFileSync(join(root, 'shared/on-demand.cjs'), join(root, 'dist/shared/on-demand.cjs'));
  if (!runNode([join(root, 'deploy/commonjs.mjs')])) return false;
  // The manual and the image start this file directly.
  chmodSync(join(root, 'dist/services/cli/main.js'), 0o755);
  removeOrphans();
  removeUnneeded(simplifyDeclarations());
  connectEntries();
  mkdirSync(dirname(stampFile), { recursive: true });
  writeFileSync(stampFile, built);
  return true;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  if (!canBuild()) process.stderr.write('The packages of the build are not installed: run `npm ci` first.\n');
  process.exitCode = canBuild() && build() ? 0 : 1;
}
