import { expect, it } from 'vitest';
import { afterRewind, rewindRecordOf } from './rewinds.ts';

it('the lost time reaches to the last tracker that has left the former server', () => {
  const event = { noticedAt: 200, lastCommitAt: 100, epoch: 1_000, loss: 'certain' } as const;
  const late = afterRewind(afterRewind(undefined, event), { ...event, lostUntil: 900 });
  expect(rewindRecordOf(afterRewind(late, event))).toMatchObject({
    noticedAt: 200,
    losses: [{ lastCommitAt: 100, noticedAt: 900 }],
  });
});

it('a routine move leaves the report of a restore as it is', () => {
  const event = { noticedAt: 200, lastCommitAt: 100, epoch: 1_000, loss: 'certain' } as const;
  const moved = afterRewind(afterRewind(undefined, event), { ...event, noticedAt: 300, loss: 'unlikely' });
  expect(rewindRecordOf(moved).losses).toEqual([{ noticedAt: 200, lastCommitAt: 100, isCertain: true }]);
});
