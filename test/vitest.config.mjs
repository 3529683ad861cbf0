import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { describeMissing, missingByFile } from './kit/needed-parts.ts';
import { filesForOtherSystems } from './kit/needed-system.ts';
import { findPart } from './kit/system-parts.ts';
import { ciFiles, filesOf, longFiles } from './kit/test-levels.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const dist = fileURLToPath(new URL('../dist', import.meta.url));

/** Returns the chosen files that need another operating system, and names them in the last lines of the run. */
function leaveOutForSystem(chosen) {
  const needs = filesForOtherSystems(root, chosen, process.env.TEST_PLATFORM ?? process.platform);
  const head = `\nLeft out on this operating system, ${needs.size} of ${chosen.length} test files:\n`;
  const lines = [...needs].map(([file, need]) => `  ${file} needs ${need}\n`);
  if (needs.size > 0) process.once('exit', () => process.stderr.write(head + lines.join('')));
  return [...needs.keys()];
}

/** Returns the chosen files that lack a system part, and names them in the last lines of the run. */
function leaveOutForParts(chosen) {
  const missing = missingByFile(root, chosen, (name) => findPart(name) !== undefined);
  if (missing.size === 0) return [];
  if (process.env.CI === 'true') {
    process.stderr.write(
      `With CI=true no test is left out, but system parts are missing:\n${describeMissing(missing)}\n`,
    );
    process.exit(1);
  }
  const lines = `\nLeft out for lack of system parts, ${missing.size} of ${chosen.length} test files:\n${describeMissing(missing)}\n`;
  process.once('exit', () => process.stderr.write(lines));
  return [...missing.keys()];
}

/** Returns the patterns of the chosen files that cannot run here. */
function leaveOut() {
  // run.mjs passes on the parts of paths by which files were chosen. Without it, nothing is left out.
  const filters = JSON.parse(process.env.TEST_FILTERS ?? '[]');
  const chosen = ciFiles(root).filter((file) => filters.some((filter) => file.includes(filter)));
  const forOtherSystems = leaveOutForSystem(chosen);
  const withoutParts = leaveOutForParts(chosen.filter((file) => !forOtherSystems.includes(file)));
  return [...forOtherSystems, ...withoutParts].map((file) => file.replace(/ts$/, '{ts,js}'));
}

const leftOut = leaveOut();

/** These bounds end what hangs. No busy machine reaches them, and no test is about them. */
const patient = { testTimeout: 300_000, hookTimeout: 300_000 };

/** No file leaves anything behind that another one would notice, and to load everything anew for each takes a quarter of the time. */
const shared = { isolate: false };

/**
 * Node loads the compiled code itself. Vitest would transform each module once more, and slow down each use of an
 * import. The exception is `features/access/borders/`, which `vi.resetModules` must reach.
 */
const native = { server: { deps: { external: [/\/dist\/(?!test\/features\/access\/borders\/).*(?<!\.test)\.js$/] } } };

/** The projects name their files by the sources, so the output of a deleted or moved source never runs. */
const compiled = (files) => files.map((file) => file.replace(/ts$/, 'js'));

const suite = (name, include, options = {}) => ({
  test: {
    name,
    root: dist,
    include,
    exclude: leftOut,
    setupFiles: ['test/kit/declare-parts.js'],
    ...patient,
    ...shared,
    ...native,
    ...options,
  },
});

export default defineConfig({
  test: {
    // Most tests wait for other processes most of the time.
    maxWorkers: 2 * availableParallelism(),
    passWithNoTests: leftOut.length > 0,
    projects: [
      // From the source. All others run as compiled, since each of their many processes would strip the types again.
      suite('unit', filesOf(root, ['unit']), {
        root,
        setupFiles: ['test/kit/declare-parts.ts', 'test/kit/seed-properties.ts'],
      }),
      suite('system', compiled(filesOf(root, ['main', 'system']))),
      // Only with `npm run test:long`, `--project long` or `--with-long`.
      suite('long', compiled(longFiles(root)), {
        exclude: [],
        setupFiles: [],
        testTimeout: 1_800_000,
        env: { TESTS_IN_FULL: '1' },
      }),
    ],
  },
});
