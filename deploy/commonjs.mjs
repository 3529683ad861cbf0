// Writes dist/commonjs/, a copy of the libraries for loaders that cannot `require` an ES module, such as Jest.
// The conditions `module-sync` and `module` in package.json keep Node.js and bundlers on the ES modules.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { transform } from 'esbuild';
import { root } from './build.mjs';

const dist = join(root, 'dist');
const copy = join(dist, 'commonjs');
const relativeImport = /(?:^(?:import|export) (?:.* from )?|\bimport\()['"](\.[^'"]+)['"]/gm;
const foreignImport = /\bawait import\((?!['"]\.)/g;

/** Loader of packages and of the application's runners, which may be ES modules. Plain Jest has only `require`. */
const importForeign = `const importForeign = (name) => import(name).catch((error) => {
  if (!/^ERR_VM_DYNAMIC_IMPORT|--experimental-vm-modules/.test(error?.code + error?.message)) throw error;
  const loaded = require(name.startsWith('file:') ? require('node:url').fileURLToPath(name) : name);
  return { ...loaded, default: loaded };
});`;

/** Declares the URL of the original module, so that threads start from the ES modules and the package finds its files. */
function originalUrl(name) {
  const path = JSON.stringify(relative(dirname(join(copy, name)), join(dist, name)).replaceAll('\\', '/'));
  return `const originalUrl = () => require('node:url').pathToFileURL(require('node:path').join(__dirname, ${path})).href;`;
}

async function convert(name, source) {
  const text = source.replaceAll(foreignImport, 'await importForeign(').replaceAll('import.meta.url', 'originalUrl()');
  const banner = ["'use strict';"];
  if (text.includes('importForeign(')) banner.push(importForeign);
  if (text.includes('originalUrl(')) banner.push(originalUrl(name));
  const { code } = await transform(text, {
    // With this extension, default imports of CommonJS packages mean the same as in Node.js.
    sourcefile: name.replace(/js$/, 'mjs'),
    format: 'cjs',
    supported: { 'dynamic-import': false },
    logOverride: { 'empty-import-meta': 'error' },
    banner: banner.join('\n'),
  });
  return code;
}

const seen = new Set();

/** Copies a module and all that it imports. */
async function copyModule(name) {
  if (seen.has(name)) return;
  seen.add(name);
  const source = readFileSync(join(dist, name), 'utf8');
  mkdirSync(dirname(join(copy, name)), { recursive: true });
  writeFileSync(join(copy, name), name.endsWith('.cjs') ? source : await convert(name, source));
  await Promise.all([...source.matchAll(relativeImport)].map(([, path]) => copyModule(join(dirname(name), path))));
}

/**
 * Writes the declaration for `require`, which re-exports that of the ES module. A copy would make each class two
 * incompatible types in a program with both formats. `module: node16` reports the re-export, but resolves it.
 */
function writeDeclaration({ types, default: original }) {
  const path = relative(dirname(types.require), original).replaceAll('\\', '/');
  writeFileSync(join(root, types.require), `// @ts-ignore TS1479\nexport * from '${path}';\n`);
}

rmSync(copy, { recursive: true, force: true });
const entries = Object.values(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).exports);
const libraries = entries.filter((entry) => entry.require);
await Promise.all(libraries.map((entry) => copyModule(relative('dist', entry.default))));
for (const entry of libraries) writeDeclaration(entry);
writeFileSync(join(copy, 'package.json'), '{ "type": "commonjs" }\n');
