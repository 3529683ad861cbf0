import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { openFailStore } from '../../shared/failstore/fail-store.ts';
import { newId } from '../../shared/ids.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { eventually } from '../../test/kit/eventually.ts';
import { type FakeTrackerForWorkers, taskOf } from '../../test/kit/fake-tracker-for-workers.ts';
import { cleanUp, fakeTracker, folder, gate, keepStreamThread, startWorker } from '../../test/kit/worker.ts';

beforeAll(keepStreamThread);
afterEach(cleanUp);

/** Restarts the tracker on its port, as a new process would be. */
async function restart(tracker: FakeTrackerForWorkers): Promise<void> {
  const port = Number(tracker.address.split(':')[1]);
  const before = tracker.sessions.length;
  tracker.stop();
  await eventually(() => tracker.start(port).then(() => true));
  await eventually(() => tracker.sessions.length > before && tracker.session.granted > 0);
}

/** Returns the entries that an ended process left in the node's FailStore, by kind. */
function stored(dataDir: string, nodeId: string): { kind: string; incarnation: string }[] {
  const store = openFailStore({
    dir: join(dataDir, 'task-tracker', 'g'),
    nodeId,
    incarnation: newId(),
    maxBytes: 1e8,
    log: silentLogger,
  });
  try {
    return store.pending(0, 10_000);
  } finally {
    store.close();
  }
}

describe('results', () => {
  it('are kept until acked, and sent again on a new stream', async () => {
    const tracker = await fakeTracker({ acksResults: false });
    const held = gate();
    await startWorker(tracker, { default: held.runner, quick: () => 'q' });
    const [long, quick] = [taskOf({}), taskOf({ type: 'quick' })];
    tracker.session.tasks([long, quick]);
    await eventually(() => tracker.results.length === 1);
    await restart(tracker);
    const { session } = tracker;
    expect(session.inventory).toContainEqual({
      instance_id: long.instance_id,
      attempt: 1,
      finished: false,
      added_parts: false,
    });
    expect(session.inventory).toContainEqual({
      instance_id: quick.instance_id,
      attempt: 1,
      finished: true,
      added_parts: false,
    });
    expect(session.results).toMatchObject([{ instance_id: quick.instance_id, message: 'q' }]);
    // The run went on all the time and occupies its slot.
    expect(session.granted).toBe(3);
    tracker.options.acksResults = true;
    held.open();
    await eventually(() => session.results.length === 2);
    await restart(tracker);
    await eventually(() => tracker.session.inventory?.length === 1);
    expect(tracker.session.inventory?.[0]?.instance_id).toBe(quick.instance_id);
  });

  it('are sent again when refused for now, but not when refused for good', async () => {
    const answers = ['REFUSAL_REASON_LOADING', 'REFUSAL_REASON_NOT_OWNER', 'REFUSAL_REASON_STALE'] as const;
    let asked = 0;
    const tracker = await fakeTracker({ refuse: () => answers[asked++] });
    await startWorker(tracker, () => 'r');
    tracker.session.tasks([taskOf({})]);
    await eventually(() => tracker.results.length === 3);
    tracker.session.tasks([taskOf({})]);
    await eventually(() => tracker.results.length === 4);
    expect(new Set(tracker.results.slice(0, 3).map((result) => result.instance_id)).size).toBe(1);
    await restart(tracker);
    expect(tracker.session.inventory).toEqual([]);
  });

  it('go to the FailStore after a second without an ack, and a new incarnation delivers them before it accepts work', async () => {
    const dataDir = folder();
    const tracker = await fakeTracker({ acksResults: false });
    const first = await startWorker(tracker, () => 'mine', { dataDir, nodeId: 'n1' });
    const task = taskOf({});
    tracker.session.tasks([task]);
    await eventually(() => tracker.results.length === 1);
    await first.drain(0);
    expect(tracker.session.goodbye).toBe(false);
    tracker.options.acksResults = true;
    const second = await startWorker(tracker, () => 'other', { dataDir, nodeId: 'n1' });
    const { session } = tracker;
    expect(session.hello?.predecessors).toEqual([first.incarnation]);
    expect(session.inventory).toEqual([
      { instance_id: task.instance_id, attempt: 1, finished: true, added_parts: false },
    ]);
    expect(session.results).toMatchObject([
      { instance_id: task.instance_id, incarnation: first.incarnation, message: 'mine' },
    ]);
    expect(session.order.indexOf('results')).toBeLessThan(session.order.indexOf('slots'));
    await second.drain(0);
    expect(session.goodbye).toBe(true);
    expect(stored(dataDir, 'n1')).toEqual([]);
  });

  it('are delivered before the Goodbye, also for a task that comes with the last ack of a shutdown', async () => {
    const tracker = await fakeTracker({ acksResults: false });
    const events: string[] = [];
    const log = { ...silentLogger, info: (event: string) => void events.push(event) };
    const worker = await startWorker(tracker, () => undefined, { deliverMs: 30_000, log });
    const { session } = tracker;
    session.tasks([taskOf({})]);
    await eventually(() => session.results.length === 1);
    const drained = worker.drain();
    await eventually(() => session.leaving && events.includes('failstore.stored'));
    tracker.options.acksResults = true;
    const sequence = session.resultFrames[0]?.sequence ?? 0;
    session.send({ tasks: { tasks: [taskOf({})], first_acked: sequence, last_acked: sequence } });
    await drained;
    expect(worker.undelivered).toEqual([]);
    expect(session.results.at(-1)).toMatchObject({ outcome: 'ATTEMPT_OUTCOME_INTERRUPTED' });
    expect(session.goodbye).toBe(true);
  });

  it('are in the FailStore after a second without an ack', async () => {
    const dataDir = folder();
    const tracker = await fakeTracker({ acksResults: false });
    const lines: unknown[] = [];
    const log = { ...silentLogger, info: (event: string, fields?: object) => void lines.push({ event, ...fields }) };
    await startWorker(tracker, () => 'kept', { dataDir, nodeId: 'n1', log });
    tracker.session.tasks([taskOf({})]);
    await eventually(() => lines.some((line) => (line as { event: string }).event === 'failstore.stored'));
    expect(lines).toContainEqual({ event: 'failstore.stored', kind: 'result', count: 1 });
  });

  it('of many finished attempts arrive in chunks of 1,000 with an end mark', async () => {
    const dataDir = folder();
    const tracker = await fakeTracker({ acksResults: false });
    const first = await startWorker(tracker, () => undefined, { dataDir, nodeId: 'n1', workThreads: 2_500 });
    tracker.session.tasks(Array.from({ length: 2_500 }, () => taskOf({})));
    await eventually(() => tracker.results.length === 2_500);
    await first.drain(0);
    await startWorker(tracker, () => undefined, { dataDir, nodeId: 'n1' });
    expect(tracker.session.inventoryChunks).toEqual([1_000, 1_000, 500]);
    await eventually(() => tracker.session.results.length === 2_500);
  });
});

describe('log lines', () => {
  it('reach the tracker by instance and attempt, before the result', async () => {
    const tracker = await fakeTracker();
    await startWorker(tracker, ({ log }) => {
      log.info('one');
      log.error('two\0');
    });
    const task = taskOf({}, { attempt: 3 });
    tracker.session.tasks([task]);
    await eventually(() => tracker.session.lines.length === 2);
    expect(tracker.session.lines).toMatchObject([
      { instance_id: task.instance_id, attempt: 3, level: 'LOG_LEVEL_INFO', text: 'one', truncated: false },
      { instance_id: task.instance_id, attempt: 3, level: 'LOG_LEVEL_ERROR', text: 'two\ufffd' },
    ]);
  });

  it('are numbered after the first ones, with the order to drop all but the newest', async () => {
    const tracker = await fakeTracker();
    await startWorker(tracker, ({ log }) => {
      log.info('é'.repeat(100_000));
      for (let i = 0; i < 30_000; i++) log.info(`line ${i}`);
    });
    tracker.session.tasks([taskOf({})]);
    await eventually(() => tracker.session.lines.at(-1)?.text === 'line 29999');
    const { lines } = tracker.session;
    expect(Buffer.byteLength(lines[0]?.text ?? '')).toBeLessThanOrEqual(65_536);
    expect(lines[0]).toMatchObject({ truncated: true, text: expect.stringMatching(/é… \[truncated\]$/) });
    expect(lines[9_999]).toMatchObject({ text: 'line 9998', tail_number: 0 });
    expect(lines.slice(10_000).filter((line) => line.tail_number === 0)).toEqual([]);
    expect(lines.at(-1)).toMatchObject({ tail_number: 20_001 });
    expect(Math.max(...lines.map((line) => line.drop_through))).toBe(9_009);
  });

  it('have objects as JSON, before or after their text', async () => {
    const tracker = await fakeTracker();
    await startWorker(tracker, ({ log }) => {
      log.info({ order: 1 }, 'shipped');
      log.info('shipped', { order: 2n, error: new Error('late') });
      log.info([1, 2]);
      log.info(new URL('https://shop.example/'));
      log.info('item', 0);
    });
    tracker.session.tasks([taskOf({})]);
    await eventually(() => tracker.session.results.length === 1);
    // A short run's lines come with its result.
    expect(tracker.session.logFrames).toEqual([]);
    expect(tracker.session.results[0]?.logs.map(({ text }) => text)).toEqual([
      'shipped {"order":1}',
      'shipped {"order":"2","error":"Error: late"}',
      '[1,2]',
      'https://shop.example/',
      'item',
    ]);
  });

  it('are sent again without an ack, on a new stream and by a new incarnation', async () => {
    const dataDir = folder();
    const tracker = await fakeTracker({ acksLogs: false });
    const first = await startWorker(tracker, ({ log }) => log.info('kept'), { dataDir, nodeId: 'n1' });
    // Only a first attempt sends its lines with its result.
    tracker.session.tasks([{ ...taskOf({}), attempt: 2 }]);
    await eventually(() => tracker.session.lines.length === 1);
    await restart(tracker);
    await eventually(() => tracker.session.lines.length === 1);
    await first.drain(0);
    expect(stored(dataDir, 'n1').map(({ kind }) => kind)).toEqual(['lines']);
    tracker.options.acksLogs = true;
    const second = await startWorker(tracker, () => undefined, { dataDir, nodeId: 'n1' });
    await eventually(() => tracker.session.lines.length === 1);
    await second.drain(0);
    expect(stored(dataDir, 'n1')).toEqual([]);
  });
});

describe('progress', () => {
  it('is reported by its newest value', async () => {
    const tracker = await fakeTracker();
    const held = gate();
    await startWorker(tracker, async (context) => {
      for (let i = 0; i <= 500; i++) context.progress(i / 1_000, `step ${i}`);
      await held.runner(context);
    });
    const task = taskOf({});
    tracker.session.tasks([task]);
    await eventually(() => tracker.session.progress.at(-1)?.text === 'step 500');
    expect(tracker.session.progress.at(-1)).toEqual({
      instance_id: task.instance_id,
      attempt: 1,
      progress: 0.5,
      text: 'step 500',
    });
    expect(tracker.session.progress.length).toBeLessThan(500);
    held.open();
  });
});

describe('the node id', () => {
  it('is by default one that no other process of the folder uses', async () => {
    const dataDir = folder();
    const tracker = await fakeTracker();
    const [first, second] = [
      await startWorker(tracker, () => undefined, { dataDir }),
      await startWorker(tracker, () => undefined, { dataDir }),
    ];
    expect(first.nodeId).not.toBe(second.nodeId);
    await first.drain(0);
    // While the second worker scans the first one's FailStore, that name is not free.
    await eventually(async () => {
      const next = await startWorker(tracker, () => undefined, { dataDir });
      if (next.nodeId !== first.nodeId) await next.drain(0);
      return next.nodeId === first.nodeId;
    });
    expect(readdirSync(join(dataDir, 'task-tracker', 'g'))).toEqual(
      expect.arrayContaining([first.nodeId, second.nodeId]),
    );
  });
});
