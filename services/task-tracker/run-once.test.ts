import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { jobType } from './job-type.ts';
import { runOnce } from './run-once.ts';
import { withHooks } from './run/hooks.ts';
import { DoNotRetry, Outcome, Postpone, RetryLater } from './run/outcome.ts';
import type { Runner } from './run/runner.ts';

const job = { task_id: 't', node_group: 'g' };
const at = new Date('2030-01-01T00:00:00Z');
const untilAborted: Runner = ({ signal }) => new Promise((resolve) => (signal.onabort = resolve));

describe('runOnce', () => {
  it.each([
    [{ sum: 3 }, 'SUCCESS', '{"sum":3}', undefined],
    [new DoNotRetry('no such order'), 'FAILED', 'no such order', undefined],
    [new TypeError('broken'), 'EXCEPTION', expect.stringMatching(/^TypeError: broken\n +at /), undefined],
    [new RetryLater(at, 'busy'), 'LATER', 'busy', at],
    [new Postpone(at), 'SLEEPS', 'postponed', at],
    [Outcome.sleep(), 'SLEEPS', 'asked to sleep', undefined],
  ])('turns %s into its outcome', async (value, outcome, message, retryAt) => {
    expect(await runOnce(() => value, job)).toMatchObject({ outcome, message, retryAt });
  });

  it('gives the runner the context of its options', async () => {
    const runner: Runner = ({ attempt, retryTimes, scheduledTime, inputs, shard, checkpoint, signals }) => ({
      attempt,
      retryTimes,
      scheduledTime,
      inputs,
      shard,
      checkpoint,
      signals,
    });
    const { message } = await runOnce(
      runner,
      { ...job, sharding: { count: 2, parameters: ['eu', 'us'] } },
      {
        attempt: 3,
        scheduledTime: at,
        inputs: { a: 'text', b: { n: 1 } },
        shard: { index: 1, count: 2 },
        checkpoint: { page: 4 },
        signals: { paid: 12 },
      },
    );
    expect(JSON.parse(message)).toEqual({
      attempt: 3,
      retryTimes: 2,
      scheduledTime: '2030-01-01T00:00:00.000Z',
      inputs: { a: 'text', b: '{"n":1}' },
      shard: { index: 1, count: 2, parameter: 'us' },
      checkpoint: { page: 4 },
      signals: { paid: '12' },
    });
  });

  it('collects the log, the progress and a checkpoint that was not awaited', async () => {
    const runner: Runner = ({ log, progress, save }) => {
      log.info('one');
      log.error('two');
      progress(0.5, 'half');
      void save({ page: 2 });
      throw new Error('down');
    };
    expect(await runOnce(runner, job)).toMatchObject({
      logs: ['one', 'two'],
      progress: { fraction: 0.5, text: 'half' },
      checkpoint: { page: 2 },
    });
  });

  it('records parts, and gives their results in the order of adding', async () => {
    const numbers = Array.from({ length: 250 }, (_, n) => n);
    const runner: Runner = async ({ runParts }) => {
      const { failed, results } = await runParts(
        'parts',
        numbers.map((n) => ({ name: `square-${n}`, type: 'square', payload_json: n })),
      );
      const all: string[] = [];
      for await (const { result } of results()) all.push(result);
      return { failed, all };
    };
    const { message, parts } = await runOnce(runner, job, { partResults: [new Error('odd'), ...numbers.slice(1)] });
    expect(parts.map((part) => [part.type, part.json()])).toEqual(numbers.map((n) => ['square', n]));
    expect(JSON.parse(message)).toEqual({ failed: 1, all: ['odd', ...numbers.slice(1).map(String)] });
  });

  it('fails a run whose part fails unseen, or whose parts share a name', async () => {
    const adding = (...payloads: string[]): Runner => {
      return ({ addParts }) => addParts(payloads.map((payload) => ({ name: 'a', payload })));
    };
    expect(await runOnce(adding('x'), job, { partResults: [new Error('no')] })).toMatchObject({ outcome: 'FAILED' });
    expect((await runOnce(adding('x', 'x'), job)).parts).toHaveLength(1);
    expect((await runOnce(adding('x', 'y'), job)).message).toContain('part a was added before with other content');
  });

  it('runs hooks, a typed runner and one that asks for a thread', async () => {
    const events: string[] = [];
    const double = jobType({ type: 'double', node_group: 'g', payload: z.number() });
    const runners = withHooks(
      { ...double.runner((n) => (events.push('run'), 2 * n)), heavy: { thread: true, run: () => 'here' } },
      { start: () => events.push('start'), stop: () => events.push('stop') },
    );
    expect((await runOnce(runners, double.job(21))).message).toBe('42');
    expect(events).toEqual(['start', 'run', 'stop']);
    expect((await runOnce(runners, { ...job, type: 'double', payload: '"a"' })).outcome).toBe('FAILED');
    expect((await runOnce(runners, { ...job, type: 'heavy' })).message).toBe('here');
    expect((await runOnce(runners, { ...job, type: 'other' })).message).toContain('no runner for type other');
  });

  it('ends at the time limit although the runner ignores its signal', async () => {
    const ended = await runOnce(() => new Promise(() => {}), { ...job, execution_timeout: 5 });
    expect(ended).toMatchObject({ outcome: 'EXCEPTION', message: 'timed out after 5 ms' });
  });

  it('cancels by its signal, and keeps the time limit', async () => {
    const cancel = new AbortController();
    const cancelling: Runner = (context) => {
      queueMicrotask(() => cancel.abort());
      return untilAborted(context);
    };
    expect((await runOnce(cancelling, job, { signal: cancel.signal })).outcome).toBe('CANCELLED');
    expect(await runOnce(untilAborted, { ...job, execution_timeout: 5 })).toMatchObject({
      outcome: 'EXCEPTION',
      message: expect.stringContaining('timed out'),
    });
  });

  it('refuses a workflow', async () => {
    const workflow = { steps: [{ name: 'a', job: {} }] };
    await expect(runOnce(() => undefined, { ...job, workflow })).rejects.toThrow('run it with testScheduler');
  });
});
