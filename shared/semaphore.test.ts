import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Semaphore } from './semaphore.ts';

it('runs two at once and the others in their order, passes over one that stops, and goes on after a failure', async () => {
  const semaphore = new Semaphore(2);
  const begun = new Map<string, (error: Error) => void>();
  const stop = new AbortController();
  const run = (name: string, { signal } = new AbortController()): Promise<unknown> =>
    semaphore
      .run(() => new Promise((_, reject) => void begun.set(name, reject)), signal)
      .catch((error: unknown) => error);
  const stopped = [run('a'), run('b'), run('c', stop), run('d'), run('e')][2];
  stop.abort('cancelled');
  expect([await stopped, ...begun.keys()]).toEqual(['cancelled', 'a', 'b']);
  begun.get('b')?.(new Error('failed'));
  await setImmediate();
  expect([...begun.keys()]).toEqual(['a', 'b', 'd']);
  for (const name of ['a', 'd']) begun.get(name)?.(new Error('failed'));
  await setImmediate();
  void run('f');
  void run('g');
  expect([...begun.keys()]).toEqual(['a', 'b', 'd', 'e', 'f']);
});
