// System parts: javac, maven.
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { NewJob } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { sized } from '../../kit/sized.ts';
import { blocksOf } from '../../rules/blocks.ts';
import { FaultyProxy } from '../../harness/libraries/conformance/faulty-proxy.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';
import { buildTimeoutMs, compileJava, javaWith } from '../../harness/libraries/jars.ts';
import { Program } from '../../harness/libraries/programs.ts';

const server = new Server();
const classes = join(server.folder, 'classes');

beforeAll(async () => {
  cpSync(join(packageRoot, 'test/features/spring/programs'), classes, { recursive: true });
  for (const file of ['TestProgram.java', 'StepScript.java', 'Operations.java'])
    cpSync(join(packageRoot, 'test/features/java/programs', file), join(classes, file));
  for (const { file, text } of blocksOf('docs/guides/coming-from.md'))
    if (file?.endsWith('.java')) writeFileSync(join(classes, file), text);
  await compileJava(classes, 'spring-boot-starter');
  await server.start();
}, buildTimeoutMs);
afterAll(() => server.close());

function java(...args: string[]): Program {
  const [command, ...flags] = javaWith(classes, 'spring-boot-starter');
  return new Program(command, [...flags, ...args]);
}

function features(group: string, gateway: string, timeout: string): Program {
  const settings = [`gateway=${gateway}`, `group=${group}`, `timeout=${timeout}`, `owner=${group}`, 'worker.grace=3m'];
  return java('Features', ...settings.map((setting) => `--lts.${setting}`));
}

/**
 * Returns a function that starts and closes one application of Starts.java, and resolves with its outcome and
 * the warning of its schedule.
 */
function starts(group: string): (...words: string[]) => Promise<string> {
  const settings = [`lts.gateway=${server.addresses.grpc}`, `lts.group=${group}`, 'lts.timeout=3m'];
  const program = java('Starts', ...settings, `spring.application.name=my ${group}`);
  return async (...words) => {
    program.output = '';
    program.child.stdin?.write(`${words.join(';')}\n`);
    const outcome = await eventually(() => /^> (.*)\n/m.exec(program.output)?.[1]);
    return outcome + (/WARN.* the schedule ".*?(: .*)/.exec(program.output)?.[1] ?? '');
  };
}

async function schedulesOf(group: string): Promise<Record<string, unknown>[]> {
  const { schedules } = await server.client.schedules.list({ node_group: group });
  return schedules.map(({ job }) => ({ ...job }));
}

/** Returns the first times in 2030 of the only schedule of a group. */
async function timesOf(group: string): Promise<string[]> {
  const [job = {}] = await schedulesOf(group);
  const dialect = String(job['cron_dialect']).replace('CRON_DIALECT_', '').replace('UNSPECIFIED', 'AUTO');
  const rule = ['--cron', String(job['cron_expression']), '--dialect', dialect, '--zone', String(job['time_zone'])];
  const { out } = await lts(['schedule', 'preview', ...rule, '--from', '2030-01-01T00:00:01+08:00', '--count', '12']);
  return out.match(/\S+\dZ/g) ?? [];
}

it('runs annotated methods from the readiness of the application until before its pools stop', async () => {
  const job = (type: string): NewJob & { task_id: string } => ({ node_group: 'features', task_id: type, type });
  const run = async (type: string, fields: Partial<NewJob> = {}): Promise<string> =>
    (await server.client.run({ ...job(type), ...fields })).message;
  const early = run('open', { task_id: 'early' });
  const application = features('features', server.addresses.grpc, '3m');
  expect(await Promise.race([early, application.result()])).toBe('true');

  expect(application.output).not.toContain('lazy bean created');
  expect([await run('lazy'), await run('scoped'), await run('scoped')]).toEqual(['', '1', '1']);
  expect(await run('async')).toMatch(/^task-/);
  expect(await run('jackson', { payload: '[{"dry_run":true}]' })).toBe('{"dry_run":true}');
  expect(await run('', { task_id: 'two' })).toBe('others');
  await run('send');
  await application.says('result one sent');

  const { instance_id: id, message } = await server.client.run(job('logs'));
  const names = { 'lts.run': id, 'lts.task': 'logs', 'lts.type': 'logs', 'lts.attempt': '1' };
  expect(JSON.parse(message)).toEqual({ ...names, hook: 'logs' });
  const line = await eventually(async () => (await server.client.logs({ node_group: 'features', task_id: 'logs' }))[0]);
  expect(line).toMatchObject({ text: 'low stock', level: 'LOG_LEVEL_WARN' });

  // The examples of "Coming from".
  expect(await run('settle', { payload: 'days=1' })).toBe('settled days=1');
  expect(await run('', { task_id: 'close-orders', ext_params: { shop: '11' } })).toBe('closed in 11');
  await expect(run('', { task_id: 'close-orders' })).rejects.toThrow('no shop');
  await application.says('lts.attempt[keyValue(lts.group=features),keyValue(lts.type=default)] lts.DoNotRetry');

  const sharding = { count: 2 };
  const cut = await server.client.run({ ...job('default'), task_id: 'one', payload: 'shard', sharding });
  const { instances } = await server.client.list({ parent: cut.instance_id });
  expect(instances.map((shard) => shard.message)).toEqual(['one shard', 'one shard']);
  await expect(run('lazy', { sharding })).rejects.toThrow('shard');
  await application.says('would do the whole work in each shard');

  const last = run('last');
  await application.says('last job runs');
  application.child.kill('SIGTERM');
  expect(await last).toMatch(/^true task-/);
  await application.exited;
});

it('drops no member and no subtype, with either Jackson and with the built-in mapper', async () => {
  const output = await java('Mappers', server.addresses.grpc).result();
  const common = [
    'missing 1 false',
    'further 1 true',
    expect.stringMatching(/^renamed .*it lacks days, and has the unknown keep$/),
    expect.stringMatching(/^empty .*has no payload, but .* needs days, dryRun$/),
    'removed 1 false',
    'partial 1',
    'subclass {"id":7} true',
    'computed 1',
    expect.stringMatching(/^users .*"hash":"secret"/),
    'amounts ["is 100.00","is 0.00000010"]',
  ];
  const named = ['alias 1 false', 'open {"note":2}'];
  const events = 'events [{"kind":"Paid","cents":1},{"kind":"Shipped","by":"li"}]';
  const linesOf = (group: string): unknown => output.match(new RegExp(`(?<=^> ${group} ).*`, 'gm'));
  const refusedNull = expect.stringContaining('Cannot map `null`');
  expect.soft(linesOf('JsonMapper')).toEqual([...common, ...named, refusedNull, events]);
  expect.soft(linesOf('ObjectMapper')).toEqual([...common, ...named, 'null 0 false', events]);
  expect.soft(linesOf('String')).toEqual(common);
  const [nested, ofSubtype] = ['page.rows.note', 'byDay.currency'];
  expect(output.match(/(?<=does not know: ).*/g)).toEqual([nested, ofSubtype, nested, ofSubtype, nested]);
});

it('starts without a gateway, is unhealthy meanwhile, and applies its schedules later', async () => {
  const proxy = new FaultyProxy();
  proxy.fault = 503;
  onTestFinished(() => proxy.close());
  const application = features('outage', await proxy.start(server.addresses.grpc, true), '2s');
  const reports = (status: string): Promise<unknown> => {
    application.output = '';
    return eventually(() => application.child.stdin?.write('is \n') && application.output.includes(`is ${status}`), {
      everyMs: 200,
    });
  };
  await reports('DOWN');
  proxy.fault = undefined;
  await reports('UP');
  expect(await schedulesOf('outage')).toMatchObject([{ task_id: 'open' }]);
  proxy.fault = 503;
  await reports('DOWN');
});

it('refuses at the start what cannot work', async () => {
  const start = starts('refused');
  const daily = '--cron=@daily';
  for (const [cause = '', ...words] of [
    ['is reactive', 'Reactive'],
    ['has @Async', 'Unawaited'],
    ['is private', 'Hidden'],
    ['only one payload', 'TwoPayloads'],
    ['both run the type plain', 'Twice'],
    ['follows as a @Bean', 'TwoConstants'],
    ['started', 'Settled'],
    ['keep only one of them a bean', 'TwoBeans'],
    ['takes a java.time.LocalDate, but Starts$OtherPayload.BOOK has the payload java.lang.Long', 'OtherPayload'],
    ['has the result java.util.List<java.lang.Long>', 'OtherResult'],
    ['returns void', 'NoResult'],
    ['names the type Plain, but its @LtsRunner names plain', 'OtherCase'],
    ['set shards = true', 'NoShards'],
    ['lacks @LtsRunner', 'NoRunner'],
    ['lts.gateway is missing', 'Plain', '--lts.gateway='],
    ['lts.group is missing', 'Plain', '--lts.group='],
    ['6 fields', 'Scheduled', '--cron=0 3 * * *'],
    ['set dialect = "quartz"', 'Scheduled', '--cron=0 0 3 * * ? *'],
    ['give "spring" or "quartz"', 'Scheduled', daily, '--dialect=unix'],
    ['MON#1', 'Scheduled', '--cron=0 0 9 1-7 * MON'],
    ['INVALID_ARGUMENT', 'Scheduled', '--cron=0 0 0 30 2 *'],
    ['needs spring.application.name', 'Scheduled', daily, '--spring.application.name='],
    ['either cron or fixedDelay', 'Edited', '--delay=5s'],
    ['needs a unit', 'Edited', '--times=', '--delay=5000'],
    ['started', 'Plain', '--spring.application.name='],
  ])
    expect(await start(...words)).toContain(cause);
});

it('has a health indicator unless it or all indicators are switched off', async () => {
  const start = starts('health');
  const allOff = '--management.health.defaults.enabled=false';
  expect(await start('Plain', allOff)).toBe('started without health');
  expect(await start('Plain', allOff, '--management.health.lts.enabled=true')).toBe('started');
  expect(await start('Plain', '--management.health.lts.enabled=false')).toBe('started without health');
});

it.runIf(sized(false, true))('starts, saves checkpoints and runs steps without spring-tx', async () => {
  const [command, ...flags] = javaWith(classes, 'spring-boot-starter');
  const withoutTransactions = flags.map((flag) => flag.replaceAll(/:[^:]*spring-(tx|jdbc)-[^:]*/g, ''));
  const settings = [`--lts.gateway=${server.addresses.grpc}`, '--lts.group=bare', '--lts.timeout=3m'];
  const program = new Program(command, [...withoutTransactions, 'Starts']);
  program.child.stdin?.write(`${['Sleeper', '--stay', ...settings].join(';')}\n`);
  const outcome = eventually(() => /^> .*/m.exec(program.output)?.[0]);
  const run = server.client.run({ node_group: 'bare', task_id: 'sleeper', type: 'sleeper' });
  expect(await Promise.race([run.then(({ message }) => message), outcome])).toBe('saved');
  expect((await server.client.run({ node_group: 'bare', task_id: 'steps', type: 'steps' })).message).toBe('stored');
  program.child.stdin?.write('\n');
  expect(await outcome).toBe('> started');
});

it('refuses a new weekday number beside ?, warns of days that differ, and reads the dialect of Quartz', async () => {
  const start = starts('dialects');
  const firstTime = async (): Promise<string | undefined> => (await timesOf('dialects'))[0];
  const weekly = '--cron=0 0 3 ? * 2';
  const refusal = 'weekday 2 is TUESDAY in Spring, but is MONDAY in Quartz';
  expect(await start('Scheduled', weekly)).toContain(refusal);
  expect(await schedulesOf('dialects')).toEqual([]);
  expect(await start('Scheduled', weekly, '--dialect=spring')).toMatch(/^started/);
  // It is stored with that meaning now.
  expect(await start('Scheduled', weekly)).toMatch(/^started/);
  // In Shanghai, 1 January 2030 is a Tuesday.
  expect(await firstTime()).toBe('2029-12-31T19:00:00Z');
  expect(await start('Scheduled', weekly, '--dialect=quartz')).toBe('started');
  expect(await firstTime()).toBe('2030-01-06T19:00:00Z');
  expect(await start('Scheduled', '--cron=0 15 10 ? * 6L 2031', '--dialect=quartz')).toBe('started');
  expect(await firstTime()).toBe('2031-01-31T02:15:00Z');
  for (const day of ['31W', 'L-30'])
    expect(await start('Scheduled', `--cron=0 0 9 ${day} * *`)).toContain("some times differ from Spring's");
  for (const days of ['? * TUE#2', '* * 2']) expect(await start('Scheduled', `--cron=0 0 3 ${days}`)).toMatch(/]$/);
});

it("keeps an operator's payload over a start, unless lts.keep-edits is false", async () => {
  const start = starts('edits');
  const name = { node_group: 'edits', task_id: 'report' };
  const stored = async (): Promise<string> => {
    const { job } = await server.client.schedules.get(name);
    return `${job?.title}: ${job?.payload.toString()}`;
  };
  expect(await start('Edited', '--lts.keep-edits=true')).toBe('started');
  await server.lts('schedule', 'update', '--group', 'edits', '--task-id', 'report', '--payload', '北京,7天');
  await start('Edited', '--title=Daily');
  expect(await stored()).toBe('Daily: 北京,7天');
  await start('Edited', '--lts.keep-edits=false');
  expect(await stored()).toBe('Report: all');
});

it('fires schedules whose type or task id is any text', async () => {
  const start = starts('named');
  const started = start('Named', '--stay');
  for (const [task_id, result] of Object.entries({ 日结: 'settled', "Report (1) für o'brien": 'reported' })) {
    const fired = eventually(async () => {
      const { instances } = await server.client.list({ node_group: 'named', task_id, states: ['SUCCEEDED'] });
      return instances[0]?.message;
    });
    expect(await Promise.race([fired, started])).toBe(result);
  }
  expect(await start()).toBe('started');
});

it('gives a schedule the options of the constant JobType of its runner, unless it sets them', async () => {
  const start = starts('ruled');
  const started = start('Sweeper', '--stay');
  for (const [task_id, result] of Object.entries({ sweep: '1 retries, 3600000 ms', zero: '0 retries, 0 ms' })) {
    const fired = eventually(async () => {
      const { instances } = await server.client.list({ node_group: 'ruled', task_id, states: ['SUCCEEDED'] });
      return instances[0]?.message;
    });
    expect(await Promise.race([fired, started])).toBe(result);
  }
  expect(await start()).toBe('started');

  await server.client.calendars.put({ name: 'open-days', rules: [{ days: ['SAT-SUN'] }] });
  expect(await start('Closing')).toBe('started');
  const jobOf = async (task_id: string): Promise<unknown> =>
    (await server.client.schedules.get({ node_group: 'ruled', task_id })).job;
  const shared = { title: 'Close', submit_node_group: 'books', calendar: { name: 'open-days' } };
  const daily = { priority: 5, limit_key: 'acme', data_period: { unit: 'PERIOD_UNIT_DAY' } };
  expect(await jobOf('close')).toMatchObject({ ...shared, ...daily });
  expect(await jobOf('urgent')).toMatchObject({ ...shared, priority: 1, time_zone: 'UTC' });
});

it("gives schedules Spring's times, and deletes only those that their owner has dropped", async () => {
  const start = starts('times');
  const days = ['? * 1-5', '* * */2', '? * 7-2', '* * 5L', '? * 1#2', 'L-2 * ?', 'LW * *', '1/1 * sun', '1,L */2 *'];
  days.push('* * MON#1,FRI#3', 'LW JAN/3 *', '1,1-3,L * *');
  for (const cron of [...days.map((day) => `0 0 9 ${day}`), '0 0/90 */5 * * ?', '0 0 1,1-3 * * *', '@weekly']) {
    const outcome = await start('Scheduled', `--cron=${cron}`, '--dialect=spring', '--lts.revision=2');
    expect([cron, outcome]).toEqual([cron, `started [${(await timesOf('times')).join(', ')}]`]);
  }
  for (const other of ['revision=1', 'owner=other', 'namespace=test', 'worker.enabled=false']) {
    const revision = other.startsWith('revision') ? [] : ['--lts.revision=3'];
    expect(await start('Scheduled', '--cron=-', `--lts.${other}`, ...revision)).toBe('started');
  }
  const fields = { task_id: 'report', max_retry_times: 2, execution_timeout: 60_000, sharding: { count: 2 } };
  expect((await server.client.schedules.get({ node_group: 'times', task_id: 'report' })).job).toMatchObject(fields);
  await start('Scheduled', '--cron=@daily', '--lts.revision=3', '--lts.group=moved');
  expect([await schedulesOf('times'), await schedulesOf('moved')]).toMatchObject([[], [{ task_id: 'report' }]]);
  await start('Scheduled', '--cron=-', '--lts.revision=3');
  expect(await schedulesOf('moved')).toEqual([]);
});

// The worker is that of the Java library, whose conformance java.system.test.ts checks.
describe.runIf(sized(false, true))('with Spring', () => {
  describeConformance({
    name: 'Spring',
    program: () => [...javaWith(classes, 'spring-boot-starter'), 'SpringProgram'],
    transport: 'grpc',
    abilities: [
      'outcomes',
      'typed',
      'checkpoints',
      'inputs',
      'logs',
      'periods',
      'tls',
      'submit',
      'slots',
      'grace',
      'abandons',
      'names',
      'submit-many',
      'waits',
      'batches',
      'durable',
      'step-timeouts',
      'operates',
    ],
  });
});
