// System parts: javac, maven, postgres.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { ltsLauncher } from '../../kit/lts-launcher.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sized, storesFor } from '../../kit/sized.ts';
import { blocksOf } from '../../rules/blocks.ts';
import type { Library, Setup } from '../../harness/libraries/conformance/case.ts';
import { FaultyProxy } from '../../harness/libraries/conformance/faulty-proxy.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { Stage } from '../../harness/libraries/conformance/stage.ts';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';
import { buildTimeoutMs, compileJava, javaWith } from '../../harness/libraries/jars.ts';
import { lonelyGateway } from '../../harness/libraries/lonely-gateway.ts';
import { Program } from '../../harness/libraries/programs.ts';
import { describeValues } from '../../harness/libraries/values/suite.ts';

const server = new Server();
const classes = join(server.folder, 'classes');
const { version } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as { version: string };
const examples = blocksOf('docs/guides/java.md');
const retry = { max_retry_times: 1, retry_policy: { delay: 1 } };
const library: Library = {
  name: 'Java',
  program: () => [...javaWith(classes), 'StepScript'],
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
    'mark-done',
    'restarts',
    'abandons',
    'names',
    'submit-many',
    'waits',
    'feeds',
    'batches',
    'durable',
    'step-timeouts',
    'operates',
  ],
};

function java(...args: string[]): Program {
  const [command, ...flags] = javaWith(classes);
  return new Program(command, [...flags, ...args], { LTS_BIN: ltsLauncher() });
}

async function openStage(group: string, setup: Setup): Promise<Stage> {
  const stage = new Stage(library, server, group, setup);
  onTestFinished(() => stage.close());
  await stage.start();
  return stage;
}

beforeAll(async () => {
  await server.start();
  cpSync(join(packageRoot, 'test/features/java/programs'), classes, { recursive: true });
  // A JVM that starts on a busy machine can need more than the default timeout for its first call.
  const patient = `("${server.addresses.grpc}").withTimeout(java.time.Duration.ofMinutes(3))`;
  for (const { file, text } of examples)
    if (file?.endsWith('.java')) writeFileSync(join(classes, file), text.replace('("127.0.0.1:7400")', patient));
  await compileJava(classes);
}, buildTimeoutMs);
afterAll(() => server.close());

it("runs the guide's worker of 15 lines and its client", async () => {
  expect(
    examples
      .find(({ file }) => file === 'FirstWorker.java')
      ?.text.trim()
      .split('\n'),
  ).toHaveLength(15);
  const worker = java('FirstWorker');
  expect(await java('Shop').result()).toContain('charged 990\n');
  expect((await server.client.get({ node_group: 'shop', task_id: 'later' })).state).toBe('INSTANCE_STATE_CANCELLED');
  const list = async (noun: string): Promise<string> =>
    (await lts([noun, 'list', '-o', 'json', '--target', server.addresses.grpc])).out;
  expect(await list('schedule')).toContain('Asia/Shanghai');
  const nodes = (await list('node')).replaceAll(/\s/g, '');
  expect(new RegExp(`[^{}]*"pid":${worker.child.pid}\\b[^{}]*`).exec(nodes)?.[0]).toContain(`"version":"${version}"`);
  const pom = readFileSync(join(packageRoot, 'clients/java/pom.xml'), 'utf8');
  for (const text of [pom, examples[0]?.text]) expect(text).toContain(`<version>${version}</version>`);
  worker.child.kill('SIGTERM');
  await worker.exited;
  expect(worker.output).toMatch(/runs \[charge\] of group shop[^]*has stopped/);
  expect(worker.output).not.toMatch(/^WARNING: A /m);
});

it.runIf(sized(false, true))("runs the guide's broadcast", async () => {
  expect((await java('Sweep').result()).match(/(?<=^swept )\d/gm)).toEqual(['0', '1', '2', '3']);
});

it.runIf(sized(false, true))("runs the guide's fan-out and its test", async () => {
  expect(await java('Words').result()).toContain('10 words\n');
  expect((await java('ChargeTest').result()).match(/^[A-Z]+$/gm)).toEqual(['WAITING', 'SUCCEEDED']);
  const [command, ...flags] = javaWith(classes);
  const lost = new Program(command, [...flags, 'ChargeTest'], { LTS_BIN: join(server.folder, 'absent') });
  await expect(lost.result()).rejects.toThrow('docs/operations/install.md');
});

it('has options, runs, limits, schedules, steps, parts and dataflow without protobuf, on a test server', async () => {
  // An effect ends with the minute of the test in which it happened.
  expect((await java('ApiCases').result()).match(/(?<=^> ).*/gm)).toEqual([
    'backoff [last@3, 2/0/3@10, 3/1/2@11, 4/2/1@13, 5/3/0@16] FAILED 3',
    'priority [urgent@63, usual@63, late@63]',
    'duplicate false true true 2030-01-04T00:00:00Z',
    'result Receipt[order=A-7, cents=990] 1.0',
    'cancel true false false',
    'failure CANCELLED []',
    'ends [pay A-7 Receipt[order=A-7, cents=990], note CANCELLED]',
    'keys [a1, b1, b2] 0.25 holding a1',
    'unlimited [a2]',
    'timeout FAILED [slow]',
    'many [1] [good@6]',
    'put CREATED UNCHANGED ScheduleInfo[taskId=hourly, type=note, title=Every hour, cron=0 * * * *, isSuspended=false, ' +
      'nextTime=Optional[2030-01-01T01:00:00Z]]',
    'delete true false false',
    'fires [tick@60, by hand@210, tick@240, tick@420]',
    'overlap [CONCURRENT@150, CONCURRENT@210, CONCURRENT@270, DISCARD_LATER@150, DISCARD_LATER@270, SERIAL@150, SERIAL@240]',
    'workflow 79 of 2 SUCCEEDED [[1, 2], undone@0, went on@0]',
    'parts [1, 4, 9, 16] Parts[total=4, succeeded=4, failed=0] [n1@10, n1@11, n2@10, n2@11, n3@11, n4@11]',
    'failed-part FAILED 1 part did not succeed; the first is n5: too large',
    'dataflow 5 [[1, 2], [3, 4], [5]]',
    'key-rate [bank@0, bank@1, other@0]',
    'computed-key true',
    'lone-handler true',
    'in-order [after the retry@15]',
    'even 3',
    'backlog [waits@23]',
    'approvals SUCCEEDED FAILED [n4@0, n4@0, refund@5, ship@35]',
    'filter 2 true 0 0',
    'other-type true [n3@65]',
    'threads [true null, true null, true null]',
    'errors CANCELLED [SUCCEEDED, FAILED, FAILED] [DoNotRetry<null, StepFailedException<java.io.IOException: bank]',
    'beside-computing true',
  ]);
});

it('has durable steps with typed results, whose suspension survives any wrapper, on a test server', async () => {
  expect((await java('DurableCases').result()).match(/(?<=^> ).*/gm)).toEqual([
    'typed SUCCEEDED [true null, true null] 9223372036854775807',
    'pages SUCCEEDED [a, b, c, d, e] woke 5000000',
    expect.stringMatching(/^unwritable FAILED \[mean, hook DoNotRetry] .*has run.*NaN/),
    expect.stringMatching(/^unreadable FAILED \[hook IllegalStateException] .*step charge cannot be read as/),
    'messages SUCCEEDED [] go 9223372036854775807',
    'in-future SUCCEEDED [] woke',
    'in-executor SUCCEEDED [] woke',
    'in-reflection SUCCEEDED [] woke',
    'returned-future SUCCEEDED [] woke',
    'swallowed SUCCEEDED [] woke',
    'retries SUCCEEDED [0, 10, 30, 32] ask java.io.IOException',
    expect.stringMatching(/^late FAILED \[interrupted false, hook StepFailedException] step polls failed: timed out/),
    expect.stringMatching(/^hung \[] .*FAILED.*step charge still runs 200 ms after its timeout/),
    'cancelled-sibling SUCCEEDED [refund] refunded',
    'past-due SUCCEEDED [] woke',
    'beside-sleep SUCCEEDED [charge] ',
    'replay-order SUCCEEDED [hook IllegalStateException] stored new',
    expect.stringMatching(/^saves FAILED \[hook DoNotRetry] a durable runner cannot save/),
    'half-name SUCCEEDED [] woke INVALID_ARGUMENT',
    expect.stringMatching(/^not-durable FAILED \[hook DoNotRetry] .*durableRunner/),
    'durable-part SUCCEEDED [] ["woke"]',
    expect.stringMatching(/^failed-part FAILED \[charge, mail, ship, hook DoNotRetry, hook DoNotRetry] .*no stock/),
    'repaired-part SUCCEEDED [ship] closed',
    'broken-source SUCCEEDED [mail, refund] refunded',
    expect.stringMatching(/^parts-in-step FAILED \[hook DoNotRetry] runParts #mails is called inside step outer/),
    expect.stringMatching(/^cancelled-batch CANCELLED \[]/),
  ]);
});

it('has typed jobs, mappers, hooks, traces, batches, namespaces and a context for unit tests', async () => {
  const output = await java('TypedCases', server.addresses.grpc, `127.0.0.1:${await lastingPort()}`).result();
  expect(output.match(/(?<=^> ).*/gm)).toEqual([
    'foreign IllegalArgumentException',
    'bean {"total":"12345678901234567.10","at":"2026-01-31T10:00:00+01:00","paid":"1970-01-01T00:00:01.500Z"}',
    'number {"total":"0.10000000000000000001","at":null,"paid":null}',
    'finish returned',
    'notice JobFailedException',
    'leave JobFailedException',
    'no-slots IllegalArgumentException',
    'no-rate IllegalArgumentException',
    `trace 00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`,
    'baggage {baggage=tenant=acme}',
    'same-type true',
    'other-type INVALID_ARGUMENT',
    'former {"total":1.10,"at":"2026-01-31T10:00+01:00","note":"<","none":null,"bytes":[1]}',
    'unwritable IllegalArgumentException',
    'codec w[outer, [inner, [w1]]]',
    'batch 1010',
    'rejected [0] [INVALID_ARGUMENT:false]',
    'rejected [] [UNREACHABLE:true, UNREACHABLE:true]',
    'namespace test:typed{node_group=a}',
    'hidden INSTANCE_NOT_FOUND',
    'own true',
    'bad-namespace IllegalArgumentException',
    'apply {a=CREATED}',
    'apply {a=DELETED, b=CREATED}',
    'wrong-types [3, 4, 5, 6, 7, 8]',
    'unit [a{p=1}Optional[7]]',
    'unit-equal [true, false]',
    'unit-stop CancellationException',
  ]);
  const words = ['schedule', 'list', '--group', 'test:typed', '-o', 'json', '--target', server.addresses.grpc];
  expect((await lts(words)).out).toMatch(/NODE[^]*Etc\/GMT-8/);
});

it('a receiver acknowledges a result only after its handler has returned, and outlasts its server', async () => {
  const start = (): Program => java('Receiver', server.addresses.grpc, server.folder);
  const release = (task: string): void => writeFileSync(join(server.folder, task), '');
  const end = async (task: string): Promise<void> => {
    const name = { node_group: 'unserved', task_id: task };
    await server.client.submit({ ...name, need_feedback: true, submit_node_group: 'receiver' });
    await eventually(() => server.client.get(name).catch(() => undefined));
    await server.client.cancel(name);
  };
  const killed = start();
  await end('slow');
  await killed.says('got slow');
  killed.child.kill('SIGKILL');

  const closed = start();
  await closed.says('got slow');
  release('throws');
  await end('throws');
  await closed.says('handled throws');
  closed.child.stdin?.end();
  await closed.says('closing');
  release('slow');
  expect(await closed.result()).toMatch(/not yet[^]*handled slow/);

  const last = start();
  for (const task of ['before', 'after']) release(task);
  await end('before');
  await last.says('handled before');
  await server.kill();
  await server.launch();
  await end('after');
  await last.says('handled after');
  expect(last.output).not.toMatch(/got (slow|throws)/);
});

it('the client fails over, resends safely, declares schedules and names its errors', async () => {
  const output = await java('ClientCases', server.addresses.grpc, `127.0.0.1:${await lastingPort()}`).result();
  expect(output.match(/(?<=^> ).*/gm)).toEqual([
    'down UNREACHABLE true',
    'resend true',
    'limit 30000',
    'timeout DEADLINE_PASSED',
    'duplicate true',
    'interrupt CANCELLED',
    'flag true',
    'cancelled JobFailedException',
    'refused INVALID_ARGUMENT',
    'large INVALID_ARGUMENT',
    'nameless IllegalArgumentException',
    ...['CREATED', 'UNCHANGED', 'CHANGED'].map((outcome) => `schedule {nightly=${outcome}}`),
    'unknown INSTANCE_NOT_FOUND',
    'every-index true',
    'poll INVALID_ARGUMENT',
    'started {"a":"b"}',
  ]);
});

it.runIf(sized(false, true))('the client awaits a job that is still in a FailStore', async () => {
  const lonely = await lonelyGateway(join(server.folder, 'lonely'));
  const program = java('StoredJob', `${lonely.grpc},${server.addresses.grpc}`);
  await program.says('stored locally: true');
  await lonely.kill();
  program.child.stdin?.write('\n');
  expect(await program.result()).toContain('await DEADLINE_PASSED');
});

it('a request id and a provisional id both name the first run', async () => {
  const first = await server.client.submit({ node_group: 'resent', task_id: 't', type: 'mail', request_id: 'order 1' });
  const lonely = await lonelyGateway(join(server.folder, 'resent'));
  const program = java('ResentJob', `${lonely.grpc},${server.addresses.grpc}`);
  await program.says('stored locally: true');
  await lonely.kill();
  program.child.stdin?.write('\n');
  expect(await program.result()).toContain(`${first.instance_id}\n${first.instance_id}\ntrue CANCELLED\n`);
});

it.each(['trigger', 'one', 'many'])('a call whose replies are lost starts one run: %s', async (group) => {
  const schedule = { task_id: 't', node_group: group, cron_expression: '0 3 29 2 *', rely_on_prev_cycle: false };
  if (group === 'trigger') await server.client.submit(schedule);
  const proxy = new FaultyProxy();
  proxy.fault = 'drop';
  onTestFinished(() => proxy.close());
  const program = java('LostReply', await proxy.start(server.addresses.grpc, true), group);
  await eventually(() => proxy.hits > 1);
  proxy.fault = undefined;
  await program.result();
  expect((await server.client.list({ node_group: group })).instances).toHaveLength(1);
});

describe('a runner in Java', () => {
  const stage = new Stage(library, server, 'java', { slots: 6, grace: 0 });
  beforeAll(() => stage.start());
  afterAll(() => stage.close());

  it.each([
    ['stream', 'result is a java.util.stream'],
    ['futures', 'result[0] is a java.util.concurrent.CompletableFuture'],
    ['lambda', 'result is a TestProgram'],
    ['raw', 'give a record or an array'],
    ['unsaved', 'checkpoint is a java.lang.Object'],
    ['failed-future', 'bad'],
  ])('fails without a retry if it returns: %s', async (action, cause) => {
    expect(await stage.run(action, { do: action }, retry)).toMatch(/^FAILED/);
    expect(await stage.get(action)).toMatchObject({ attempt: 1, message: expect.stringContaining(cause) });
    await stage.until(() => stage.output.includes(cause));
  });

  it('returns records and dates as JSON', async () => {
    const json = '{"rows":5,"means":{"2026-01-31":1.0},"note":null}';
    expect(await stage.run('record', { do: 'record', day: '2026-01-31' })).toBe(`SUCCEEDED: ${json}`);
  });

  it.each([
    [{ in_cents: 9.9 }, '9.9'],
    [{ in_cents: 2 ** 63 }, 'is no long'],
    [{ in_cents: '1.00000000000000001' }, 'is no long'],
    [{ in_cents: 1, per: 'WEEKS' }, '"WEEKS" is no'],
    [{ in_cents: 1, dry: 'yes' }, '"yes" is no'],
  ])('gets no made-up value for %j', async (members, cause) => {
    expect(await stage.run('misread', { do: 'charge', ...members })).toMatch(new RegExp(`^FAILED.*${cause}`));
  });

  it('reads an old payload that lacks a new member', async () => {
    expect(await stage.run('class', { do: 'fee' })).toBe('SUCCEEDED: 0 for 12');
    expect(await stage.run('older', { do: 'charge' })).toMatch(/^SUCCEEDED: {"in_cents":0,/);
  });

  it('returns beans and rows of JDBC', async () => {
    const json = '[{"at":"1970-01-01T00:00:00Z"},{"months":12,"cents":0}]';
    expect(await stage.run('rows', { do: 'rows' })).toBe(`SUCCEEDED: ${json}`);
  });

  it('succeeds with a warning if an undeclared result has no JSON', async () => {
    expect(await stage.run('nan', { do: 'nan' })).toBe('SUCCEEDED: ');
    const line = await eventually(async () => (await stage.client.logs(stage.nameOf('nan')))[0]);
    expect(line.text).toContain('result.mean is NaN');
  });

  it('fails without a retry if a declared result has no JSON', async () => {
    const end = await stage.run('declared-nan', {}, { ...retry, type: 'mean' });
    expect(end).toMatch(/^FAILED: the runner has done its work.*result.mean is NaN/);
    expect((await stage.client.get(stage.nameOf('declared-nan'))).attempt).toBe(1);
  });

  it('reads what it has saved, and the times of Python', async () => {
    const charge = { in_cents: 990, per: 'DAYS', dry: true, at: '2026-01-31 01:00:00+01:00', note: 'a' };
    const json = JSON.stringify({ ...charge, at: '2026-01-31T00:00:00Z' });
    expect(await stage.run('charge', { do: 'charge', ...charge })).toBe(`SUCCEEDED: ${json}`);
  });

  it('wakes at once from a sleep whose time has passed', async () => {
    expect(await stage.run('past', { do: 'past' })).toBe('SUCCEEDED: woke');
  });

  it('is awaited if it returns a future', async () => {
    await stage.begin('awaited', { do: 'future' });
    stage.release('awaited');
    expect(await stage.ended('awaited')).toBe('SUCCEEDED: released');
  });

  it("is not retried beside an executor's future that outlasts its timeout", async () => {
    await stage.run('outlasting', { do: 'complete-future' }, { execution_timeout: 100, ...retry });
    expect(await stage.get('outlasting')).toMatchObject({ attempt: 1, message: 'whole' });
  });

  it("interrupts an executor's future after a cancel, and when it loses its slot", async () => {
    await stage.begin('cancelled', { do: 'future' });
    await stage.client.cancel(stage.nameOf('cancelled'));
    expect(await stage.ended('cancelled')).toBe('CANCELLED: stopped by a cancel');
    expect(await stage.run('endless', { do: 'future' }, { execution_timeout: 100 })).toMatch(/^FAILED.*timed out/);
    for (const task of ['cancelled', 'endless']) await stage.silent(task);
  });

  it('logs to its run with java.util.logging', async () => {
    await stage.run('logger', { do: 'logger', text: 'low stock' });
    const line = await eventually(async () => (await stage.client.logs(stage.nameOf('logger')))[0]);
    expect(line).toMatchObject({ text: 'low stock', level: 'LOG_LEVEL_WARN' });
  });

  it('neither succeeds nor fails for good after an interrupt, unless it calls markDone', async () => {
    expect(await stage.run('late', { do: 'swallow' }, { execution_timeout: 100 })).toMatch(
      /^FAILED.*timed out.*markDone/,
    );
    const actions = ['swallow', 'give-up'];
    const complete = ['complete', 'complete-future'];
    for (const action of [...actions, ...complete]) await stage.begin(action, { do: action });
    for (const action of actions) await stage.begin(`${action}-once`, { do: action }, { on_worker_loss: 'FAIL' });
    await stage.stopWorker('SIGTERM');
    expect(await stage.ended('swallow-once')).toMatch(/^LOST: stopped by the shutdown.*markDone/);
    expect(await stage.ended('give-up-once')).toBe('LOST: stopped by the shutdown of its worker');
    const { instance_id } = await stage.get('swallow');
    expect((await lts(['job', 'get', instance_id, '-o', 'json', '--target', server.addresses.grpc])).out).toContain(
      'markDone',
    );
    for (const action of complete)
      expect(await stage.get(action)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: 'whole' });
    for (const action of actions) expect((await stage.get(action)).state).toBe('INSTANCE_STATE_READY');
  });
});

describe.runIf(sized(false, true))('a worker in Java', () => {
  it('gives no job back while its code still runs', async () => {
    const stage = await openStage('deaf', { grace: 0, lease: 600_000 });
    const actions = ['block', 'deaf-future'];
    for (const action of actions) await stage.begin(action, { do: action });
    await stage.stopWorker('SIGTERM');
    for (const action of actions) expect((await stage.get(action)).state).toBe('INSTANCE_STATE_EXECUTING');
    await stage.until(() => stage.output.includes('ignores its interrupt'));
  });

  it('runs each of many jobs once, and stays within its slots', async () => {
    const stage = await openStage('many', { slots: 16 });
    const tasks = Array.from({ length: 900 }, (_, n) => `t${n}`);
    const lines = (event: string): number => readFileSync(stage.effectsFile, 'utf8').split(event).length - 1;
    await Promise.all(tasks.map((task) => stage.submit(task, { do: 'log', count: 2, text: 'x' })));
    await stage.until(() => lines('start') >= 16 && lines('tick') > 200);
    expect(lines('start')).toBe(16);
    for (const task of tasks) stage.release(task);
    await stage.until(() => lines('done') >= tasks.length);
    expect(await stage.judge()).toEqual([]);
  });

  it('runs shards', async () => {
    const stage = await openStage('cut', {});
    const words = ['agent', '--group', 'cut', '--cut', 'obey', '--trackers', server.addresses.stream, '--no-disk'];
    const agent = new ServiceProcess(words);
    onTestFinished(() => agent.kill());
    expect(await stage.run('whole', { do: 'shard' })).toBe('SUCCEEDED: 0 of 1');
    expect(await stage.run('cut', { do: 'shard' }, { sharding: { count: 2 } })).toMatch(/^SUCCEEDED/);
    const { instances } = await stage.client.list({ parent: (await stage.get('cut')).instance_id });
    expect(instances.map(({ message }) => message).toSorted()).toEqual(['0 of 2', '1 of 2']);
  });

  it('names what is wrong with its token or with the certificate', async () => {
    const secure = new Server('tls');
    onTestFinished(() => secure.close());
    await secure.start();
    const [own, foreign] = [join(secure.access ?? '', 'narrow'), join(secure.folder, 'foreign')];
    await createAccess(foreign, {});
    const work = (access: string, group: string): Promise<string> =>
      java(
        'TestProgram',
        'work',
        JSON.stringify({ address: secure.addresses.grpc, access, group, slots: 1, lease: 60_000 }),
      ).result();
    await expect(work(own, 'other')).rejects.toThrow('NOT_PERMITTED');
    await expect(work(join(foreign, 'admin'), 'g')).rejects.toThrow('CONFIG_INVALID: the certificate');
    writeFileSync(join(own, 'token'), 'wrong');
    await expect(work(own, 'g')).rejects.toThrow('TOKEN_INVALID');
  });
});

describeValues({ ...library, program: () => [...javaWith(classes), 'ValuesProgram'] }, storesFor('sqlite'));

describeConformance(library);
