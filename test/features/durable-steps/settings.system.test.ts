/** Timeouts, retries, errors, times and logs of durable steps. */
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { eventually } from '../../kit/eventually.ts';
import { expect, it } from 'vitest';
import { runOnce } from '../../../services/embedded/testing.ts';
import { durable, type StepFailed, type StepSettings } from '../../../services/task-tracker/index.ts';
import { job, saga, task } from './saga.ts';
import { scene } from '../../harness/played/scene.ts';

const doubling: StepSettings = {
  max_retry_times: 4,
  retry_policy: { law: 'EXPONENTIAL', delay: '1m', max_delay: '5m' },
};

it.each<[string, StepSettings, StepSettings, number[]]>([
  ['no settings', {}, {}, [0, 30, 60, 90]],
  ['those of the step', {}, doubling, [0, 60, 180, 420, 720]],
  ['those of the runner', doubling, {}, [0, 60, 180, 420, 720]],
  ['short ones over those of the runner', doubling, { retries: 1, delay: '5s' }, [0, 5]],
])('tries a step by %s', async (name, defaults, own, seconds) => {
  const times: number[] = [];
  const runner = durable(
    ({ step, now }) => step('call', () => (times.push(now()), Promise.reject(new Error('down'))), own),
    defaults,
  );
  const { lts, submit } = await scene(() => ({ saga: runner }));
  await submit(job);
  await lts.advance('1h');
  expect(times.map((time) => Math.round((time - (times[0] ?? 0)) / 1_000))).toEqual(seconds);
  expect((await lts.client.get(task)).message.includes('set max_retry_times')).toBe(name === 'no settings');
});

it('a timeout fails a try that hangs, and aborts its signal; another step can do without', async () => {
  const runner = durable(
    async ({ step }) => {
      let signal: AbortSignal | undefined;
      const code = await step('hangs', (own) => once((signal = own.signal), 'abort')).catch(
        (error: StepFailed) => error.code,
      );
      return [code, signal?.aborted, await step('slow', () => setTimeout(60, 'done'), { execution_timeout: 0 })];
    },
    { execution_timeout: 20, max_retry_times: 0 },
  );
  expect((await runOnce(runner, job)).message).toBe('["STEP_TIMEOUT",true,"done"]');
});

it('the timeout of a step follows the time of a test', async () => {
  const { lts, effects, after } = await saga(({ step }, _, done) =>
    step('hangs', ({ signal }) => (done.push('began'), once(signal, 'abort')), { execution_timeout: '1h', retries: 0 }),
  );
  await eventually(() => effects.length > 0);
  await lts.advance('2h', { whileRunning: true });
  expect(await after('1s')).toMatch(/^FAILED .*execution_timeout of the step/);
});

it('the cause of StepFailed has the name and stack of the error, also in a replay', async () => {
  function declineCard(): never {
    throw Object.assign(new Error('no funds'), { name: 'Declined' });
  }
  const { effects, after } = await saga(async ({ step, sleep }, _, seen) => {
    await step('charge', declineCard, { retries: 0 }).catch(({ cause }: StepFailed) =>
      seen.push(`${String(cause)} ${cause?.stack?.includes('declineCard')}`),
    );
    await sleep('replay', '1m');
  });
  await after('1h');
  expect(effects).toEqual(['Declined: no funds true', 'Declined: no funds true']);
});

it('a fix can add a step before those that have run', async () => {
  let isFixed = false;
  const { effects, after, retry } = await saga(async (_, call) => {
    for (const name of [...(isFixed ? ['token'] : []), 'charge', 'ship']) await call(name);
  }, 'ship');
  await after('1h');
  isFixed = true;
  await retry();
  expect([await after('1h'), effects]).toEqual(['SUCCEEDED', ['charge', 'token', 'ship']]);
});

it('sleeps until a time that a step has returned, but not until one without a zone', async () => {
  const { after } = await saga(async ({ step, sleep, now }) => {
    await sleep('due', await step('load', () => new Date(now() + 5_400_000)));
    await sleep('vague', '2099-01-01T09:00');
  });
  expect([await after('1h'), await after('1h')]).toEqual([
    'WAITING waits at due',
    expect.stringMatching(/^FAILED .*vague.*zone/),
  ]);
});

it('writes each line once, and those of a step for each try', async () => {
  let tries = 0;
  const { lts, after } = await saga(async ({ step, sleep, log }) => {
    log.info('begin');
    for (const n of [1, 2]) {
      await sleep(`pause ${n}`, '1m');
      log.info(`woke ${n}`);
    }
    await step('flaky', () => (log.info('try'), ++tries === 1 ? Promise.reject(new Error('down')) : undefined));
    log.info('end');
  });
  await after('1h');
  const lines = (await lts.client.logs(task)).filter(({ level }) => level === 'LOG_LEVEL_INFO');
  expect(lines.map(({ text }) => text)).toEqual(['begin', 'woke 1', 'woke 2', 'try', 'try', 'end']);
});
