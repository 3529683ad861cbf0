// `npm run test:long`: what takes too long for every change. For before a release, and after changes to the heart.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { growing } from './growing.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const script = (path, ...args) => [join(root, 'dist/test', path), ...args];
const tests = (...paths) => [join(root, 'test/run.mjs'), '--project', 'long', ...paths];

/** Files of the parts that have some of their own, by what their paths contain. */
const files = {
  install: ['deploy/install', 'deploy/node-versions'],
  postgres: ['conformance/', 'upgrade/'],
  churn: ['churn'],
  volume: ['many-timers', 'registry-writes', 'flood', 'many-receivers'],
  peers: ['bench/'],
};
const named = Object.values(files).flat();
/** All others. */
const others = readdirSync(join(root, 'test'), { recursive: true })
  .filter((name) => name.endsWith('.long.test.ts'))
  .map((name) => name.replace(/ts$/, ''))
  .concat(growing.map((name) => `${name}.test.`))
  .filter((name) => !named.some((part) => name.includes(part)));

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
    checks: 'further faults of whole clusters, one at a time, streams behind proxies, and all pages of the console',
    minutes: 60,
    run: tests(...others),
  },
  install: {
    checks: 'npm install from a folder, a tarball and a git address, and the unit tests on each supported Node.js',
    minutes: 12,
    run: tests(...files.install),
  },
  postgres: {
    checks: 'the store on PostgreSQL while the server has faults, behind PgBouncer, and as former releases left it',
    minutes: 8,
    run: tests(...files.postgres),
  },
  kills: {
    checks: '300 kills of trackers while 500 schedules fire every second: each time runs once',
    minutes: 16,
    run: script('cluster/kills/main.js', '--kills', '300'),
  },
  simulate: {
    checks: '5,000 seeds of a whole cluster in virtual time',
    minutes: 120,
    run: script('simulation/main.js', '--from', '1', '--seeds', '5000'),
  },
  mutations: {
    checks: 'each guard is removed once, and a test turns red',
    minutes: 22,
    run: script('mutations/main.js'),
  },
  churn: {
    checks: 'workers and owners come and go over 30,000 jobs: nothing is lost, no memory, file or watch is kept',
    minutes: 3,
    run: tests(...files.churn),
  },
  volume: {
    checks:
      '100,000 timed jobs, 100,000 jobs without a write to the registry, floods of large batches, 5,000 receivers',
    minutes: 2,
    run: tests(...files.volume),
  },
  timers: {
    checks: 'a million schedules, edited while they fire: none is lost or fires twice',
    minutes: 20,
    run: script('bench/main.js', '--scenario', 'timers'),
  },
  peers: {
    checks: 'the comparison with other job systems and the scenarios of the benchmark work',
    minutes: 6,
    run: tests(...files.peers),
  },
};

const usage = `npm run test:long [-- PART…]

  PART     only these parts (default: all, one after the other)
  --list   what the parts check and about how long each takes on two cores
`;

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

function main(args) {
  if (args.includes('--help') || args.includes('-h')) return void process.stdout.write(usage);
  if (args.includes('--list')) {
    const rows = Object.entries(parts).map(([name, { checks, minutes }]) => [name, `${minutes} min`, checks]);
    return void process.stdout.write(`${table(rows)}\n`);
  }
  const unknown = args.find((name) => !Object.hasOwn(parts, name));
  if (unknown !== undefined) {
    process.stderr.write(`there is no part ${unknown}; there are ${Object.keys(parts).join(', ')}\n\n${usage}`);
    return 2;
  }
  for (const [needed, ...words] of [['deploy/ensure-built.mjs'], ['deploy/install-test-parts.mjs', 'long tests']]) {
    if (spawnSync(process.execPath, [join(root, needed), ...words], { stdio: 'inherit' }).status !== 0) return 1;
  }
  const results = (args.length > 0 ? args : Object.keys(parts)).map((name) => {
    process.stdout.write(`\n── ${name}: ${parts[name].checks}\n`);
    const began = Date.now();
    const { status } = spawnSync(process.execPath, parts[name].run, { cwd: root, stdio: 'inherit' });
    return [status === 0 ? 'passed' : 'FAILED', name, `${((Date.now() - began) / 60_000).toFixed(1)} min`];
  });
  process.stdout.write(`\n${table(results)}\n`);
  return results.every(([verdict]) => verdict === 'passed') ? 0 : 1;
}

process.exitCode = main(process.argv.slice(2));
