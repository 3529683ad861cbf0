// Makes the Go module of HEAD fetchable: `node deploy/release/publish-go.mjs HOST/OWNER/REPOSITORY`.
// Go requires the path of a module to be its address. The tree keeps the plain path, on which `replace` directives rely,
// so this pushes a commit with the renamed module to origin, under the tag that Go expects for a module in a folder.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateCommit, git, version } from './generated-commit.mjs';

const folder = 'clients/go';
const address = process.argv[2] ?? '';
/** The path in the line `module`, and in imports. It also occurs inside the stubs' descriptors, which must stay as they are. */
const plainPath = /(?<=^module |^(?:import |\t)(?:\w+ )?")light-task-scheduler\/lts(?=$|[\w/]*"$)/gm;

/** @param {string} files folder with the tree */
function renameModule(files) {
  for (const name of readdirSync(files, { recursive: true })) {
    if (!/\.(go|mod)$/.test(name)) continue;
    const path = join(files, name);
    writeFileSync(path, readFileSync(path, 'utf8').replace(plainPath, `${address}/${folder}`));
  }
}

if (/^[\w-]+(\.[\w-]+)+(\/[\w.-]+)+$/.test(address)) {
  const message = `Name the Go module ${version} after its address`;
  const commit = generateCommit({ tree: `HEAD:${folder}`, prefix: `${folder}/`, message }, renameModule);
  git(['push', 'origin', `${commit}:refs/tags/${folder}/v${version}`]);
  process.stdout.write(`go get ${address}/${folder}@v${version}\n`);
} else {
  process.stderr.write('Give the address of the repository as HOST/OWNER/REPOSITORY, without https://.\n');
  process.exitCode = 2;
}
