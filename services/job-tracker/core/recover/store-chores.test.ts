import { expect, it } from 'vitest';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { StoreChores } from './store-chores.ts';

it('warns of a chore that keeps failing, logs it once, and stops when it works', async () => {
  let failure: Error | undefined = new Error('cannot delete from table "block"');
  const logged: string[] = [];
  const chores = new StoreChores({
    store: { indexArrivals: () => (failure === undefined ? Promise.resolve() : Promise.reject(failure)) },
    log: { ...silentLogger, warn: (event: string) => logged.push(event) },
    clock: { monotonic: () => 0 },
    isMine: () => true,
  } as unknown as ConstructorParameters<typeof StoreChores>[0]);
  const actions = new Map<number, () => void>();
  chores.start((periodMs, action) => actions.set(periodMs, action));
  const round = async (): Promise<unknown> => {
    actions.get(1_000)?.();
    await new Promise((resolve) => setImmediate(resolve));
    return chores.warnings;
  };
  expect([await round(), await round()]).toEqual([[], []]);
  expect(await round()).toEqual([{ reason: 'CHORE_FAILS', message: expect.stringMatching(/searches.*table "block"/) }]);
  expect(logged).toEqual(['store.failed']);
  failure = undefined;
  expect(await round()).toEqual([]);
});
