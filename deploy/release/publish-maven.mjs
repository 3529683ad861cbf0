// Makes the jars of this checkout fetchable: `node deploy/release/publish-maven.mjs`.
// It adds them to the branch `maven` of origin, whose files are a Maven repository. GitHub serves those without a token,
// unlike its registry for Maven.
import { execFileSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { generateCommit, git, version } from './generated-commit.mjs';

const branch = 'refs/heads/maven';

/** @param {string} repository folder of the Maven repository */
function deploy(repository) {
  const target = `-DaltDeploymentRepository=branch::${pathToFileURL(repository).href}`;
  const args = ['--batch-mode', '--quiet', '-Psources', '-Dmaven.install.skip', target, 'deploy'];
  execFileSync('mvn', args, { cwd: 'clients/java', stdio: 'inherit' });
}

/** Returns the newest commit of the branch, or undefined before the first release. */
function fetchBranch() {
  if (git(['ls-remote', 'origin', branch]) === '') return undefined;
  git(['fetch', '--quiet', 'origin', branch]);
  return git(['rev-parse', 'FETCH_HEAD']);
}

const parent = fetchBranch();
const parentPom = `light-task-scheduler/light-task-scheduler-parent/${version}`;
if (parent !== undefined && git(['ls-tree', parent, parentPom]) !== '')
  // Maven never downloads a version again, so a published one must not change.
  process.stdout.write(`The jars of ${version} are published already.\n`);
else {
  const commit = generateCommit({ tree: parent, parent, message: `Add the jars of ${version}` }, deploy);
  git(['push', 'origin', `${commit}:${branch}`]);
}
