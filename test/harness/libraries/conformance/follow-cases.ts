// Cases in which the id of a submit is not, or not yet, that of a run.
import { expect } from 'vitest';
import { newId } from '../../../../shared/ids.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

const idleJob = (stage: Stage, task_id: string, text: string) => ({
  task_id,
  node_group: `${stage.group}-idle`,
  type: 'obey',
  payload: JSON.stringify({ do: 'return', text }),
});

export const followCases: readonly Case[] = [
  {
    name: 'the id of a submit leads to its run: that of a duplicate, and one that arrives late',
    needs: ['waits'],
    setup: { slots: 2 },
    play: async (stage) => {
      const { client } = stage;
      const first = await client.submit(idleJob(stage, 'twice', 'first'));
      const duplicate = (await client.submit(idleJob(stage, 'twice', 'second'))).instance_id;
      expect(await stage.run('status', { do: 'follow', text: duplicate, count: 1 })).toBe(
        `SUCCEEDED: ${first.instance_id}`,
      );
      expect(await stage.run('cancel', { do: 'follow', text: duplicate, count: 2 })).toBe(
        'SUCCEEDED: INSTANCE_NOT_FOUND',
      );
      await stage.begin('wait', { do: 'follow', text: duplicate, count: 0 });
      expect(await stage.finishWaits('wait')).toBe('SUCCEEDED: first');

      // As the relay of an outbox does, the test submits the job after the call has begun.
      const [read, cancelled, awaited] = [newId(), newId(), newId()];
      await stage.begin('early-status', { do: 'follow', text: read, count: 1 });
      await client.submit({ ...idleJob(stage, 'read', 'late'), instance_id: read });
      expect(await stage.ended('early-status')).toBe(`SUCCEEDED: ${read}`);
      await stage.begin('early-cancel', { do: 'follow', text: cancelled, count: 2 });
      await client.submit({ ...idleJob(stage, 'cancelled', 'late'), instance_id: cancelled });
      expect(await stage.ended('early-cancel')).toBe('SUCCEEDED: true');
      expect((await client.get(cancelled)).state).toBe('INSTANCE_STATE_CANCELLED');
      await stage.begin('early-wait', { do: 'follow', text: awaited, count: 0 });
      await client.submit({ ...idleJob(stage, 'awaited', 'late'), instance_id: awaited });
      expect(await stage.finishWaits('early-wait')).toBe('SUCCEEDED: late');

      const unknown = [0, 1].map((count) => stage.run(`unknown-${count}`, { do: 'follow', text: newId(), count }));
      expect(await Promise.all(unknown)).toEqual(unknown.map(() => 'SUCCEEDED: INSTANCE_NOT_FOUND'));
    },
  },
];
