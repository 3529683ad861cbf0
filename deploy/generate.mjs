// Generates from proto/ the TypeScript types, the descriptors that reflection serves, and the parsed contract that the
// programs load. That and the version are modules, so that bundles contain them. Does nothing when all are there and
// neither the contract, the version nor the generators have changed.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import protobuf from 'protobufjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const buf = '@bufbuild/buf/bin/buf';

/** Runs a script of a package. Its entry in node_modules/.bin needs a shell on Windows. */
const run = (script, args) =>
  execFileSync(process.execPath, [join(root, 'node_modules', script), ...args], {
    cwd: root,
    stdio: ['ignore', 'ignore', 'inherit'],
  });

const files = readdirSync(join(root, 'proto/lts/v1'))
  .filter((name) => name.endsWith('.proto'))
  .map((name) => `lts/v1/${name}`);
const types = 'shared/grpc/generated';
const descriptors = ['lts.binpb', 'health.binpb'].map((name) => `dist/descriptors/${name}`);
const stampFile = join(root, types, '.made-from');

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

const hash = createHash('sha256').update(`${version}\n`);
for (const path of ['package-lock.json', 'deploy/generate.mjs', ...files.map((name) => `proto/${name}`)])
  hash.update(`${path}\n`).update(readFileSync(join(root, path)));
const stamp = hash.digest('hex');
const isUpToDate =
  existsSync(stampFile) &&
  readFileSync(stampFile, 'utf8') === stamp &&
  descriptors.every((path) => existsSync(join(root, path)));
if (isUpToDate) process.exit();

// Stale types of deleted messages would still compile.
rmSync(join(root, types), { recursive: true, force: true });
mkdirSync(join(root, 'dist/descriptors'), { recursive: true });
// The options are those of shared/grpc/contract.ts, so that the generated types match the loaded messages.
run('@grpc/proto-loader/build/bin/proto-loader-gen-types.js', [
  '--longs=Number',
  '--enums=String',
  '--defaults',
  '--oneofs',
  '--keepCase',
  '--includeComments',
  '--grpcLib=@grpc/grpc-js',
  `--outDir=${types}`,
  '--targetFileExtension=.ts',
  '--importFileExtension=.ts',
  '--includeDirs=proto',
  '--',
  ...files,
]);
run(buf, ['build', 'proto', '-o', descriptors[0]]);
run(buf, ['build', 'node_modules/grpc-health-check/proto', '-o', descriptors[1]]);
const withoutComments = join(root, types, 'descriptors.binpb');
run(buf, ['build', 'proto', '--exclude-source-info', '--as-file-descriptor-set', '-o', withoutComments]);

/** Returns proto files and their imports in the JSON form of protobufjs. */
function toJson(paths) {
  const parsed = new protobuf.Root();
  parsed.resolvePath = (_origin, target) => join(root, 'proto', target);
  return JSON.stringify(parsed.loadSync(paths, { keepCase: true }));
}

for (const [file, name, text] of [
  ['contract-json.ts', 'contractJson', toJson(files)],
  ['descriptors.ts', 'descriptorsBase64', readFileSync(withoutComments, 'base64')],
  ['job-json.ts', 'jobJson', toJson(['lts/v1/job.proto'])],
  ['version.ts', 'version', version],
])
  writeFileSync(join(root, types, file), `export const ${name}: string = ${JSON.stringify(text)};\n`);
rmSync(withoutComments);
writeFileSync(stampFile, stamp);
