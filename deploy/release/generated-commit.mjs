// Makes commits of generated files in the repository of the current folder. Its working tree, index and branch stay as they are.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Runs git and returns its output.
 *
 * @param {string[]} args
 * @param {Record<string, string>} [env]
 */
export function git(args, env = {}) {
  const options = { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'inherit'] };
  return execFileSync('git', args, options).toString().trim();
}

/** The version in the package.json of HEAD. */
export const version = JSON.parse(git(['show', 'HEAD:package.json'])).version;

/**
 * Checks a tree out into a temporary folder, lets `change` work there, and commits the result. The commit has the author
 * and time of HEAD, so the same files give the same commit when a release is repeated.
 *
 * @param {{ tree?: string, prefix?: string, parent?: string, message: string }} from the first files, and the folder for them
 * @param {(folder: string) => void} change
 * @returns {string} the id of the commit
 */
export function generateCommit({ tree, prefix = '', parent, message }, change) {
  const scratch = mkdtempSync(join(tmpdir(), 'lts-release-'));
  const folder = join(scratch, 'files');
  mkdirSync(folder);
  const [name, email, date] = git(['log', '-1', '--format=%cn%n%ce%n%cI']).split('\n');
  const env = {
    GIT_DIR: git(['rev-parse', '--absolute-git-dir']),
    GIT_WORK_TREE: folder,
    GIT_INDEX_FILE: join(scratch, 'index'),
    GIT_AUTHOR_NAME: name,
    GIT_AUTHOR_EMAIL: email,
    GIT_AUTHOR_DATE: date,
    GIT_COMMITTER_NAME: name,
    GIT_COMMITTER_EMAIL: email,
    GIT_COMMITTER_DATE: date,
  };
  /** @type {(...args: string[]) => string} */
  const gitInFolder = (...args) => git(['-C', folder, ...args], env);
  try {
    if (tree !== undefined) gitInFolder('read-tree', '-u', `--prefix=${prefix}`, tree);
    change(folder);
    gitInFolder('add', '--all', '--force');
    return gitInFolder('commit-tree', gitInFolder('write-tree'), ...(parent ? ['-p', parent] : []), '-m', message);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
