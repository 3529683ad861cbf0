// `npm run test:long`: the tests that take too long for every change. CONTRIBUTING.md says when to run which.
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const succeeds = (...args) => spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' }).status === 0;
if (!succeeds('deploy/ensure-built.mjs')) process.exit(1);
const { filterOf, longFiles, sliceOf } = await import('../dist/test/kit/test-levels.js');

// With more workers, the constant load and the polling of each test take the CPU that the others need.
const workers = availableParallelism() + 1;
const script = (path, ...args) => [join(root, 'dist/test', path), ...args];
const tests = (...paths) => [join(root, 'test/run.mjs'), '--project', 'long', `--maxWorkers=${workers}`, ...paths];

/** What the paths of the files of each part match. A file belongs to the first part that fits. */
const pathsOf = {
  install: [/getting-started\/install/],
  deploy: [/deploy\/tools\//],
  applications: [/bundlers\/(nest|next)/, /outbox\/orms/],
  rolling: [/upgrade\/rolling/],
  churn: [/churn/],
  volume: [/many-timers|registry-writes|flood|many-receivers/],
  peers: [/bench\//],
  console: [/features\/.*(console|provider-login)/],
  sizes: [
    /store\/(postgres|sqlite)\./,
    /test\/(simulation|ledger)\//,
    /features\/(periods|reruns)\/.*\.system\./,
    /features\/alerts\/standstill/,
    /features\/schedules\/.*\.system\./,
  ],
  postgres: [/test\/(conformance|upgrade)\//],
  languages: [
    /features\/(go|java|python|spring|other-languages|grpc|coming-from|xxl-bridge)\//,
    /getting-started\/examples/,
  ],
  faults: [/./],
};
const allFiles = longFiles(root).map(filterOf);
const partOf = (file) => Object.keys(pathsOf).find((name) => pathsOf[name].some((path) => path.test(file)));
const testsOf = (name) => tests(...allFiles.filter((file) => partOf(file) === name));

/** Each can run alone, in any order. */
const parts = {
  chaos: {
    checks: 'a whole cluster under load while a fault comes every few seconds, on PostgreSQL',
    minutes: 33,
    run: script('chaos/main.js', '--minutes', '30'),
  },
  'chaos-registry': {
    checks: 'the same without ZooKeeper, with --registry postgres',
    minutes: 12,
    run: script('chaos/main.js', '--minutes', '10', '--registry', 'postgres'),
  },
  'chaos-sqlite': {
    checks: 'the same on SQLite, where one tracker owns everything at a time',
    minutes: 25,
    run: script('chaos/main.js', '--minutes', '15', '--store', 'sqlite'),
  },
  faults: {
    checks: 'further faults of whole clusters, one at a time, and each kind of job on both stores',
    minutes: 44,
    run: testsOf('faults'),
  },
  console: { checks: 'all pages and forms of the console', minutes: 22, run: testsOf('console') },
  languages: {
    checks: 'the libraries for other languages, importers, malformed input, and all examples of the manual',
    minutes: 26,
    run: testsOf('languages'),
  },
  rolling: {
    checks: 'a cluster of the previous release is upgraded as the manual says, under a load that needs both cores',
    minutes: 4,
    run: testsOf('rolling'),
  },
  sizes: {
    checks: 'the tests of stores, schedules, simulation and ledger with more seeds and steps than in CI',
    minutes: 60,
    run: testsOf('sizes'),
  },
  install: {
    checks: 'a new clone, and the package in a project with npm, pnpm and Yarn, without Python or a compiler',
    minutes: 25,
    run: testsOf('install'),
  },
  deploy: {
    checks: 'the image, Compose, the chart and the workflows, with their real tools from the PATH',
    minutes: 20,
    run: testsOf('deploy'),
  },
  applications: {
    checks: 'NestJS with Jest, Next.js and the outbox with each ORM, installed from the packed file',
    minutes: 3,
    run: testsOf('applications'),
  },
  postgres: {
    checks: 'the store on PostgreSQL while the server has faults, behind PgBouncer, and as former releases left it',
    minutes: 20,
    run: testsOf('postgres'),
  },
  kills: {
    checks: 'kills of trackers while 500 schedules fire every second: each time runs once',
    minutes: 22,
    run: script('kills/main.js', '--kills', '300'),
  },
  simulate: {
    checks: 'seeds of a whole cluster in virtual time',
    minutes: 200,
    run: script('simulation/main.js', '--seeds', '5000'),
  },
  ledger: {
    checks: 'random applications do the same work with deployments, restarts and retries as without',
    minutes: 35,
    run: script('ledger/main.js', '--seeds', '2000'),
  },
  mutations: {
    checks: 'each guard is removed once, and a test turns red',
    minutes: 16,
    run: script('mutations/main.js'),
  },
  churn: {
    checks: 'workers and owners come and go over 30,000 jobs: nothing is lost, no memory, file or watch is kept',
    minutes: 4,
    run: testsOf('churn'),
  },
  volume: {
    checks:
      '100,000 timed jobs, 100,000 jobs without a write to the registry, floods of large batches, 5,000 receivers',
    minutes: 2,
    run: testsOf('volume'),
  },
  timers: {
    checks: 'a million schedules, edited while they fire: none is lost or fires twice',
    minutes: 20,
    run: script('bench/main.js', '--scenario', 'timers'),
  },
  peers: {
    checks: 'the comparison with other job systems and the scenarios of the benchmark work',
    minutes: 6,
    run: testsOf('peers'),
  },
};

/** The run for a release has all parts but the benchmarks and `sizes`, some of them smaller. */
const { timers: _timers, peers: _peers, sizes: _sizes, ...releaseParts } = parts;
for (const [name, minutes, ...smaller] of [
  ['chaos', 13, '--minutes', '10'],
  ['chaos-registry', 6, '--minutes', '5'],
  ['chaos-sqlite', 6, '--minutes', '5'],
  ['kills', 4, '--kills', '100'],
  ['simulate', 9, '--seeds', '500'],
  ['ledger', 8, '--seeds', '500'],
]) {
  // The last value of an option counts.
  releaseParts[name] = { ...parts[name], minutes, run: [...parts[name].run, ...smaller] };
}

const usage = `npm run test:long [-- PART… | core [PATH…] | --slice K/8]

  PART           only these parts, in full size (default: the run for a release)
  core [PATH…]   after a change of the core: 300 seeds, 5 minutes of chaos, and the long files with PATH in their path
  --slice K/8    every eighth of the long files, from the Kth on
  --from SEED    the first seed of simulate and ledger (default: a new one each day)
  --list         what the parts check, and about how long each takes on two cores: in full, and for a release
  --json         the names of the parts, as JSON
`;

const options = {
  slice: { type: 'string' },
  from: { type: 'string', default: String(Math.floor(Date.now() / 86_400_000) * 5_000 + 1) },
  list: { type: 'boolean' },
  json: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
};

function coreParts(paths) {
  const chosen = paths.flatMap((path) => {
    const matches = allFiles.filter((name) => `${name}ts`.includes(path.replace(/^\.\//, '')));
    if (matches.length === 0) throw new Error(`no long test file has ${path} in its path`);
    return matches;
  });
  return {
    simulate: { checks: '300 seeds of a whole cluster', run: script('simulation/main.js', '--seeds', '300') },
    chaos: { checks: parts.chaos.checks, run: script('chaos/main.js', '--minutes', '5') },
    ...(chosen.length > 0 && { files: { checks: paths.join(', '), run: tests(...chosen) } }),
  };
}

/** Returns the parts to run by their names. Throws for bad arguments. */
function choose(words, slice) {
  if (slice !== undefined) {
    const chosen = sliceOf(allFiles, slice);
    if (chosen === undefined || words.length > 0) throw new Error('--slice takes a value such as 3/8, and no part');
    return { [`slice ${slice}`]: { checks: `${chosen.length} of ${allFiles.length} files`, run: tests(...chosen) } };
  }
  if (words[0] === 'core') return coreParts(words.slice(1));
  const unknown = words.find((name) => !Object.hasOwn(parts, name));
  if (unknown !== undefined) throw new Error(`there is no part ${unknown}; there are ${Object.keys(parts).join(', ')}`);
  return words.length === 0 ? releaseParts : Object.fromEntries(words.map((name) => [name, parts[name]]));
}

function table(rows) {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column]))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

function main() {
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (values.help) return void process.stdout.write(usage);
  if (values.json) return void process.stdout.write(`${JSON.stringify(Object.keys(parts))}\n`);
  if (values.list) {
    const rows = Object.entries(parts).map(([name, { checks, minutes }]) => [
      name,
      `${minutes} min`,
      `${releaseParts[name]?.minutes ?? 0} min`,
      checks,
    ]);
    return void process.stdout.write(`${table(rows)}\n`);
  }
  const chosen = choose(positionals, values.slice);
  if (!succeeds('deploy/install-test-parts.mjs', 'long tests')) return 1;
  const results = Object.entries(chosen).map(([name, { checks, run }]) => {
    const from = ['simulate', 'ledger'].includes(name) ? ['--from', values.from] : [];
    process.stdout.write(`\n── ${[name, ...from].join(' ')}: ${checks}\n`);
    const began = Date.now();
    const verdict = succeeds(...run, ...from) ? 'passed' : 'FAILED';
    return [verdict, name, `${((Date.now() - began) / 60_000).toFixed(1)} min`];
  });
  process.stdout.write(`\n${table(results)}\n`);
  return results.every(([verdict]) => verdict === 'passed') ? 0 : 1;
}

try {
  process.exitCode = main();
} catch (error) {
  process.stderr.write(`${error.message}\n\n${usage}`);
  process.exitCode = 2;
}
