// The steps of the build, in a checkout as Windows makes it: lines end in CRLF, the path has a space, and neither a shell
// nor the scripts of node_modules/.bin can be started.
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';

/** Returns the texts of all files in a folder, by their paths in it. */
function textsIn(folder: string): Map<string, string> {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (name) => statSync(join(folder, name)).isFile() && !/\.(binpb|pyc|made-from)$/.test(name),
  );
  return new Map(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

/** Copies files and folders of the repository with this line end, and links these packages. Returns the new root. */
function checkOut(lineEnd: string, paths: readonly string[], packages: readonly string[] = []): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'lts checkout ')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const place = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  for (const path of paths) {
    const source = join(packageRoot, path);
    const texts = statSync(source).isFile() ? new Map([['', readFileSync(source, 'utf8')]]) : textsIn(source);
    for (const [name, text] of texts) writeFileSync(place(join(path, name)), text.replaceAll(/\r?\n/g, lineEnd));
  }
  for (const name of packages)
    symlinkSync(join(packageRoot, 'node_modules', name), place(`node_modules/${name}`), 'junction');
  return root;
}

function node(cwd: string, ...args: string[]): string {
  return execFileSync(process.execPath, args, { cwd, env: { PATH: '' }, encoding: 'utf8' });
}

/** Runs code in which `loaded` is a module of the checkout, and returns what it prints. */
function evaluate(root: string, path: string, code: string): string {
  const url = JSON.stringify(pathToFileURL(join(root, path)).href);
  return node(root, '--input-type=module', '-e', `const loaded = await import(${url}); ${code}`).trim();
}

it('generates the same types of the contract', () => {
  const paths = ['deploy/generate.mjs', 'package.json', 'package-lock.json', 'proto'];
  const root = checkOut('\r\n', paths, ['@bufbuild', '@grpc', 'grpc-health-check', 'protobufjs']);
  node(root, 'deploy/generate.mjs');
  const types = 'shared/grpc/generated';
  expect(textsIn(join(root, types))).toEqual(textsIn(join(packageRoot, types)));
  expect(readdirSync(join(root, 'dist/descriptors')).toSorted()).toEqual(['health.binpb', 'lts.binpb']);
});

it('writes the pages of the console into the checkout', () => {
  const config = 'services/console/web/vite.config.mjs';
  const root = checkOut('\r\n', [config], ['vite']);
  const outDir = evaluate(root, config, 'console.log(loaded.default.build.outDir)');
  expect(outDir).toBe(join(root, 'dist/services/console/web'));
});

it('starts npm from the folder of Node.js, where Windows has it', () => {
  const root = checkOut('\r\n', ['deploy/build.mjs']);
  const [program, script] = [join(root, 'node.exe'), join(root, 'node_modules/npm/bin/npm-cli.js')];
  mkdirSync(dirname(script), { recursive: true });
  writeFileSync(script, '');
  const code = `process.execPath = ${JSON.stringify(program)}; console.log(JSON.stringify(loaded.npmCommand()))`;
  expect(JSON.parse(evaluate(root, 'deploy/build.mjs', code))).toEqual([program, [script]]);
});
