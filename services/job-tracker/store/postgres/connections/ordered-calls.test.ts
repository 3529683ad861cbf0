import { expect, it } from 'vitest';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { settle } from '../../../../../test/kit/virtual-clock.ts';
import type { Lane } from './lane.ts';
import { type CallKind, OrderedCalls } from './ordered-calls.ts';

interface Stage {
  /** Statements in the order in which they were sent. */
  sent: string[];
  call: (kind: CallKind, ...statements: string[]) => Promise<void>;
  /** Answers these statements at once, and waits for all that follows. */
  answer: (...statements: string[]) => Promise<void>;
  calls: OrderedCalls;
}

function stage(): Stage {
  const sent: string[] = [];
  const answers = new Map<string, () => void>();
  const query = (text: string): Promise<unknown> =>
    new Promise((resolve) => {
      sent.push(text);
      answers.set(text, () => resolve({ rows: [] }));
    });
  const calls = new OrderedCalls({ server: 'there', query } as unknown as Lane, systemClock, 30_000);
  return {
    sent,
    calls,
    call: (kind, ...statements) =>
      calls.run(kind, async (run) => {
        for (const statement of statements) await run(statement);
      }),
    async answer(...statements) {
      for (const statement of statements) (answers.get(statement) as () => void)();
      await settle();
    },
  };
}

it.each<CallKind>(['read', 'alone'])(
  'sends commits behind each other again after a call of the kind %s',
  async (kind) => {
    const { sent, call, answer } = stage();
    void call('commit', 'c0');
    void call(kind, 'between');
    void call('commit', 'c1');
    await answer('c0');
    void call('commit', 'c2');
    await answer('between');
    for (let number = 1; number <= 5; number++) {
      expect(sent.slice(-2)).toEqual([`c${number}`, `c${number + 1}`]);
      await answer(`c${number}`);
      void call('commit', `c${number + 2}`);
    }
  },
);

it('sends a read when the commits before it have ended, and later calls right behind it', async () => {
  const { sent, call, answer } = stage();
  void call('commit', 'all', 'half');
  void call('read', 'one');
  void call('read', 'two');
  void call('commit', 'next');
  await answer('all');
  expect(sent).toEqual(['all', 'half']);
  await answer('half');
  expect(sent).toEqual(['all', 'half', 'one', 'two', 'next']);
});

it('sends nothing beside a call that runs alone', async () => {
  const { sent, call, answer } = stage();
  void call('readAhead', 'before');
  void call('alone', 'take');
  void call('readAhead', 'after');
  expect(sent).toEqual(['before']);
  await answer('before');
  expect(sent).toEqual(['before', 'take']);
  await answer('take');
  expect(sent).toEqual(['before', 'take', 'after']);
});

it('lets no call pass a waiting commit, even at the moment at which its wait ends', async () => {
  const { sent, call, answer } = stage();
  const split = call('commit', 'all', 'half');
  await answer('all');
  void call('commit', 'waits');
  void split.then(() => call('commit', 'later'));
  expect(sent).toEqual(['all', 'half']);
  await answer('half');
  expect(sent).toEqual(['all', 'half', 'waits', 'later']);
});

it('lets the caller of a read act before the caller of the commit behind it, if both answers arrive together', async () => {
  const { call, answer } = stage();
  const acted: string[] = [];
  const read = call('read', 'read').then(async () => {
    for (let steps = 0; steps < 50; steps++) await Promise.resolve();
    acted.push('read');
  });
  const commit = call('commit', 'commit').then(() => acted.push('commit'));
  await answer('read', 'commit');
  await Promise.all([read, commit]);
  expect(acted).toEqual(['read', 'commit']);
});

it('goes on after a call that throws before its first statement', async () => {
  const { sent, call, calls } = stage();
  const broken = calls.run('alone', () => {
    throw new Error('broken');
  });
  void call('commit', 'next');
  await expect(broken).rejects.toThrow('broken');
  expect(sent).toEqual(['next']);
});
