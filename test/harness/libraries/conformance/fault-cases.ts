// Cases in which a proxy, the server, a runner or the worker's process fails. The slowest come first.
import { expect } from 'vitest';
import type { Case } from './case.ts';
import type { Fault } from './faulty-proxy.ts';
import type { Stage } from './stage.ts';

const shortLease = 5_000;
/** A busy machine may lose attempts with a short lease. */
const patient = { max_lost: 100 };
const limited = { execution_timeout: 2_000 };
const chatty = { do: 'log', count: 1_000, text: '日'.repeat(200) };

async function finish(stage: Stage, task: string): Promise<void> {
  stage.release(task);
  expect(await stage.ended(task)).toBe('SUCCEEDED: released');
}

/** Returns the log of a job that writes all its lines while none can be sent. */
async function logOfBurst(stage: Stage, count: number): Promise<string[]> {
  const task = `burst-${count}`;
  const gate = Promise.withResolvers<void>();
  stage.proxy.largeCallsGate = gate.promise;
  await stage.begin(task, { do: 'burst', count, text: 'x' });
  gate.resolve();
  await finish(stage, task);
  return (await stage.client.logs(stage.nameOf(task))).map(({ text }) => text);
}

async function logBursts(stage: Stage): Promise<void> {
  const lines = Array.from({ length: 50_000 }, (_, number) => `${number} x`);
  const whole = await logOfBurst(stage, 20_000);
  expect(whole.length).toBe(20_000);
  expect(whole.every((text, at) => text === lines[at])).toBe(true);

  const log = await logOfBurst(stage, lines.length);
  expect(log.at(-1)).toBe(lines.at(-1));
  const gapStart = log.findIndex((text, at) => text !== lines[at]);
  const gap = lines.slice(gapStart, -20_000);
  const isWarning = (text: string): boolean => text.endsWith('0 x');
  const warningCount = log.slice(gapStart, -20_000).filter(isWarning).length;
  // A warning at the very start of the gap looks like one of the oldest lines.
  expect(warningCount).toBeOneOf([999, 1_000]);
  const warnings = new Set(gap.filter(isWarning).slice(0, warningCount));
  const spared = gap.filter((text) => warnings.has(text) || text.endsWith('999 x'));
  expect(gapStart).toBeGreaterThanOrEqual(10_000);
  expect(log.slice(gapStart)).toEqual([
    ...spared,
    expect.stringMatching(`^${gap.length - spared.length} lines were dropped`),
    ...lines.slice(-20_000),
  ]);
}

/** Lets a job end while the proxy fails. */
async function endDuring(stage: Stage, fault: Fault): Promise<void> {
  const task = `during-${fault}`;
  await stage.begin(task);
  stage.proxy.fault = fault;
  stage.release(task);
  await stage.until(() => stage.count('done', task) > 0);
  const hits = fault === 'hang' ? 2 : stage.proxy.hits + 2;
  await stage.until(() => stage.proxy.hits >= hits);
  stage.proxy.fault = undefined;
  await finish(stage, task);
}

async function loseLease(stage: Stage, fault: Fault): Promise<void> {
  await stage.begin('cut', { do: 'hold' }, patient);
  stage.proxy.fault = fault;
  await stage.until(async () => (await stage.get('cut')).lost_times > 0);
  const ticks = stage.count('tick', 'cut');
  await stage.silent('cut');
  // Ticks measure the worker's own time, so a stall adds none.
  expect(stage.count('tick', 'cut') - ticks).toBeLessThan(30);
  stage.proxy.fault = undefined;
  await finish(stage, 'cut');
}

/** Returns an action whose child process ticks as attempt 1 until it is released, and ignores SIGTERM. */
function tickingChild({ effectsFile: file }: Stage, task: string): object {
  const loop = `until [ -e '${file}.${task}' ]; do echo tick ${task} 1 >> '${file}' || exit; sleep 0.1; done`;
  return { do: 'spawn', text: `trap '' TERM; ${loop}` };
}

async function stopWithChild(stage: Stage, signal: NodeJS.Signals): Promise<void> {
  await stage.begin('parent', tickingChild(stage, 'parent'));
  await stage.stopWorker(signal);
  await stage.silent('parent');
  expect(stage.count('done', 'parent')).toBe(0);
  stage.release('parent');
  stage.startWorker();
}

async function cancelRunning(stage: Stage): Promise<void> {
  await stage.begin('cancelled');
  await stage.client.cancel(stage.nameOf('cancelled'));
  expect(await stage.ended('cancelled')).toMatch(/^CANCELLED/);
}

/** Keeps the only server away for longer than the lease and the grace time. */
async function restartServer(stage: Stage, stop: () => Promise<unknown>): Promise<void> {
  await stage.begin('export', { do: 'hold' }, { on_worker_loss: 'FAIL' });
  await stop();
  await stage.ticks('export', 70);
  // On a busy machine, a server that starts is silent for longer than this lease.
  stage.release('export');
  await stage.until(() => stage.count('done', 'export') > 0);
  await stage.server.launch('patient');
  await finish(stage, 'export');
  expect(stage.count('start', 'export')).toBe(1);
}

export const faultCases: readonly Case[] = [
  ...[false, true].map((isOrderly): Case => ({
    name: `a job outlasts a long restart of the only server (${isOrderly ? 'stopped' : 'killed'})`,
    needs: ['restarts'],
    isLong: isOrderly,
    setup: { server: 'impatient', lease: shortLease, usesGateway: isOrderly },
    play: (stage) => restartServer(stage, () => (isOrderly ? stage.server.stop() : stage.server.kill())),
  })),
  {
    name: 'a runner stops with its lease if its proxy before the only server refuses connections',
    needs: ['restarts'],
    isLong: true,
    setup: { server: 'impatient', lease: shortLease, hasProxy: true, usesGateway: true },
    play: async (stage) => {
      await stage.begin('cut', { do: 'hold' }, { on_worker_loss: 'FAIL' });
      stage.proxy.close();
      await stage.silent('cut');
      expect(await stage.ended('cut')).toMatch(/^LOST/);
      await stage.stopWorker('SIGKILL');
      await stage.start();
    },
  },
  {
    name: 'a result outlasts a proxy that hangs',
    isLong: true,
    setup: { hasProxy: true, lease: 180_000 },
    play: (stage) => endDuring(stage, 'hang'),
  },
  ...([503, 'hang'] as const).map((fault): Case => ({
    name: `a runner stops with its lease (${fault})`,
    isLong: fault === 'hang',
    setup: { hasProxy: true, lease: shortLease },
    play: (stage) => loseLease(stage, fault),
  })),
  {
    name: 'a job may take longer than its lease',
    isLong: true,
    setup: { lease: 15_000 },
    play: async (stage) => {
      await stage.begin('long');
      await stage.ticks('long', 200);
      await finish(stage, 'long');
      expect(stage.count('start', 'long')).toBe(1);
    },
  },
  {
    name: 'a runner that ignores its time limit loses its slot',
    needs: ['abandons'],
    isLong: true,
    setup: { slots: 1 },
    play: async (stage) => expect(await stage.run('deaf', { do: 'block' }, limited)).toMatch(/^FAILED.*timed out/),
  },
  {
    name: 'a runner that ignores its time limit is killed before its retry',
    needs: ['kills'],
    setup: {},
    play: async (stage) => {
      const fields = { ...limited, max_retry_times: 1, retry_policy: { delay: 1 } };
      expect(await stage.run('deaf', { do: 'block' }, fields)).toMatch(/^FAILED.*timed out/);
      await stage.silent('deaf');
    },
  },
  {
    name: 'results and the worker outlast the errors of a proxy and lost replies',
    setup: { hasProxy: true },
    play: async (stage) => {
      for (const fault of [404, 413, 500, 503, 'drop'] as const) await endDuring(stage, fault);
    },
  },
  {
    name: 'a job whose task was lost on its way runs later',
    isLong: true,
    setup: { hasProxy: true, lease: shortLease },
    play: async (stage) => {
      stage.proxy.fault = 'drop';
      await stage.submit('dropped', { do: 'hold' }, patient);
      await stage.until(async () => (await stage.get('dropped')).lost_times > 0);
      stage.proxy.fault = undefined;
      await finish(stage, 'dropped');
    },
  },
  {
    name: 'a long log stays live while its job runs, and keeps its first and its newest lines',
    needs: ['logs'],
    setup: {},
    play: async (stage) => {
      await stage.begin('long-log', { do: 'log', count: 3_000, text: 'x' });
      const texts = async (): Promise<string[]> =>
        (await stage.client.logs(stage.nameOf('long-log'))).map(({ text }) => text);
      await stage.until(async () => (await texts()).at(-1) === '2999 x');
      const thousandFrom = (first: number): string[] => Array.from({ length: 1_000 }, (_, at) => `${first + at} x`);
      expect((await texts()).slice(0, 1_000)).toEqual(thousandFrom(0));
      expect((await texts()).slice(-1_000)).toEqual(thousandFrom(2_000));
      await finish(stage, 'long-log');
    },
  },
  {
    name: 'a burst of 20,000 lines stays whole, and a larger one keeps its ends, warnings and errors',
    needs: ['logs'],
    isLong: true,
    setup: { hasProxy: true },
    play: logBursts,
  },
  {
    name: 'large logs pass a default nginx, and cost neither lease nor result behind a stricter proxy',
    needs: ['logs'],
    setup: { hasProxy: true },
    play: async (stage) => {
      stage.release('talks');
      expect(await stage.run('talks', chatty)).toBe('SUCCEEDED: released');
      expect((await stage.client.logs(stage.nameOf('talks')))[0]?.text).toBe(`0 ${chatty.text}`);
      expect(stage.proxy.hits).toBe(0);
      stage.proxy.maxBodyBytes = 16_384;
      await stage.begin('refused', chatty);
      await stage.until(async () => (await stage.get('refused')).progress === 0.5);
      await finish(stage, 'refused');
    },
  },
  {
    name: 'a job finishes after SIGTERM to the process group',
    setup: {},
    play: async (stage) => {
      await stage.begin('last');
      const stopped = stage.stopWorker('SIGTERM', { wholeGroup: true });
      await stage.ticks('last', 5);
      await finish(stage, 'last');
      await stopped;
      stage.startWorker();
    },
  },
  {
    name: 'a job goes back after the grace time, without using a retry',
    needs: ['grace'],
    setup: { grace: 0 },
    play: async (stage) => {
      await stage.begin('given');
      await stage.stopWorker('SIGTERM');
      expect(await stage.get('given')).toMatchObject({ state: 'INSTANCE_STATE_READY', retry_times: 0 });
      stage.startWorker();
      await finish(stage, 'given');
    },
  },
  {
    name: 'a return after a stop is a success only with markDone',
    needs: ['grace', 'mark-done'],
    setup: { grace: 0 },
    play: async (stage) => {
      await stage.begin('halfway', { do: 'swallow', text: '' });
      await stage.begin('whole', { do: 'swallow', text: 'done' });
      stage.overrule('halfway');
      await stage.stopWorker('SIGTERM');
      expect(await stage.ended('whole')).toBe('SUCCEEDED: stopped');
      expect(await stage.get('halfway')).toMatchObject({ state: 'INSTANCE_STATE_READY', retry_times: 0 });
      stage.startWorker();
      await finish(stage, 'halfway');
      await stage.begin('cancelled', { do: 'swallow', text: 'done' });
      await stage.client.cancel(stage.nameOf('cancelled'));
      expect(await stage.ended('cancelled')).toBe('SUCCEEDED: stopped');
      expect(await stage.run('late', { do: 'swallow', text: 'done' }, { execution_timeout: 500 })).toBe(
        'SUCCEEDED: stopped',
      );
    },
  },
  ...(['SIGTERM', 'SIGKILL'] as const).map((signal): Case => ({
    name: `no child process outlives a worker that gets ${signal}`,
    needs: ['kills'],
    setup: { grace: 0, slots: 1 },
    play: (stage) => stopWithChild(stage, signal),
  })),
  {
    name: 'a runner whose process dies fails alone',
    needs: ['kills'],
    setup: {},
    play: async (stage) => {
      await stage.begin('neighbour');
      expect(await stage.run('dies', { do: 'die' })).toMatch(/^FAILED.*SIGKILL/);
      await finish(stage, 'neighbour');
      expect(stage.count('start', 'neighbour')).toBe(1);
    },
  },
  {
    name: 'a result outlasts a restart of the server',
    isLong: true,
    setup: { server: 'plain' },
    play: async (stage) => {
      await stage.begin('kept');
      await stage.server.kill();
      stage.release('kept');
      await stage.until(() => stage.count('done', 'kept') > 0);
      await stage.server.launch();
      await finish(stage, 'kept');
    },
  },
  {
    name: 'jobs end and are cancelled with TLS and a token',
    needs: ['tls'],
    isLong: true,
    setup: { server: 'tls' },
    play: cancelRunning,
  },
];
