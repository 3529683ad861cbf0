// System parts: go, postgres.
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import Sqlite from 'better-sqlite3';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { version } from '../../../shared/version.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { go, goFolder } from '../../kit/go.ts';
import { ltsLauncher } from '../../kit/lts-launcher.ts';
import { lastingPort } from '../../kit/ports.ts';
import { storesFor } from '../../kit/sized.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';
import { fieldCases, fieldVerdicts, outboxSchema, startRelay } from '../../harness/libraries/outbox.ts';
import { exampleOf, Program } from '../../harness/libraries/programs.ts';
import { describeValues } from '../../harness/libraries/values/suite.ts';

const suite = new Suite();
const programSources = ['program.go', 'program_steps.go', 'program_operations.go'].map((name) =>
  join(packageRoot, 'test/harness/libraries/conformance', name),
);
const testSource = join(packageRoot, 'test/features/go/module_test.go');
const [program, tests] = [join(suite.folder, 'program'), join(suite.folder, 'tests')];
const valuesSource = join(packageRoot, 'test/harness/libraries/values/program.go');
const valuesProgram = join(suite.folder, 'values');
const env = { GORACE: 'halt_on_error=1' };

// All commands have -race, so that they share the compiled packages.
beforeAll(async () => {
  await suite.start('sqlite');
  await go('mod', 'download').catch(() => go('mod', 'download'));
  await go('build', '-race', '-o', program, ...programSources);
  await go('build', '-race', '-o', valuesProgram, valuesSource);
  await go('test', '-race', '-vet=off', '-c', '-o', tests, testSource);
}, 1_200_000);
afterAll(() => suite.stop());

it('the Go module passes go vet and gofmt, marks its stubs, and has the version and licence of the package', async () => {
  for (const target of [['./...'], programSources, [valuesSource], [testSource]]) await go('vet', '-race', ...target);
  const gofmt = join((await go('env', 'GOROOT')).trim(), 'bin/gofmt');
  expect(await new Program(gofmt, ['-l', goFolder, join(packageRoot, 'test')]).result()).toBe('');
  const read = (name: string): string => readFileSync(join(goFolder, name), 'utf8');
  for (const name of readdirSync(join(goFolder, 'internal/ltspb')))
    expect(read(`internal/ltspb/${name}`)).toMatch(/^\/\/ Code generated .* DO NOT EDIT\.$/m);
  expect(read('doc.go')).toContain(`Version = "${version}"`);
  expect(read('LICENSE')).toBe(read('../../LICENSE'));
}, 900_000);

it('the stubs of the Go module are those of the contract; after a change: npm run proto:go', async () => {
  const fresh = join(suite.folder, 'ltspb');
  const path = `${dirname(systemPart('go'))}${delimiter}${process.env['PATH']}`;
  await promisify(execFile)(process.execPath, [join(packageRoot, 'deploy/go-stubs.mjs'), fresh], {
    env: { ...process.env, PATH: path },
  });
  const filesOf = (folder: string): string[][] =>
    readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]);
  expect(filesOf(join(goFolder, 'internal/ltspb'))).toEqual(filesOf(fresh));
}, 900_000);

it('the Go module passes its own tests under the race detector', async () => {
  const servers = { GATEWAY: suite.address, CLOSED: `127.0.0.1:${await lastingPort()}` };
  const output = await new Program(tests, ['-test.parallel=16', '-test.timeout=280s'], { ...env, ...servers }).result();
  expect(output).toContain('the handler still runs 5 s after the end of its context');
  const logOf = async (task_id: string, node_group = 'TestNilAfterCancel'): Promise<string[]> =>
    (await suite.client.logs({ task_id, node_group })).map(({ text }) => text);
  expect(await logOf('job', 'TestNoPayload-number')).toEqual([expect.stringContaining('the job has no payload')]);
  for (const type of ['fields', 'optional', 'empty', 'bytes'])
    expect(await logOf('job', `TestNoPayload-${type}`)).toEqual([]);
  expect(await logOf('plain')).toEqual(['begun a=1 g.b=2']);
  const jobOf = async (task_id: string): Promise<unknown> =>
    (await suite.client.get({ task_id, node_group: 'TestSubmit' })).job;
  expect(await jobOf('a')).toMatchObject({ priority: 0, title: 'T' });
  expect(await jobOf('backoff')).toMatchObject({ retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: 1_000 } });
  await eventually(async () => !(await suite.lts('feedback', 'list', '--json')).includes('TestReceive'));
});

it('SubmitTx checks a job as the scheduler does, and a wait for its run outlasts the way of its row', async () => {
  const file = join(suite.folder, 'shop.db');
  const db = new Sqlite(file, { timeout: 120_000 }).exec(await outboxSchema('sqlite'));
  onTestFinished(() => void db.close());
  const settings = { GATEWAY: suite.address, CLOSED: suite.address, FIELD_CASES: JSON.stringify(fieldCases) };
  const test = new Program(tests, ['-test.run=TestSubmitTx'], { ...env, ...settings });
  await Promise.race([test.says('ready for the commit'), test.result()]);
  expect(test.output.match(/(?<=^verdict ).*/gm)).toEqual(fieldVerdicts);
  for (const statement of test.output.match(/(?<=^statement ).*/gm) ?? []) {
    const [sql, ...values] = JSON.parse(statement) as [string, ...string[]];
    db.prepare(sql).run(values);
  }
  startRelay(`sqlite:${file}`, suite.trackerAddress, suite.folder);
  await test.result();
  const errors = db.prepare('SELECT error FROM lts_submit').pluck();
  await eventually(() => !errors.all().includes(null));
  expect(errors.all()).toEqual([]);
});

it('the test of the guide plays three days on a test server, and a job with parts', async () => {
  const sources = ['reports.go', 'reports_test.go'].map((name) => join(suite.folder, name));
  for (const path of sources) writeFileSync(path, exampleOf(basename(path), ''));
  const binary = join(suite.folder, 'reports');
  await go('test', '-race', '-c', '-o', binary, ...sources);
  expect(await new Program(binary, [], { ...env, LTS_BIN: ltsLauncher() }).result()).toBe('PASS\n');
  await expect(new Program(binary, [], { PATH: '' }).result()).rejects.toThrow('docs/operations/install.md');
}, 900_000);

describeValues({ name: 'Go', program: () => [valuesProgram], env, transport: 'grpc' }, storesFor('sqlite'));

describeConformance({
  name: 'Go',
  program: () => [program],
  env,
  transport: 'grpc',
  abilities: [
    'operates',
    'outcomes',
    'typed',
    'checkpoints',
    'inputs',
    'logs',
    'periods',
    'tls',
    'submit',
    'waits',
    'feeds',
    'slots',
    'grace',
    'mark-done',
    'restarts',
    'abandons',
    'names',
    'batches',
    'durable',
    'step-timeouts',
  ],
});
