import { messageRule } from './message-rule.ts';
import type { Module } from './modules.ts';

/** A rule of the tree. `broken` returns each place that violates it. */
export interface Rule {
  name: string;
  broken(module: Module): string[];
}

const isTest = (path: string): boolean => path.endsWith('.test.ts');
const roomOf = (path: string): string =>
  path
    .split('/')
    .slice(0, path.startsWith('services/') ? 2 : 1)
    .join('/');

/** Services that combine others. They may import app.ts, config.ts and the public entries of those. */
const composers = [
  'services/cli',
  'services/embedded',
  'services/sample',
  'services/standalone',
  'services/xxl-bridge',
];
const doors = /^services\/[a-z-]+\/(relay\/)?(index|app|config)\.ts$/;

/** Packages that only some folders may import. */
const packageOwners: Record<string, string[]> = {
  'better-sqlite3': [
    'services/job-tracker/store/sqlite/',
    'shared/failstore/',
    'services/job-client/relay/database/sqlite-process.ts',
  ],
  mysql2: ['services/job-client/relay/database/drivers.ts'],
  'node-zookeeper-client': ['shared/registry/registries/zookeeper/'],
  nodemailer: ['services/job-tracker/operations/alerts/channels/'],
  tar: ['services/task-tracker/built-in/archives/'],
  pino: ['shared/log/'],
  commander: ['services/cli/'],
  'string-width': ['services/cli/'],
  yaml: ['shared/config/', 'services/cli/job-input/yaml/', 'shared/definitions/yaml-text.ts'],
  'ical.js': ['services/cli/commands/import/calendar/ics-events.ts'],
  hono: ['services/console/', 'services/job-client/rpc/json-api.ts', 'shared/json-api/'],
  'openid-client': ['services/console/login/'],
  '@codemirror/view': ['services/console/web/forms/editor.ts'],
  preact: ['services/console/web/'],
};

const within = (wing: string, folders: string): string[] => folders.split(' ').map((folder) => `${wing}/${folder}`);

/** The wings of the JobTracker, and the folders of three of them, from the top down. Each imports only those after it. */
const trackerLayers: readonly string[] = [
  'rpc',
  'access',
  ...within('operations', 'alerts problems statistics status'),
  ...within('features', 'reruns definitions durable-steps erasure schedules waiting shards feeds failure-handlers'),
  ...within('core', 'reads recover admit complete feedback dispatch history ownership queue'),
  'cluster',
  'store',
];
/** Imports of types against that order, with the reason. */
const upwardImports: Record<string, string> = {
  'core/queue/follow-commits.ts > core/dispatch/reservation.ts':
    'a committed start is handed back with its reservation',
};
const tracker = 'services/job-tracker/';

/** A file directly in a wing wires it, and so ranks with the first folder of that wing. */
function layerOf(path: string): number {
  const [wing, ...rest] = path.split('/');
  return trackerLayers.findIndex((layer) =>
    rest.length === 1 ? layer.split('/')[0] === wing : path.startsWith(`${layer}/`),
  );
}

function isUpward(from: string, to: string, typeOnly: boolean): boolean {
  const [importer = '', imported = ''] = [from, to].map((path) => path.slice(tracker.length));
  // The files beside the wings wire them together.
  if (!to.startsWith(tracker) || !importer.includes('/')) return false;
  if (!imported.includes('/'))
    return !importer.startsWith('rpc/') && !(importer.endsWith('/wire.ts') && imported === 'tracker-ports.ts');
  if (typeOnly && `${importer} > ${imported}` in upwardImports) return false;
  return layerOf(importer) === -1 || layerOf(imported) < layerOf(importer);
}

/** This file ends the timers of the library that it wraps, but starts none. */
const zooKeeperLink = 'shared/registry/registries/zookeeper/library-link.ts';

/** The wiring of a thread may name implementations, like an app.ts. */
const threadWirings = ['services/task-tracker/session/cluster-watch.ts'];

/** These modules run in browsers, where `shared/time/` has nothing to offer. */
const browserCode = 'services/console/web/';

/**
 * Code that reads the time, sets timers or reads the environment, and where that is allowed in shared/ and services/.
 */
const wordOwners: { pattern: RegExp; what: string; owners: string[] }[] = [
  { pattern: /\bDate\.now\b/, what: 'Date.now', owners: ['shared/time/', 'shared/ids.ts'] },
  { pattern: /\bnew Date\(\s*\)/, what: 'new Date()', owners: ['shared/time/'] },
  {
    pattern: /\b(setTimeout|setInterval|clearTimeout|clearInterval)\b/,
    what: 'a timer',
    owners: ['shared/time/', zooKeeperLink],
  },
  {
    pattern: /\bsetImmediate\b/,
    what: 'setImmediate',
    owners: ['shared/time/', 'shared/registry/registries/local.ts'],
  },
  {
    pattern: /lock\??\.test\b(?!\()/,
    what: 'a switch for the test scheduler, which may differ only in time',
    owners: [
      'services/job-client/results/result-receiver.ts',
      'services/job-client/submit/test-time.ts',
      'services/job-tracker/app.ts',
      'services/job-tracker/core/dispatch/polling/leases.ts',
      'services/job-tracker/core/feedback/feedback-delivery.ts',
      'services/job-tracker/core/wire.ts',
      'services/task-tracker/coordinated-groups.ts',
      'services/task-tracker/report/short-logs.ts',
      'services/task-tracker/run/kept-ending.ts',
      'services/task-tracker/run/run-job.ts',
      'services/task-tracker/task-tracker.ts',
      'shared/time/clock.ts',
    ],
  },
  { pattern: /\bnew Worker\(new URL/, what: 'a thread without startThread', owners: ['shared/start-thread.ts'] },
  { pattern: /\bperformance\b/, what: 'performance', owners: ['shared/time/'] },
  { pattern: /\bcreateInsecure\b/, what: 'credentials of its own', owners: ['shared/grpc/'] },
  { pattern: /\bprocess\.(env\b|hrtime)/, what: 'process.env', owners: ['shared/config/'] },
];

function importsWhere(module: Module, isWrong: (path: string, typeOnly: boolean) => boolean): string[] {
  return module.imports
    .filter(({ path, typeOnly }) => path !== undefined && isWrong(path, typeOnly))
    .map(({ specifier }) => `${module.path} imports ${specifier}`);
}

function linesMatching(module: Module, pattern: RegExp, what: string): string[] {
  return module.code
    .split('\n')
    .flatMap((line, index) => (pattern.test(line) ? [`${module.path}:${index + 1} has ${what}`] : []));
}

/** The rules, each on one module. */
export const rules: Rule[] = [
  {
    name: 'shared imports only shared',
    broken: (module) =>
      module.path.startsWith('shared/') && !isTest(module.path)
        ? importsWhere(module, (path) => !path.startsWith('shared/'))
        : [],
  },
  {
    name: 'tests of shared import only shared and the test kit',
    broken: (module) =>
      module.path.startsWith('shared/') && isTest(module.path)
        ? importsWhere(module, (path) => !path.startsWith('shared/') && !path.startsWith('test/kit/'))
        : [],
  },
  {
    name: 'no service imports another service; standalone, embedded, sample, cli and the bridge use only app.ts, config.ts and public doors',
    broken: (module) =>
      module.path.startsWith('services/')
        ? importsWhere(
            module,
            (path) =>
              path.startsWith('services/') &&
              roomOf(path) !== roomOf(module.path) &&
              !(composers.includes(roomOf(module.path)) && doors.test(path)),
          )
        : [],
  },
  {
    name: 'services do not import tests',
    broken: (module) =>
      module.path.startsWith('services/')
        ? importsWhere(
            module,
            (path) => path.startsWith('test/') && !(isTest(module.path) && path.startsWith('test/kit/')),
          )
        : [],
  },
  {
    name: 'only app.ts, or the wiring of a thread, names an implementation of a port',
    broken: (module) => {
      if (isTest(module.path) || module.path.startsWith('test/')) return [];
      const implementation = /^services\/job-tracker\/store\/(sqlite|postgres|copy)\/|^shared\/registry\/registries\//;
      const own = implementation.exec(module.path)?.[0];
      if (own !== undefined || threadWirings.includes(module.path) || /^services\/[a-z-]+\/app\.ts$/.test(module.path))
        return [];
      return importsWhere(module, (path, typeOnly) => !typeOnly && implementation.test(path));
    },
  },
  {
    name: 'imports within the JobTracker run one way, from rpc/ down to store/',
    broken: (module) =>
      module.path.startsWith(tracker) && !isTest(module.path)
        ? importsWhere(module, (path, typeOnly) => isUpward(module.path, path, typeOnly))
        : [],
  },
  {
    name: 'each outside package stays in the folder that wraps it',
    broken: (module) =>
      module.path.startsWith('test/') || isTest(module.path)
        ? []
        : module.imports
            .filter(({ specifier }) => {
              const owners = packageOwners[specifier];
              return owners !== undefined && !owners.some((owner) => module.path.startsWith(owner));
            })
            .map(({ specifier }) => `${module.path} imports ${specifier}`),
  },
  {
    name: 'time and timers only in shared/time, the environment only in shared/config, credentials only in shared/grpc',
    broken: (module) =>
      module.path.startsWith('test/') || module.path.startsWith(browserCode) || isTest(module.path)
        ? []
        : wordOwners
            .filter(({ owners }) => !owners.some((owner) => module.path.startsWith(owner)))
            .flatMap(({ pattern, what }) => linesMatching(module, pattern, what)),
  },
  messageRule,
  {
    name: 'no default exports',
    broken: (module) => linesMatching(module, /^\s*export default\b|\bas default\b/, 'a default export'),
  },
  { name: 'no export *', broken: (module) => linesMatching(module, /^\s*export \*/, 'export *') },
  {
    name: 'files of services and shared have at most 600 lines',
    broken: (module) => {
      const lines = module.source.trimEnd().split('\n').length;
      return module.path.startsWith('test/') || isTest(module.path) || lines <= 600
        ? []
        : [`${module.path} has ${lines} lines`];
    },
  },
  {
    name: 'no skipped, focused or unwritten tests',
    broken: (module) =>
      isTest(module.path)
        ? linesMatching(
            module,
            /\b(?:it|test|describe)\.(?:only|skip|todo)\b|\b(?:xit|fit|xdescribe)\(/,
            'a test that is not run as it stands',
          )
        : [],
  },
];
