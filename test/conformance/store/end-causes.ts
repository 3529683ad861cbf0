import { expect, it } from 'vitest';
import { admit, cancel, finish, OpenStore, retry, type StoreFixture, t0 } from './fixture.ts';

/** Tests that the stored cause counts, whatever the message says. */
export function endCauses(fixture: () => StoreFixture): void {
  it.each([
    ['END_CAUSE_TIMED_OUT', 'zu langsam'],
    [undefined, 'timed out after 5 ms'],
  ] as const)('keeps %s beside the message "%s"', async (endCause, message) => {
    const open = await OpenStore.of(fixture().connect());
    const end = { outcome: 'EXCEPTION', message, endCause, truncated: false, startedAt: t0 } as const;
    // The bulk path of SQLite needs at least eight ends.
    const failed = Array.from({ length: 10 }, (_, i) => admit({ taskId: `failed-${i}` }));
    const [retried, cancelled] = [admit({ taskId: 'retried' }), admit({ taskId: 'cancelled' })];
    const seqs: number[] = [];
    for (const run of failed) seqs.push(await open.running(run));
    await open.commit(seqs.map((seq) => finish(seq, { end, next: { state: 'FAILED' } })));
    await open.one(retry(await open.running(retried), t0 + 500, { end }));
    await open.one(cancelled);
    await open.one(cancel({ id: cancelled.id }, { as: { state: 'CANCELLED', message, endCause } }));

    const { status } = open.store;
    for (const { id } of [...failed, retried, cancelled]) {
      const rows = [await status.findInstance({ id }), ...(await status.listAttempts(id))];
      expect(rows).toHaveLength(id === cancelled.id ? 1 : 2);
      for (const row of rows) expect([row?.message, row?.endCause]).toEqual([message, endCause]);
    }
    expect(await open.stateOf(cancelled.id)).toBe('CANCELLED');
  });
}
