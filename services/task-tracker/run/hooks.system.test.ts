import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../../test/kit/eventually.ts';
import { taskOf } from '../../../test/kit/fake-tracker-for-workers.ts';
import { cleanUp, fakeTracker, folder, gate, keepStreamThread, startWorker } from '../../../test/kit/worker.ts';
import { type AroundHook, DoNotRetry, Outcome, Postpone, type Runner, type Runners, withHooks } from '../index.ts';

beforeAll(keepStreamThread);
afterEach(cleanUp);

/** Runs one job, and returns its result. */
async function resultOf(runners: Runners): Promise<unknown> {
  const tracker = await fakeTracker();
  await startWorker(tracker, runners);
  tracker.session.tasks([taskOf({ type: 'a' })]);
  return eventually(() => tracker.results[0]);
}

const ended = (outcome: string, text: string): object => ({
  outcome: `ATTEMPT_OUTCOME_${outcome}`,
  message: expect.stringContaining(text),
});
const throwing =
  (error: Error): Runner =>
  () => {
    throw error;
  };
const idle = { a: (): void => undefined };

describe('a hook around a runner', () => {
  const fails = throwing(new DoNotRetry('no stock'));
  const marks =
    (name: string): AroundHook =>
    async (_, next) =>
      `${name}(${String(await next())})`;

  it('is outermost if it comes first, also around one function for all types', async () => {
    const inner = withHooks(() => 'work', { around: [marks('b'), marks('c')] });
    expect(await resultOf(withHooks(inner, { around: [marks('a')] }))).toMatchObject({ message: 'a(b(c(work)))' });
  });

  it.each<[string, AroundHook, Runner, object]>([
    ['replaces an error', (_, next) => next().catch(() => 'fine'), fails, ended('SUCCESS', 'fine')],
    ['skips the runner with a result', () => 'cached', fails, ended('SUCCESS', 'cached')],
    ['swallows an error', (_, next) => next().catch(() => undefined), fails, ended('FAILED', 'no stock')],
    [
      'drops the outcome',
      async (_, next) => {
        await next();
      },
      () => Outcome.failed('no'),
      ended('FAILED', 'no'),
    ],
    ['does not wait', (_, next) => void next(), fails, ended('FAILED', 'no stock')],
    ['forgets the runner', () => undefined, idle.a, ended('EXCEPTION', 'neither called next')],
    ['runs it twice', (_, next) => Promise.all([next(), next()]), idle.a, ended('EXCEPTION', 'twice')],
  ])('%s', async (_what, hook, a, result) => {
    expect(await resultOf(withHooks({ a }, { around: [hook] }))).toMatchObject(result);
  });
});

describe('start and stop', () => {
  const noting = (notes: string[], name: string): { start(): unknown; stop(): unknown } => ({
    start: () => notes.push(`start ${name}`),
    stop: () => notes.push(`stop ${name}`),
  });

  it('run once for workers that share runners, and stop comes after the last attempt', async () => {
    const notes: string[] = [];
    const held = gate();
    const a: Runner = async (context) => notes.push(await held.runner(context));
    const runners = { ...withHooks({ a }, noting(notes, 'db')), ...withHooks({ b: a }, noting(notes, 'mail')) };
    const [first, second] = [await fakeTracker(), await fakeTracker()];
    const [one, two] = [await startWorker(first, runners), await startWorker(second, runners)];
    await one.drain();
    second.session.tasks([taskOf({ type: 'a' })]);
    await eventually(() => held.started.length === 1);
    const drained = two.drain(60_000);
    held.open();
    await drained;
    expect(notes).toEqual(['start db', 'start mail', 'through', 'stop mail', 'stop db']);
  });

  it('a start that fails ends the worker before it connects, and stops those before it', async () => {
    const notes: string[] = [];
    const broken = withHooks(idle, { ...noting(notes, 'db'), start: () => Promise.reject(new Error('no database')) });
    await expect(startWorker(await fakeTracker(), withHooks(broken, noting(notes, 'log')))).rejects.toThrow(
      'no database',
    );
    expect(notes).toEqual(['start log', 'stop log']);
  });

  it('a stop that fails does not fail the shutdown', async () => {
    const runners = withHooks(idle, { stop: () => Promise.reject(new Error('gone')) });
    await expect((await startWorker(await fakeTracker(), runners)).drain()).resolves.toBeUndefined();
  });

  it('run in each thread, as does the hook around its runner', async () => {
    const [file, notes] = [join(folder(), 'runners.mjs'), join(folder(), 'notes')];
    writeFileSync(
      file,
      `import { appendFileSync } from 'node:fs';
      import { isMainThread } from 'node:worker_threads';
      import { withHooks } from ${JSON.stringify(new URL('../index.js', import.meta.url))};
      const note = (what) => appendFileSync(${JSON.stringify(notes)}, what + (isMainThread ? ' main;' : ' thread;'));
      export const runners = withHooks(
        { a: { thread: true, run: () => note('run') } },
        { around: [(_, next) => (note('around'), next())], start: () => note('start'), stop: () => note('stop') },
      );`,
    );
    const tracker = await fakeTracker();
    const worker = await startWorker(tracker, file);
    tracker.session.tasks([taskOf({ type: 'a' })]);
    await eventually(() => tracker.results.length === 1);
    await worker.drain();
    expect(readFileSync(notes, 'utf8')).toBe('start main;start thread;around thread;run thread;stop thread;stop main;');
  });

  it('a misspelt hook is refused', () => {
    expect(() => withHooks(idle, { onStart: idle.a } as object)).toThrow(/onStart: there is no such option/);
  });
});

it('Postpone ends the attempt as a sleep until its time', async () => {
  const at = Date.now() + 3_600_000;
  const result = await resultOf({ a: throwing(new Postpone(new Date(at), 'status 429')) });
  expect(result).toMatchObject({ ...ended('SLEEPS', 'status 429'), retry_at: at });
});
