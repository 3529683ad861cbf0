// Cases for `runPart`.
import { expect } from 'vitest';
import type { Case } from './case.ts';
import type { Operation } from './step-script.ts';

export const partCases: Case[] = [
  {
    name: 'runs that call a job of their own group need no second slot, and get its typed result',
    needs: ['batches'],
    setup: { slots: 1 },
    play: async (stage) => {
      const tasks = ['caller-1', 'caller-2', 'caller-3'];
      for (const task of tasks) await stage.submit(task, { do: 'call', text: 'return', count: 0 });
      for (const task of tasks) expect(await stage.ended(task)).toBe('SUCCEEDED: 42');
    },
  },
  {
    name: 'a called job that fails ends its caller without a retry, unless that catches the error',
    needs: ['batches', 'outcomes'],
    play: async (stage) => {
      const retries = { max_retry_times: 2, retry_policy: { delay: 1 } };
      const end = await stage.run('uncaught', { do: 'call', text: 'fail', count: 0 }, retries);
      expect(end).toMatch(/^FAILED: .*part uncaught-part failed: .*41/);
      expect([stage.count('start', 'uncaught'), stage.count('start', 'uncaught-part')]).toEqual([1, 1]);
      expect(await stage.run('catcher', { do: 'call', text: 'fail', count: 1 })).toBe('SUCCEEDED: caught catcher-part');
    },
  },
  {
    name: 'a durable run calls each job once, and gets its result or failure again after a sleep',
    needs: ['durable'],
    play: async (stage) => {
      const script: Operation[] = [
        { op: 'part', name: 'called-once', text: 'return' },
        { op: 'try', ops: [{ op: 'part', name: 'failed-once', text: 'fail' }], handler: [] },
        { op: 'sleep', name: 'nap', ms: 200 },
      ];
      stage.overrule('durable-caller');
      expect(await stage.run('durable-caller', { script }, { type: 'steps' })).toBe('SUCCEEDED: 41,caught');
      expect(['durable-caller', 'called-once', 'failed-once'].map((task) => stage.count('start', task))).toEqual([
        2, 1, 1,
      ]);
    },
  },
];
