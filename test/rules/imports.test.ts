import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { withSlashes } from '../kit/slashes.ts';
import { describe, expect, it } from 'vitest';
import { parseModule, readModules } from './modules.ts';
import { rules } from './rules.ts';

const modules = readModules();

/** A path and a source that must violate each rule, since a rule that finds nothing would always pass. */
const violations: Record<string, [path: string, source: string][]> = {
  'shared imports only shared': [['shared/a.ts', "import { x } from '../services/cli/main.ts';"]],
  'tests of shared import only shared and the test kit': [
    ['shared/a.test.ts', "import type { x } from '../test/rules/rules.ts';"],
  ],
  'no service imports another service; standalone, embedded, sample, cli and the bridge use only app.ts, config.ts and public doors':
    [
      ['services/job-client/a.ts', "import { x } from '../job-tracker/app.ts';"],
      ['services/cli/a.ts', "const x = await import('../job-tracker/core/admit/admission.ts');"],
      ['services/cli/handlers/a.ts', "export { x } from '../../job-tracker/queue/queue-store.ts';"],
    ],
  'services do not import tests': [['services/cli/a.ts', "import {\n  x,\n} from '../../test/kit/ports.ts';"]],
  'only app.ts, or the wiring of a thread, names an implementation of a port': [
    ['services/job-tracker/core/admit/a.ts', "import { x } from '../../store/sqlite/store.ts';"],
    ['services/job-tracker/cluster/a.ts', "import { x } from '../../../shared/registry/registries/local.ts';"],
  ],
  'imports within the JobTracker run one way, from rpc/ down to store/': [
    ['services/job-tracker/store/a.ts', "import type { x } from '../core/queue/owned-groups.ts';"],
    ['services/job-tracker/core/wire.ts', "import type { x } from '../features/waiting/messages.ts';"],
    ['services/job-tracker/features/waiting/a.ts', "import { x } from '../reruns/backfill.ts';"],
    ['services/job-tracker/core/queue/follow-commits.ts', "import { x } from '../dispatch/reservation.ts';"],
    ['services/job-tracker/core/admit/a.ts', "import type { x } from '../../wire-tracker.ts';"],
    ['services/job-tracker/unlisted/a.ts', "import { x } from '../store/page.ts';"],
  ],
  'each outside package stays in the folder that wraps it': [
    ['services/job-client/a.ts', "import Database from 'better-sqlite3';"],
    ['shared/registry/a.ts', "import zookeeper from 'node-zookeeper-client';"],
    ['services/cli/a.ts', "import { pino } from 'pino';"],
  ],
  'time and timers only in shared/time, the environment only in shared/config, credentials only in shared/grpc': [
    ['services/cli/a.ts', 'const x = credentials.createInsecure();'],
    ['services/cli/a.ts', 'const x = Date.now();'],
    ['services/cli/a.ts', 'setTimeout(() => undefined, 1);'],
    ['shared/log/a.ts', 'const x = `${process.env.HOME}`;'],
    ['shared/log/a.ts', "import { performance } from 'node:perf_hooks';"],
  ],
  'code reads the cause of an end, not its message': [
    ['services/job-tracker/core/queue/a.ts', 'const x = row.message.startsWith(prefix);'],
    ['services/task-tracker/a.ts', "const x = part.message === 'skipped';"],
    ['shared/workflow/a.ts', 'const x = result.includes(text);'],
    ['shared/workflow/a.ts', 'const x = /^timed out/.test(run.message);'],
  ],
  'no default exports': [['services/cli/a.ts', 'export default function x() {}']],
  'no export *': [['services/cli/a.ts', "export * from './b.ts';"]],
  'files of services and shared have at most 600 lines': [['services/cli/a.ts', 'x();\n'.repeat(601)]],
  'no skipped, focused or unwritten tests': [['services/cli/a.test.ts', "it.skip('x', () => undefined);"]],
};

describe('the rules of the tree', () => {
  it('find the modules and their imports', () => {
    const paths = modules.map((module) => module.path);
    expect(paths).toEqual(
      expect.arrayContaining([
        'services/cli/main.ts',
        'services/job-tracker/store/queue-store.ts',
        'shared/ids.ts',
        'test/rules/rules.ts',
      ]),
    );
    expect(modules.length).toBeGreaterThan(80);
    // Excludes this file, which has imports in texts.
    const imports = modules
      .filter((module) => module.path !== 'test/rules/imports.test.ts')
      .flatMap((module) => module.imports);
    expect(imports.length).toBeGreaterThan(modules.length * 2);
    const unknown = imports.filter(
      ({ path }) => path !== undefined && !path.startsWith('shared/grpc/generated/') && !paths.includes(path),
    );
    expect(unknown.map(({ specifier }) => specifier)).toEqual([]);
  });

  it('ignore comments and texts', () => {
    const module = parseModule(
      'services/cli/a.ts',
      "// import { x } from '../job-tracker/app.ts';\n/* Date.now() */ const x = 'setTimeout';\n",
    );
    expect(rules.flatMap((rule) => rule.broken(module))).toEqual([]);
  });

  it.each(rules)('$name', (rule) => {
    const snippets = violations[rule.name] ?? [];
    expect(snippets.length).toBeGreaterThan(0);
    for (const [path, source] of snippets)
      expect({ source, broken: rule.broken(parseModule(path, source)).length }).toEqual({ source, broken: 1 });
    expect(modules.flatMap((module) => rule.broken(module))).toEqual([]);
  });

  it('allow at most 40 files in a folder of the source or of a feature, tests and SQL included', () => {
    const files = ['services', 'shared', 'test/features', 'test/harness']
      .flatMap((room) => readdirSync(join(packageRoot, room), { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile() && !/\/(generated|migrations)\b/.test(withSlashes(entry.parentPath)));
    const counts = new Map<string, number>();
    for (const { parentPath } of files) counts.set(parentPath, (counts.get(parentPath) ?? 0) + 1);
    expect(counts.size).toBeGreaterThan(50);
    expect([...counts].filter(([, count]) => count > 40)).toEqual([]);
  });
});
