// The journal cases. Node.js writes its journal itself, and the JobTracker writes that of the other libraries.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { NewJob } from '../../../../services/job-client/index.ts';
import { realNames } from '../../../kit/real-names.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';
import type { Operation, StepOperation } from './step-script.ts';

const hour = 3_600_000;
const step = (name: string, more: Partial<StepOperation> = {}): Operation => ({
  op: 'step',
  name,
  text: name,
  ...more,
});
const nap = (name: string): Operation => ({ op: 'sleep', name, ms: 200 });
const awaits = (name: string, ms = hour): Operation => ({ op: 'signal', name: `wait for ${name}`, names: [name], ms });
const refunding = (ops: Operation[], rethrows = true): Operation => ({
  op: 'try',
  ops,
  handler: [step('refund')],
  rethrows,
});

/** A run of the type `steps`, and the tries of its steps. */
class Script {
  readonly #stage: Stage;
  readonly #task: string;

  private constructor(stage: Stage, task: string) {
    this.#stage = stage;
    this.#task = task;
  }

  static async submit(stage: Stage, task: string, script: Operation[], fields: Partial<NewJob> = {}): Promise<Script> {
    // A retry has the same task, and code that has swallowed a suspension may reach its end in vain.
    stage.overrule(task);
    await stage.submit(task, { script }, { type: 'steps', ...fields });
    return new Script(stage, task);
  }

  get tries(): { name: string; key: string }[] {
    const file = `${this.#stage.effectsFile}.steps`;
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
    return lines.flatMap((line) => {
      const [task, name = '', key = ''] = line.split('\t');
      return task === this.#task ? [{ name, key }] : [];
    });
  }

  get effects(): string[] {
    return this.tries.map(({ name }) => name);
  }

  ended(): Promise<string> {
    return this.#stage.ended(this.#task);
  }

  reaches(name: string): Promise<void> {
    return this.#stage.until(() => this.effects.includes(name));
  }

  /** Waits until the run sleeps at the named step, and holds no worker. */
  sleepsAt(name: string): Promise<void> {
    return this.#stage.until(async () => {
      const { state, message } = await this.#stage.get(this.#task);
      return state !== 'INSTANCE_STATE_EXECUTING' && message.includes(name);
    });
  }

  deploy(script: Operation[]): void {
    writeFileSync(`${this.#stage.effectsFile}.${this.#task}.script`, JSON.stringify({ script }));
  }

  /** Runs a subcommand of `lts job` for this run. */
  job(command: string, ...words: string[]): Promise<string> {
    return this.#stage.server.lts('job', command, '--task-id', this.#task, '--group', this.#stage.group, ...words);
  }

  async retry(...words: string[]): Promise<void> {
    const { instance_id: id } = await this.#stage.get(this.#task);
    this.#stage.restartsAttempts(this.#task);
    await this.#stage.server.lts('job', 'retry', id, '--only-failed', ...words);
  }
}

/** The key of a step by its documented rule. */
function expectedKey(run: string, name: string): string {
  const bytes = createHash('sha256').update(`${run}/${name}`).digest().subarray(0, 16);
  Buffer.from(run.replaceAll('-', ''), 'hex').copy(bytes, 0, 0, 6);
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x70, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

async function keepResults(stage: Stage): Promise<void> {
  const text = 'grüße 日本 🙂 "a"\\';
  const numbers = ['9223372036854775807', '-9223372036854775808', '1234567890123456789'];
  const steps = [step('订单/7 a', { text }), ...numbers.map((number) => step(`id ${number}`, { number }))];
  const run = await Script.submit(stage, 'results', [
    ...steps,
    step('long', { size: 300_000 }),
    nap('nap'),
    step('last'),
  ]);
  expect(await run.ended()).toBe(`SUCCEEDED: ${[text, ...numbers, 300_000, 'last'].join()}`);
  const { instance_id: id } = await stage.get('results');
  const names = ['订单/7 a', ...numbers.map((number) => `id ${number}`), 'long', 'last'];
  expect(run.tries).toEqual(names.map((name) => ({ name, key: expectedKey(id, name) })));
  expect(await run.job('get')).toContain('1234567890123456789');
}

async function sleepWithoutRefund(stage: Stage): Promise<void> {
  const guarded = [nap('nap'), step('flaky', { fails: 1, retries: 1 }), awaits('packed'), step('ship')];
  const run = await Script.submit(stage, 'sleeper', [step('charge'), refunding(guarded, false)]);
  await run.sleepsAt('packed');
  await run.job('signal', 'packed', '--value', '箱 7');
  expect(await run.ended()).toBe('SUCCEEDED: charge,flaky,packed=箱 7,ship');
  expect(run.effects).toEqual(['charge', 'flaky', 'flaky', 'ship']);
  expect((await stage.get('sleeper')).retry_times).toBe(0);
}

async function refundAndRefuseRetry(stage: Stage): Promise<void> {
  const run = await Script.submit(stage, 'saga', [step('charge'), refunding([step('ship', { fails: 3, retries: 2 })])]);
  expect(await run.ended()).toMatch(/^FAILED: .*ship.*boom/s);
  expect(run.effects).toEqual(['charge', 'ship', 'ship', 'ship', 'refund']);
  await expect(run.retry()).rejects.toThrow(/refund/);
  expect(run.effects).toHaveLength(5);
}

async function crashInRefund(stage: Stage): Promise<void> {
  const handler = [step('refund', { holds: true })];
  const script: Operation[] = [
    step('charge'),
    { op: 'try', ops: [step('ship', { fails: 1 })], handler, rethrows: true },
  ];
  const run = await Script.submit(stage, 'crashed', script, { on_worker_loss: 'FAIL' });
  await run.reaches('refund');
  await stage.stopWorker('SIGKILL', { wholeGroup: true });
  stage.startWorker();
  expect(await run.ended()).toMatch(/^LOST/);
  stage.release('crashed');
  await run.retry('--force');
  expect(await run.ended()).toMatch(/^FAILED: .*ship/s);
  // A second try of the shipping would succeed, and the order would be unpaid.
  expect(run.effects).toEqual(['charge', 'ship', 'refund', 'refund']);
}

async function goOnAtFailedStep(stage: Stage): Promise<void> {
  const run = await Script.submit(stage, 'repaired', [step('charge'), step('ship', { fails: 1 }), step('mail')]);
  expect(await run.ended()).toMatch(/^FAILED: .*ship.*boom/s);
  await run.retry();
  expect(await run.ended()).toBe('SUCCEEDED: charge,ship,mail');
  expect(run.effects).toEqual(['charge', 'ship', 'ship', 'mail']);
  expect(run.tries[2]).toEqual(run.tries[1]);
}

async function receiveInOrder(stage: Stage): Promise<void> {
  const receive = (name: string, ms = hour): Operation => ({ op: 'message', name, names: ['item', 'done'], ms });
  const script = [
    awaits('never', 1),
    receive('first'),
    receive('second'),
    nap('nap'),
    receive('third'),
    receive('late', 1),
  ];
  const run = await Script.submit(stage, 'cart', script);
  await run.sleepsAt('first');
  for (const [name = '', value = ''] of [
    ['item', 'tea'],
    ['item', 'tea'],
    ['item', '茶'],
    ['done', 'yes'],
  ])
    await run.job('message', name, '--value', value, '--message-id', value);
  expect(await run.ended()).toBe('SUCCEEDED: timeout,item=tea,item=茶,done=yes,timeout');
}

async function runInParallel(stage: Stage): Promise<void> {
  const ops = [step('slow', { holds: true }), step('flaky', { fails: 1, retries: 1 }), step('quick')];
  const run = await Script.submit(stage, 'parallel', [{ op: 'parallel', ops }, step('last')]);
  await Promise.all(['slow', 'flaky'].map((name) => run.reaches(name)));
  stage.release('parallel');
  expect(await run.ended()).toBe('SUCCEEDED: slow,flaky,quick,last');
  expect(run.effects.toSorted()).toEqual(['flaky', 'flaky', 'last', 'quick', 'slow']);
}

async function failInParallel(stage: Stage): Promise<void> {
  const ops = [step('first', { fails: 9, retries: 1 }), step('second', { holds: true, refuses: true, retries: 1 })];
  const run = await Script.submit(stage, 'both-fail', [{ op: 'parallel', ops }]);
  await run.reaches('second');
  // The failure of the first step has suspended the attempt when the second one fails.
  await stage.until(async () => (await run.job('get')).includes('boom'));
  stage.release('both-fail');
  expect(await run.ended()).toMatch(/^FAILED/);
  expect(run.effects.filter((name) => name === 'second')).toHaveLength(1);
}

async function repairParts(stage: Stage): Promise<void> {
  const parts = { a: { do: 'return', text: 'A' }, b: { do: 'return', text: 'B' } };
  const run = await Script.submit(stage, 'fan', [
    step('list'),
    { op: 'parts', name: 'mails', parts },
    nap('nap'),
    step('sum'),
  ]);
  expect(await run.ended()).toBe('SUCCEEDED: list,a=A+b=B,sum');
  expect(run.effects).toEqual(['list', 'sum']);
  expect(await run.job('get')).toContain('runParts #mails');
  const failing: Operation = { op: 'parts', name: 'ships', parts: { bad: { do: 'fail', text: 'bad' } } };
  const undone = await Script.submit(stage, 'fan-undone', [step('charge'), refunding([failing])]);
  expect(await undone.ended()).toMatch(/^FAILED/);
  expect(undone.effects).toEqual(['charge', 'refund']);
  await expect(undone.retry()).rejects.toThrow(/refund/);
}

async function catchMistakes(stage: Stage): Promise<void> {
  const caught = (operation: Operation): Operation => ({ op: 'try', ops: [operation], handler: [] });
  const mistakes = [
    step(''),
    step('huge', { size: 1_100_000, retries: 1 }),
    step('final', { refuses: true, retries: 1 }),
  ];
  const run = await Script.submit(stage, 'mistakes', [...mistakes.map(caught), nap('nap')]);
  expect(await run.ended()).toBe('SUCCEEDED: caught INVALID_ARGUMENT,caught RESULT_TOO_LARGE,caught');
  expect(run.effects).toEqual(['huge', 'final']);
}

async function failWithoutCatch(stage: Stage): Promise<void> {
  const twice = await Script.submit(stage, 'twice', [refunding([step('charge'), step('charge')], false)]);
  expect(await twice.ended()).toMatch(/^FAILED: .*charge/s);
  expect(twice.effects).toEqual(['charge']);
  const nested = await Script.submit(stage, 'nested', [refunding([step('outer', { ops: [step('inner')] })], false)]);
  expect(await nested.ended()).toMatch(/^FAILED: .*inner/s);
  expect(nested.effects).toEqual(['outer']);
}

async function deployWithoutRefund(stage: Stage): Promise<void> {
  const ship = step('ship', { fails: 1 });
  const refunded: Operation = { op: 'try', ops: [ship], handler: [step('refund', { undoes: true })] };
  const run = await Script.submit(stage, 'skipped', [refunded, awaits('go'), step('mail')]);
  await run.sleepsAt('go');
  run.deploy([{ op: 'try', ops: [ship], handler: [] }, step('mail')]);
  await run.job('signal', 'go');
  expect(await run.ended()).toMatch(/^FAILED: .*without step refund/s);
  expect(run.effects).toEqual(['ship', 'refund']);
}

async function deployAfterCaughtError(stage: Stage): Promise<void> {
  const script: Operation[] = [
    { op: 'try', ops: [step('tool', { fails: 1 })], handler: [] },
    step('llm'),
    awaits('go'),
  ];
  const run = await Script.submit(stage, 'agent', script);
  await run.sleepsAt('go');
  run.deploy([step('moderate'), ...script]);
  await run.job('signal', 'go', '--value', 'yes');
  expect(await run.ended()).toBe('SUCCEEDED: moderate,caught,llm,go=yes');
  expect(run.effects).toEqual(['tool', 'llm', 'moderate']);
}

const charges = (task: string, bob: string): Operation => ({
  op: 'unread',
  name: 'charges',
  parts: { [`${task}-ada`]: { do: 'return' }, [`${task}-bob`]: { do: bob, text: 'declined' } },
});

async function failForUnreadParts(stage: Stage): Promise<void> {
  const rest = [step('mail'), nap('nap'), step('close')];
  const run = await Script.submit(stage, 'unread', [step('list'), charges('unread', 'fail'), ...rest]);
  expect(await run.ended()).toMatch(/^FAILED: 1 part of batch charges did not succeed/);
  stage.restartsAttempts('unread-bob');
  run.deploy([step('list'), charges('unread', 'return'), ...rest]);
  await run.retry();
  expect(await run.ended()).toBe('SUCCEEDED: list,mail,close');
  expect(run.effects).toEqual(['list', 'mail', 'close']);
  const starts = readFileSync(stage.effectsFile, 'utf8').match(/(?<=start unread-)\w+/g);
  expect(starts?.toSorted()).toEqual(['ada', 'bob', 'bob']);
}

async function acceptFailedParts(stage: Stage): Promise<void> {
  const read: Operation = { op: 'failed' };
  const late = await Script.submit(stage, 'read-late', [charges('read-late', 'fail'), step('mail'), nap('nap'), read]);
  // No replay runs this step again, so the journal must know of the read.
  const inStep = [charges('in-step', 'fail'), step('report', { ops: [read] }), nap('nap')];
  const reported = await Script.submit(stage, 'in-step', inStep);
  expect([await late.ended(), await reported.ended()]).toEqual(['SUCCEEDED: mail,1 failed', 'SUCCEEDED: report']);
  expect([late.effects, reported.effects]).toEqual([['mail'], ['report']]);
}

async function cancelInStep(stage: Stage): Promise<void> {
  const run = await Script.submit(stage, 'withdrawn', [
    refunding([step('ship', { holds: true })], false),
    step('mail'),
  ]);
  await run.reaches('ship');
  await run.job('cancel');
  expect(await run.ended()).toMatch(/^CANCELLED/);
  expect(run.effects).toEqual(['ship']);
}

async function logOnce(stage: Stage): Promise<void> {
  const script: Operation[] = [
    { op: 'log', text: 'before' },
    step('a'),
    nap('nap'),
    step('b'),
    { op: 'log', text: 'after' },
  ];
  const run = await Script.submit(stage, 'logged', script);
  await run.ended();
  await stage.until(async () => (await run.job('logs')).includes('after'));
  expect((await run.job('logs')).match(/before|after/g)).toEqual(['before', 'after']);
}

/** A saga and a loop of 200 steps meet a deployment, a killed worker and a killed tracker, each inside a step. */
async function surviveFaults(stage: Stage): Promise<void> {
  const held = [50, 100, 150];
  const names = Array.from({ length: 200 }, (_, at) => `row ${at}`);
  const loop = (hold: number): Operation[] => names.map((name, at) => step(name, { text: '', holds: at === hold }));
  const patient = { max_lost: 100 };
  const rows = await Script.submit(stage, 'loop', loop(50), patient);
  const sagaOf = (hold: number): Operation[] => [
    step('charge', { holds: hold === 50 }),
    {
      op: 'try',
      ops: [step('ship', { holds: hold === 100, refuses: true })],
      handler: [step('refund', { holds: hold === 150 })],
    },
  ];
  const saga = await Script.submit(stage, 'order', sagaOf(50), patient);
  for (const [at, signal] of (['SIGTERM', 'SIGKILL'] as const).entries()) {
    await Promise.all([rows.reaches(`row ${held[at]}`), saga.reaches(at === 0 ? 'charge' : 'ship')]);
    await stage.stopWorker(signal, { wholeGroup: signal === 'SIGKILL' });
    rows.deploy(loop(held[at + 1] ?? 0));
    saga.deploy(sagaOf(held[at + 1] ?? 0));
    stage.startWorker();
  }
  await Promise.all([rows.reaches('row 150'), saga.reaches('refund')]);
  await stage.server.kill();
  for (const task of ['loop', 'order']) stage.release(task);
  await stage.server.launch();
  expect([await rows.ended(), await saga.ended()]).toEqual(['SUCCEEDED: ', 'SUCCEEDED: charge,caught,refund']);
  // Only a step that a fault has cut may run again, and then with its key.
  const distinct = ({ tries }: Script): string[] => [
    ...new Map(tries.map(({ name, key }) => [key + name, name])).values(),
  ];
  expect([distinct(rows), distinct(saga)]).toEqual([names, ['charge', 'ship', 'refund']]);
  const cut = new Set(held.map((at) => `row ${at}`));
  expect(rows.effects.filter((name) => !cut.has(name))).toEqual(names.filter((name) => !cut.has(name)));
}

const cases: readonly Case[] = [
  {
    name: 'a saga and a loop of 200 steps survive a deployment, a killed worker and a killed tracker',
    setup: { lease: 5_000, grace: 1, server: 'impatient' },
    play: surviveFaults,
  },
  {
    name: 'a refund is recorded before it runs, so a retry after its crash does not ship',
    setup: { lease: 5_000, server: 'impatient' },
    play: crashInRefund,
  },
  { name: 'steps keep their results and keys across a sleep, also numbers of 64 bits', play: keepResults },
  { name: 'a sleep, a retry and a wait do not run the error handling around them', play: sleepWithoutRefund },
  { name: 'a failed step is refunded, and a retry that would keep the charge is refused', play: refundAndRefuseRetry },
  { name: 'a retry goes on at the failed step, with its key', play: goOnAtFailedStep },
  { name: 'messages arrive in order and once, and waits time out', play: receiveInOrder },
  { name: 'steps run in parallel, and the retry of one repeats no other', setup: {}, play: runInParallel },
  { name: 'the error of a step counts although another has suspended the attempt', setup: {}, play: failInParallel },
  { name: 'a batch of parts is a step, and a retry knows what has followed its failure', play: repairParts },
  { name: 'an invalid name, a huge result and a final error can be caught', play: catchMistakes },
  { name: 'a name used twice and a step inside a step fail the run, without a refund', play: failWithoutCatch },
  { name: 'new code that skips a stored step with undoes fails the run', play: deployWithoutRefund },
  { name: 'new code may add a first step to a run that has caught an error', play: deployAfterCaughtError },
  { name: 'unread failed parts fail the run, and its retry runs only those', play: failForUnreadParts },
  { name: 'failed parts that are read after a sleep or inside a step do not fail the run', play: acceptFailedParts },
  { name: 'a cancel runs no error handling', setup: {}, play: cancelInStep },
  { name: 'a replay does not repeat the lines of the log', play: logOnce },
  {
    name: 'a step that passes its timeout is tried again, and then fails with a code',
    needs: ['step-timeouts'],
    play: async (stage) => {
      const slow = step('slow', { holds: true, timeout: 100, retries: 1 });
      const run = await Script.submit(stage, 'slow-step', [refunding([slow], false)]);
      expect(await run.ended()).toBe('SUCCEEDED: caught STEP_TIMEOUT,refund');
      expect(run.effects).toEqual(['slow', 'slow', 'refund']);
    },
  },
  {
    name: 'an error outside of steps uses a retry of the job, and repeats no step',
    play: async (stage) => {
      const retry = { max_retry_times: 1, retry_policy: { delay: 1 } };
      const run = await Script.submit(stage, 'outside', [step('charge'), { op: 'throw' }], retry);
      expect(await run.ended()).toMatch(/^FAILED: .*outside/s);
      expect([run.effects, (await stage.get('outside')).retry_times]).toEqual([['charge'], 1]);
    },
  },
  {
    name: 'real names are names of steps',
    play: async (stage) => {
      const run = await Script.submit(stage, 'named-steps', [
        ...realNames.map((name) => step(name, { text: '' })),
        nap('nap'),
      ]);
      expect([await run.ended(), run.effects]).toEqual(['SUCCEEDED: ', realNames]);
    },
  },
];

export const durableCases: readonly Case[] = cases.map((each) => ({
  ...each,
  name: `durable: ${each.name}`,
  needs: ['durable', ...(each.needs ?? [])],
}));
