import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { cleanUp, folder, keepStreamThread } from '../../test/kit/worker.ts';
import { type Runners, TaskTracker, type TaskTrackerOptions } from './index.ts';

beforeAll(keepStreamThread);
afterEach(cleanUp);

const options: TaskTrackerOptions = { trackers: ['127.0.0.1:1'], nodeGroup: 'g', runners: () => undefined };

describe('the options of a worker', () => {
  it('are checked all at once', () => {
    const wrong = { nodeGroup: 'a b', workThreads: 0, graceMs: -1, nodeId: '' } as unknown as TaskTrackerOptions;
    expect(() => new TaskTracker(wrong)).toThrow(
      expect.objectContaining({
        reason: 'CONFIG_INVALID',
        message: expect.stringMatching(
          /trackers:[^]*nodeGroup: "a b"[^]*nodeId:[^]*runners: is missing[^]*workThreads: 0[^]*graceMs: -1/,
        ),
      }),
    );
  });

  it.each([[['http://127.0.0.1:7401']], [['nohost']], ['127.0.0.1:7401']])('name JobTrackers, not %j', (trackers) => {
    const wrong = { ...options, trackers } as TaskTrackerOptions;
    expect(() => new TaskTracker(wrong)).toThrow(/^trackers: .*host:port/);
  });

  it('are refused when their names are unknown', () => {
    const wrong = { ...options, grace: '2s', nonsense: true } as TaskTrackerOptions;
    expect(() => new TaskTracker(wrong)).toThrow(
      expect.objectContaining({
        reason: 'CONFIG_INVALID',
        message: 'grace: there is no such option (did you mean graceMs?)\nnonsense: there is no such option',
      }),
    );
  });

  it.each<[string, Runners, RegExp]>([
    ['an empty table', {}, /there is no runner/],
    ['a value that is no function', { a: 5, b: { run: 'x' } } as unknown as Runners, /a is neither[^]*b is neither/],
    [
      'a thread without a module',
      { a: { run: () => undefined, thread: true } },
      /a asks for a thread of its own, which needs the runners as a module/,
    ],
  ])('runners: %s', async (_what, runners, message) => {
    await expect(new TaskTracker({ ...options, runners }).start()).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    ['is missing', undefined, /there is no such file: \//],
    ['does not parse', 'export const runners = {', /cannot be loaded/],
    ['exports nothing', 'export const other = 1;', /exports no runners/],
  ])('a module that %s', async (_what, text, message) => {
    const file = join(folder(), 'runners.mjs');
    if (text !== undefined) writeFileSync(file, text);
    await expect(new TaskTracker({ ...options, runners: file }).start()).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.stringMatching(message),
    });
  });

  it('may name a tracker that is away: who waits for the connection learns that the worker has left', async () => {
    const worker = new TaskTracker({ ...options, dataDir: folder() });
    await worker.start();
    const connected = worker.connected;
    await worker.drain();
    await expect(connected).rejects.toMatchObject({ reason: 'CANCELLED' });
  });

  it('make start() reject when the folder of the FailStore cannot be created', async () => {
    const file = join(folder(), 'file');
    writeFileSync(file, '');
    const worker = new TaskTracker({ ...options, dataDir: file });
    await expect(worker.start()).rejects.toMatchObject({
      reason: 'STORE_FAILED',
      message: expect.stringContaining('choose another data folder'),
    });
    await expect(worker.closed).rejects.toMatchObject({ reason: 'STORE_FAILED' });
  });
});
