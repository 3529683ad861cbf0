// Cases for the feed of a run.
import { expect } from 'vitest';
import { feedOf } from '../../read-feed.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';
import type { Operation } from './step-script.ts';

const feedOfTask = (stage: Stage, task: string): Promise<string[]> => feedOf(stage.client, stage.nameOf(task));
const numbered = (count: number, text: string): string[] =>
  Array.from({ length: count }, (_, number) => JSON.stringify(`${number} ${text}`));

/** Waits until the feed of a task has so many items, and returns their cursors. */
async function firstCursors(stage: Stage, task: string, count: number): Promise<string[]> {
  const cursors: string[] = [];
  for await (const { cursor } of stage.client.followFeed(stage.nameOf(task))) if (cursors.push(cursor) === count) break;
  return cursors;
}

export const feedCases: Case[] = [
  {
    name: 'emitted values arrive while the run goes on, and its last ones before its end',
    needs: ['feeds'],
    play: async (stage) => {
      await stage.begin('emitter', { do: 'emit', text: 'Grüße "👍"\n', count: 3 });
      await firstCursors(stage, 'emitter', 4);
      stage.release('emitter');
      expect(await feedOfTask(stage, 'emitter')).toEqual([
        'begin 1',
        ...numbered(3, 'Grüße "👍"\n'),
        '"last"',
        'end SUCCEEDED',
      ]);
    },
  },
  {
    name: 'emit refuses a value above 64 KiB and an attempt above 16 MiB without a retry, and keeps all before that',
    needs: ['feeds'],
    play: async (stage) => {
      const text = 'x'.repeat(65_000);
      const wide = { do: 'emit', text: text + text, count: 1 } as const;
      expect(await stage.run('wide', wide, { max_retry_times: 1 })).toMatch(/^FAILED: .*limit is 64 KiB/);
      expect(await Array.fromAsync(stage.client.followFeed(stage.nameOf('wide')))).toMatchObject([
        { message: expect.stringContaining('limit is 64 KiB') },
      ]);
      expect(await stage.run('long-feed', { do: 'emit', text, count: 300 })).toMatch(/^FAILED: .*more than 16 MiB/);
      const feed = (await feedOfTask(stage, 'long-feed')).map((item) => item.replace(text, 'x'));
      expect(feed).toEqual(['begin 1', ...numbered(258, 'x'), 'end FAILED']);
    },
  },
  {
    name: 'each try of a step has its mark, a replay emits nothing, and code outside of steps may not emit',
    needs: ['feeds', 'durable'],
    play: async (stage) => {
      const [a, b] = [{ op: 'emit', text: 'a' } as const, { op: 'emit', text: 'b' } as const];
      const script: Operation[] = [
        { op: 'step', name: 'plan', ops: [a] },
        { op: 'sleep', name: 'nap', ms: 200 },
        { op: 'step', name: 'llm', ops: [a, b], fails: 1, retries: 1 },
      ];
      stage.overrule('emitting-agent');
      await stage.submit('emitting-agent', { script }, { type: 'steps' });
      const oneTry = [expect.stringMatching(/^begin [23] llm$/), 'llm: "a"', 'llm: "b"'];
      expect(await feedOfTask(stage, 'emitting-agent')).toEqual([
        'begin 1 plan',
        'plan: "a"',
        ...oneTry,
        'begin 2 llm',
        ...oneTry,
        'end SUCCEEDED',
      ]);
      const caught = [{ op: 'try', ops: [a], handler: [] }];
      stage.overrule('emits-outside');
      expect(await stage.run('emits-outside', { script: caught }, { type: 'steps' })).toMatch(
        /^FAILED: .*only inside a step/,
      );
      expect(await feedOfTask(stage, 'emits-outside')).toEqual(['end FAILED']);
    },
  },
  {
    name: 'the library follows a feed from a cursor, live and after its end',
    needs: ['feeds', 'waits'],
    setup: { slots: 2 },
    play: async (stage) => {
      await stage.begin('source', { do: 'emit', text: 'v', count: 2 });
      const [{ instance_id: id }, cursors] = [await stage.get('source'), await firstCursors(stage, 'source', 2)];
      await stage.begin('live', { do: 'read', text: `${id} ${cursors[1]}` });
      stage.release('source');
      expect(await stage.ended('live')).toBe('SUCCEEDED: 1 v,last,end SUCCEEDED');
      expect(await stage.run('later', { do: 'read', text: `${id} ` })).toBe(
        'SUCCEEDED: begin 1,0 v,1 v,last,end SUCCEEDED',
      );
      expect(await stage.run('bad', { do: 'read', text: `${id} x` })).toMatch(/^FAILED: .*after is "x"/);
    },
  },
  {
    name: 'values whose answer was lost are sent again and read once, and a reader outlasts that outage',
    needs: ['feeds', 'waits'],
    setup: { slots: 2, hasProxy: true, usesGateway: true },
    play: async (stage) => {
      await stage.begin('source', { do: 'emit', text: 'v', count: 1 });
      await stage.begin('reader', { do: 'read', text: `${(await stage.get('source')).instance_id} ` });
      stage.proxy.fault = 'drop';
      stage.release('source');
      await stage.silent('source');
      const { hits } = stage.proxy;
      await stage.until(() => stage.proxy.hits >= hits + 4);
      stage.proxy.fault = undefined;
      expect(await stage.ended('source')).toBe('SUCCEEDED: released');
      expect(await stage.ended('reader')).toBe('SUCCEEDED: begin 1,0 v,last,end SUCCEEDED');
    },
  },
];
