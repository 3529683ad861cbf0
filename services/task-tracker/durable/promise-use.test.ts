import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { PromiseUse } from './promise-use.ts';

it.each<[string, boolean, (loser: Promise<unknown>) => unknown]>([
  ['is left alone', false, () => undefined],
  ['is awaited again', true, async (loser) => String(await loser)],
  ['is returned by an async function', true, async (loser) => loser],
  ['gets a callback', true, (loser) => loser.then(String)],
])('the loser of a race that %s is pending: %s', async (_, isPending, useAgain) => {
  const [use, other] = [new PromiseUse(() => undefined), new PromiseUse(() => undefined)];
  const loser = use.watch(new Promise(() => undefined));
  await Promise.race([loser.then(String), other.watch(Promise.resolve())]);
  useAgain(loser);
  await setImmediate();
  expect(use.isPending).toBe(isPending);
});
