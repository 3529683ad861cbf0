// Makes the fixtures of one release: see fixtures/README.md.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { packageRoot } from '../../shared/package-root.ts';
import { lastingPort } from '../kit/ports.ts';
import { postgresPrograms, startPostgres } from '../kit/postgres.ts';
import { Release } from './release.ts';
import { playBasics } from './scenario.ts';
import { playBatches } from './scenario-batches.ts';
import { playDurable } from './scenario-durable.ts';
import { playFeatures } from './scenario-features.ts';
import { playMarks } from './scenario-marks.ts';
import { playOutboxes } from './scenario-outboxes.ts';
import { playState } from './scenario-state.ts';
import { Services } from './services.ts';

const [root, name, only] = process.argv.slice(2);
if (root === undefined || name === undefined) {
  process.stderr.write(
    'usage: node dist/test/upgrade/make-fixtures.js CHECKOUT NAME [basics|features|state|durable|batches|marks|outboxes]\n',
  );
  process.exit(2);
}

const scenarios = {
  basics: playBasics,
  features: playFeatures,
  state: playState,
  durable: playDurable,
  batches: playBatches,
  marks: playMarks,
  outboxes: playOutboxes,
};
const work = mkdtempSync(join(tmpdir(), 'lts-fixtures-'));
const target = join(packageRoot, 'test/upgrade/fixtures', name);
const gates = join(work, 'gates');
const release = new Release(resolve(root), { UPGRADE_GATES: gates });

/** Whether a file is useless after the end of its process. */
const isPassing = (path: string): boolean => /(-shm|\/self|owner\.(pid|lock|lock-journal))$/.test(path);

function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((path) => join(folder, path))
    .filter((path) => statSync(path).isFile());
}

function pack(folder: string, to: string): void {
  for (const path of filesIn(folder)) {
    const packed = join(to, `${relative(folder, path)}.gz`);
    mkdirSync(join(packed, '..'), { recursive: true });
    writeFileSync(packed, gzipSync(readFileSync(path), { level: 9 }));
  }
}

/** Dumps plain SQL without psql commands, for any client, role and newer server. */
function dump(url: string): string {
  const options = ['--no-owner', '--no-privileges', '--inserts', '--rows-per-insert=100'];
  return execFileSync(join(postgresPrograms(), 'pg_dump'), [...options, url], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => !/^\\(un)?restrict /.test(line))
    .join('\n');
}

async function make(scenario: keyof typeof scenarios, kind: 'sqlite' | 'postgres'): Promise<void> {
  const [folder, kept] = [join(work, 'data'), join(work, 'kept')];
  const server = kind === 'postgres' ? await startPostgres() : undefined;
  const services = new Services({
    release,
    folder,
    gates,
    store: server === undefined ? [] : ['--store', 'postgres', '--postgres-url', server.url],
    address: `127.0.0.1:${await lastingPort()}`,
    ...(scenario === 'features' ? { access: join(folder, 'access') } : {}),
  });
  try {
    const printed = await scenarios[scenario](services);
    await services.killAll();
    cpSync(folder, kept, { recursive: true, filter: (path) => !isPassing(path) });
    writeFileSync(join(kept, 'printed.json'), JSON.stringify(printed, null, 1));
    if (server !== undefined) writeFileSync(join(kept, 'store.sql'), dump(server.url));
    const to = join(target, scenario === 'basics' ? kind : `${scenario}-${kind}`);
    rmSync(to, { recursive: true, force: true });
    pack(kept, to);
  } finally {
    await services.killAll();
    await server?.stop();
    for (const used of [folder, kept, gates]) rmSync(used, { recursive: true, force: true });
  }
}

try {
  for (const scenario of Object.keys(scenarios) as (keyof typeof scenarios)[])
    if (only === undefined || only === scenario)
      for (const kind of ['sqlite', 'postgres'] as const) await make(scenario, kind);
} finally {
  rmSync(work, { recursive: true });
}
