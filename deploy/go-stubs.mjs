// Generates clients/go/internal/ltspb, or the folder in its argument: the messages of the calls that the Go module makes. Needs Go.
// They get a protobuf package of their own, because a Go program that links two copies of one message panics, and
// applications may generate the whole contract too.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const [protos, module] = [join(root, 'proto/lts/v1'), join(root, 'clients/go')];
const read = (folder, name) => readFileSync(join(folder, name), 'utf8');
const goPackage = `${/^module (\S+)/m.exec(read(module, 'go.mod'))[1]}/internal/ltspb`;
const types = readdirSync(module)
  .filter((name) => name.endsWith('.go'))
  .flatMap((name) => [...read(module, name).matchAll(/"\/lts\.v1\.\w+\/(\w+)"/g)])
  .flatMap(([, method]) => [`ltspb.${method}Request`, `ltspb.${method}Response`]);

const copy = mkdtempSync(join(tmpdir(), 'lts-go-stubs-'));
try {
  mkdirSync(join(copy, 'ltspb'));
  for (const name of readdirSync(protos)) {
    const text = read(protos, name)
      .replace('package lts.v1;', 'package ltspb;')
      .replace(/(?<=go_package = ")[^"]+/, goPackage)
      .replaceAll('import "lts/v1/', 'import "ltspb/');
    writeFileSync(join(copy, 'ltspb', name), text);
  }
  const local = ['go', 'run', 'google.golang.org/protobuf/cmd/protoc-gen-go'];
  // Without include_imports, buf leaves out the files that hold only the types of these messages' fields.
  const plugins = [
    { local, out: process.argv[2] ?? 'internal/ltspb', opt: `module=${goPackage}`, include_imports: true },
  ];
  const template = JSON.stringify({ version: 'v2', clean: true, inputs: [{ directory: copy, types }], plugins });
  execFileSync(join(root, 'node_modules/.bin/buf'), ['generate', '--template', template], { cwd: module });
} finally {
  rmSync(copy, { recursive: true });
}
