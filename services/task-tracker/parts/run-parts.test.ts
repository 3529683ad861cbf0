import { describe, expect, it } from 'vitest';
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../shared/ids.ts';
import { settle, VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { Outcome } from '../run/outcome.ts';
import type { OwnerCalls } from './owner-calls.ts';
import type { PartsOwner } from './parts-owner.ts';
import { RunParts } from './run-parts.ts';
import { StepNews } from './step-news.ts';

const accepted: SubmitResult = { outcome: 'SUBMIT_OUTCOME_ACCEPTED' };
const refused = (reason: string): SubmitResult => ({ outcome: 'SUBMIT_OUTCOME_REJECTED', reason, message: 'no' });

/** A run whose owner gives these answers, and then accepts everything. Its parts ended in these states. */
function open(answers: SubmitResult[] = [], states: string[] = [], more: Partial<PartsOwner> = {}) {
  const sent: { name: string; parent: string }[][] = [];
  let hasWaited = false;
  const run = { attempt: 1, state: 'INSTANCE_STATE_EXECUTING' };
  const instances = states.map((state, i) => ({
    instance_id: `i${i}`,
    job: { task_id: String(i + 1) },
    state,
    message: `result ${i + 1}`,
  }));
  const tracker = {
    'AdminService/ListNodes': () => ({ nodes: ['a', 'b', 'a'].map((id, running) => ({ node_id: id, running })) }),
    'AdminService/ListInstances': ({ states: asked = [] }: { states?: string[] }) => ({
      instances: instances.filter(({ state }) => asked.length === 0 || asked.includes(state)).toReversed(),
      next_page_token: '',
    }),
    'AdminService/GetInstance': () => ({ instance: { job: { node_group: 'g' }, ...run } }),
    'JobService/SubmitJobs': ({ jobs }: { jobs: Buffer[] }) => {
      const parts = jobs.map(decodeJob);
      sent.push(parts.map(({ task_id, parent }) => ({ name: task_id, parent: parent?.instance_id ?? '' })));
      return { results: parts.map(() => answers.shift() ?? accepted) };
    },
  };
  const time = { ms: 0 };
  const calls = {
    news: new StepNews(),
    clock: { sleep: () => Promise.resolve(), monotonic: () => time.ms },
    call: async (_: AbortSignal, name: keyof typeof tracker, request: never) => tracker[name](request),
  } as unknown as OwnerCalls;
  const instanceId = newId();
  const owner: PartsOwner = {
    instanceId,
    fencingToken: 7,
    nodeGroup: 'g',
    isPart: false,
    repeats: '',
    root: { task_id: 'task' },
    warn: () => undefined,
    signal: new AbortController().signal,
    onWaiting: () => (hasWaited = true),
    ...more,
  };
  return { parts: new RunParts(owner, calls), calls, owner, run, sent, time, instanceId, hasWaited: () => hasWaited };
}

/** Returns parts with the names 1, 2, 3 and so on. */
const numbered = (length: number): { name: string }[] => Array.from({ length }, (_, i) => ({ name: String(i + 1) }));

const names = (sent: { name: string }[][]): string[][] => sent.map((batch) => batch.map(({ name }) => name));

describe('RunParts', () => {
  it.each([
    ['g', 'mail', 1],
    ['shop:g', 'mail', 1],
    ['g', 'g', 0],
    ['shop:g', 'g', 0],
    ['shop:g', 'shop:g', 0],
  ])('in group %s, parts that name the group %s get %i warnings', async (nodeGroup, node_group, count) => {
    const warnings: string[] = [];
    const { parts } = open([], [], { nodeGroup, warn: (text) => void warnings.push(text) });
    await parts.add(['a', 'b'].map((name) => ({ name, node_group })));
    expect(warnings).toEqual(Array<unknown>(count).fill(expect.stringContaining('node_group mail does not apply')));
  });

  it.each([{ attempt: 2 }, { state: 'INSTANCE_STATE_LOST' }, { state: 'INSTANCE_STATE_READY' }])(
    'ends the wait of an attempt that the tracker has given up (%j)',
    async (stored) => {
      const { parts, run } = open([], ['INSTANCE_STATE_SUCCEEDED'], { attempt: 1 });
      expect(await parts.wait()).toMatchObject({ failed: 0 });
      Object.assign(run, stored);
      await expect(parts.wait()).rejects.toMatchObject({ reason: 'PARENT_OVER' });
    },
  );

  it('adds parts under their names, and none of a list in which one has no name', async () => {
    const { parts, sent, instanceId } = open();
    expect(await parts.add([{ name: 'Berlin' }])).toBe(1);
    await expect(parts.add([...numbered(200), {} as never])).rejects.toThrow('a part has no name');
    await expect(parts.add([{} as never].values())).rejects.toThrow('a part has no name');
    expect(sent).toEqual([[{ name: 'Berlin', parent: instanceId }]]);
  });

  it('sends many parts in batches, from any source', async () => {
    const { parts, sent } = open();
    const source = async function* () {
      for (const part of numbered(2_500)) yield await Promise.resolve(part);
    };
    expect(await parts.add(source())).toBe(2_500);
    expect(sent.map((batch) => batch.length)).toEqual(Array.from({ length: 20 }, () => 125));
    expect(names(sent).flat()).toEqual(Array.from({ length: 2_500 }, (_, i) => String(i + 1)));
  });

  it.each([0, 125, 250, 375])('fails if any call in flight is refused, after %i accepted parts', async (before) => {
    const { parts } = open([...Array.from({ length: before }, () => accepted), refused('PARENT_OVER')]);
    await expect(parts.add(numbered(500))).rejects.toMatchObject({ reason: 'PARENT_OVER' });
  });

  it('sends the parts of a slow source as they come, and stops reading it when the run is cancelled', async () => {
    const stop = new AbortController();
    const { parts, sent, time } = open([], [], { signal: stop.signal });
    const source = function* (): Generator<{ name: string }> {
      for (time.ms = 100; time.ms < 100_000; time.ms += 100) {
        if (time.ms === 500) stop.abort(new Error('cancelled'));
        yield { name: String(time.ms / 100) };
      }
    };
    await expect(parts.add(source())).rejects.toThrow('cancelled');
    expect(names(sent)).toEqual([
      ['1', '2'],
      ['3', '4'],
    ]);
    expect(time.ms).toBe(500);
  });

  it('sends only those again that may be accepted later', async () => {
    const { parts, sent } = open([accepted, refused('LOADING'), refused('TOO_MANY_CALLS')]);
    await parts.add(numbered(3));
    expect(names(sent)).toEqual([
      ['1', '2', '3'],
      ['2', '3'],
    ]);
    await expect(open([refused('INSTANCE_ID_CONFLICT')]).parts.add(numbered(1))).rejects.toThrow('a name of its own');
    await expect(open([refused('PARENT_OVER')]).parts.add(numbered(1))).rejects.toMatchObject({
      reason: 'PARENT_OVER',
    });
    await expect(open().parts.add([{ name: 'a', payload: 5 as never }])).rejects.toThrow('payload is 5');
  });

  it('counts what did not succeed, and reads the results', async () => {
    const { parts, hasWaited } = open([], ['INSTANCE_STATE_SUCCEEDED', 'INSTANCE_STATE_FAILED']);
    const { failed, results } = await parts.wait();
    expect([failed, hasWaited()]).toEqual([1, true]);
    const read = [];
    for await (const part of results()) read.push(part);
    expect(read).toEqual([
      { name: '1', instanceId: 'i0', succeeded: true, result: 'result 1', truncated: false },
      { name: '2', instanceId: 'i1', succeeded: false, result: 'result 2', truncated: false },
    ]);
  });

  it('lists its parts when the tracker reports on them, and otherwise ever more rarely', async () => {
    const clock = new VirtualClock();
    const news = new StepNews();
    let [lists, isLive] = [0, true];
    const call = (): Promise<object> => (
      lists++,
      Promise.resolve({ instances: isLive ? [{}] : [], next_page_token: '' })
    );
    const { owner } = open();
    let hasEnded = false;
    void new RunParts(owner, { clock, news, call } as unknown as OwnerCalls).wait().then(() => (hasEnded = true));
    await settle();
    await clock.advance(600_000);
    expect(lists).toBeLessThan(20);
    isLive = false;
    news.take([
      {
        parent: owner.instanceId,
        instance_id: '',
        state: 'INSTANCE_STATE_UNSPECIFIED',
        message: '',
        end_cause: 'END_CAUSE_UNSPECIFIED',
      },
    ]);
    await settle();
    expect(hasEnded).toBe(true);
  });

  it('waits for a run that returns without waiting, which fails with its parts', async () => {
    expect(open().parts.finish('done')).toBeUndefined();
    const good = open([], ['INSTANCE_STATE_SUCCEEDED']);
    await good.parts.add(numbered(1));
    expect(await good.parts.finish('done')).toBe('done');
    expect(good.parts.finish('done')).toBeUndefined();
    const hasty = open([], ['INSTANCE_STATE_LOST']);
    void hasty.parts.add(numbered(1));
    expect(await hasty.parts.finish('done')).toEqual(Outcome.failed('1 part did not succeed'));
    const refusing = open([refused('INVALID_ARGUMENT')]);
    void refusing.parts.add(numbered(1));
    await expect(refusing.parts.finish('done')).rejects.toThrow('part 1 was refused');
    const bad = open([], ['INSTANCE_STATE_LOST']);
    await bad.parts.add(numbered(1));
    expect(await bad.parts.finish('done')).toEqual(Outcome.failed('1 part did not succeed'));
  });
});
