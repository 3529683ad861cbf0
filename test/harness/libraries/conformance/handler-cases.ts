// Cases for the handlers that a worker announces.
import { expect } from 'vitest';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

const vm = { type: 'vm' };

/** Submits a run that sleeps after its step, and returns its id once it does. */
async function sleeping(stage: Stage, task: string): Promise<string> {
  stage.overrule(task);
  stage.restartsAttempts(task);
  await stage.submit(task, { do: 'sleep', text: `"${task}" é` }, vm);
  await stage.until(async () => {
    const { state, attempt } = await stage.get(task);
    return state === 'INSTANCE_STATE_WAITING' && attempt > 0;
  });
  return (await stage.get(task)).instance_id;
}

async function cleansUp(stage: Stage): Promise<void> {
  const id = await sleeping(stage, 'tenant');
  const handler = `cancel:${id}`;
  // A hook may see the sleep as an end without an error.
  const done = stage.count('done', 'tenant');
  await stage.client.cancel(id);
  await stage.submit('tenant', { do: 'return', text: 'next' }, vm);
  await stage.ticks(handler, 5);
  expect([stage.count('done', 'tenant'), (await stage.get('tenant')).ended_at]).toEqual([done, 0]);
  stage.release(handler);
  expect(await stage.ended(handler)).toMatch(/^SUCCEEDED/);
  expect(await stage.ended('tenant')).toBe('SUCCEEDED: next');
  expect(stage.handled(id)).toEqual([`CANCELLED tenant "tenant" é 9007199254740993 none`]);
  await expect(stage.client.retry({ instance_id: id, nothing_undone: true })).rejects.toThrow('may have undone');
}

async function handlesFailure(stage: Stage): Promise<void> {
  await stage.submit('doomed', { do: 'fail', text: 'no quota' }, vm);
  expect(await stage.ended('doomed')).toMatch(/^FAILED/);
  const { instance_id: id } = await stage.get('doomed');
  stage.release(`failure:${id}`);
  await stage.until(() => stage.count('done', `failure:${id}`) > 0);
  expect(stage.handled(id)).toEqual([`FAILED doomed no quota 9007199254740993 none`]);
  await expect(stage.client.retry({ instance_id: id, nothing_undone: true })).rejects.toThrow('may have undone');
}

async function skipsHandler(stage: Stage): Promise<void> {
  const id = await sleeping(stage, 'kept');
  expect(await stage.run('skips', { do: 'skip', text: id })).toBe('SUCCEEDED: skipped');
  expect(await stage.ended('kept')).toMatch(/^CANCELLED/);
  // This run would wait for a handler.
  expect(await stage.run('kept', { do: 'return', text: 'next' }, vm)).toBe('SUCCEEDED: next');
  expect(stage.handled(id)).toEqual([]);
}

export const handlerCases: Case[] = [
  {
    name: 'a cancel handler gets payload and steps, and the next run waits for it',
    needs: ['durable'],
    play: cleansUp,
  },
  { name: 'a failure handler needs no entry, and says that it undoes work', needs: ['durable'], play: handlesFailure },
  { name: 'a cancel of the library can skip the handler', needs: ['durable'], play: skipsHandler },
];
