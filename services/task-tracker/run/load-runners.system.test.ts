import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { cleanUp, folder } from '../../../test/kit/worker.ts';

afterEach(cleanUp);

const loader = join(packageRoot, 'dist/services/task-tracker/run/load-runners.js');

/** Returns the job types that Node.js itself finds. Within vitest a CommonJS module has another shape. */
function typesOf(name: string, text: string): unknown {
  const file = join(folder(), name);
  writeFileSync(file, text);
  const script = `const { loadRunners, runnersUrl } = await import(${JSON.stringify(loader)});
    const runners = await loadRunners(runnersUrl(${JSON.stringify(file)}));
    console.log(JSON.stringify(typeof runners === 'function' ? 'all' : Object.keys(runners)));`;
  const out = execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  return JSON.parse(out) as unknown;
}

describe('a module of runners', () => {
  it.each([
    ['a.mjs', 'export const runners = { hi() {} };', ['hi']],
    ['a.mjs', 'export default { hi() {}, runners() {} };', ['hi', 'runners']],
    ['a.cjs', 'const hi = () => 1; module.exports = { runners: { hi } };', ['hi']],
    ['a.cjs', 'module.exports = { hi() {} };', ['hi']],
    ['a.cjs', 'module.exports = () => 1;', 'all'],
    ['a.cjs', 'exports.__esModule = true; exports.default = { hi() {} };', ['hi']],
    ['a.cjs', 'module.exports = { hi() {}, runners: { run() {}, thread: true } };', ['hi', 'runners']],
  ])('%s may contain: %s', (name, text, types) => {
    expect(typesOf(name, text)).toEqual(types);
  });
});
