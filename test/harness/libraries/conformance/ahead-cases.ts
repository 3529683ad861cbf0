// Cases for short tasks that are sent ahead of a free slot.
import { expect } from 'vitest';
import type { Instance } from '../../../../services/job-client/index.ts';
import { eventually } from '../../../kit/eventually.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

/** Enough that the ends of one call make room for a task ahead, however slow the machine is. */
const slots = 4;
const [short, long] = [{ do: 'return', text: 'ok' }, { do: 'hold' }];
const times = (count: number, action: object = short): object[] => Array.from({ length: count }, () => action);

/** Submits the actions in one call, as the tasks NAME-NUMBER. */
async function submit(stage: Stage, name: string, actions: readonly object[]): Promise<void> {
  const jobOf = (action: object, at: number): Parameters<Stage['client']['submit']>[0] => ({
    ...stage.nameOf(`${name}-${at}`),
    type: 'obey',
    payload: JSON.stringify(action),
  });
  await stage.client.submitMany(actions.map(jobOf));
}

async function runsIn(stage: Stage, state: 'READY' | 'EXECUTING', limit = slots + 1): Promise<Instance[]> {
  const states = [`INSTANCE_STATE_${state}` as const];
  return (await stage.client.list({ node_group: stage.group, states, page_size: limit })).instances;
}

/** Keeps the worker busy until it has more runs than slots. */
async function untilAhead(stage: Stage, name: string): Promise<void> {
  let bursts = 0;
  await eventually(async () => {
    if ((await runsIn(stage, 'READY')).length === 0) await submit(stage, `${name}${bursts++}`, times(100));
    return (await runsIn(stage, 'EXECUTING')).length > slots;
  });
}

const attemptsOf = (runs: readonly Instance[]): Set<number> => new Set(runs.map(({ attempt }) => attempt));

export const aheadCases: Case[] = [
  {
    name: 'takes short tasks ahead, keeps to its slots, and returns those behind long ones as no attempt',
    needs: ['slots'],
    setup: { slots },
    play: async (stage) => {
      await untilAhead(stage, 'warm');
      await submit(stage, 'mixed', [...times(40), ...times(slots, long), ...times(20)]);
      const holding = times(slots).map((_, at) => `mixed-${40 + at}`);
      for (const task of holding) await stage.ticks(task, 1);
      await stage.until(async () => (await runsIn(stage, 'EXECUTING')).length === slots);
      const left = await runsIn(stage, 'READY', 100);
      expect(attemptsOf(left)).toEqual(new Set([0]));
      expect(left.filter(({ job }) => stage.count('start', job?.task_id ?? '') > 0)).toEqual([]);

      for (const task of holding) stage.release(task);
      for (const task of ['mixed-44', 'mixed-63']) {
        expect(await stage.ended(task)).toBe('SUCCEEDED: ok');
        expect([(await stage.get(task)).attempt, stage.count('start', task)]).toEqual([1, 1]);
      }
    },
  },
  {
    name: 'leaves no task ahead behind at a shutdown',
    needs: ['slots', 'grace'],
    isLong: true,
    setup: { slots },
    play: async (stage) => {
      await untilAhead(stage, 'warm');
      await submit(stage, 'backlog', times(1_000));
      await stage.stopWorker('SIGTERM');
      expect(await runsIn(stage, 'EXECUTING')).toEqual([]);
      stage.startWorker();
      expect(await stage.ended('backlog-999')).toBe('SUCCEEDED: ok');
      expect(stage.count('start', 'backlog-999')).toBe(1);
    },
  },
];
