import { beforeEach, expect, it } from 'vitest';
import { policyText } from '../../../services/job-tracker/store/common/policy-text.ts';
import {
  type JournalChange,
  type PassMessages,
  type SendMessage,
} from '../../../services/job-tracker/store/journal-store.ts';
import type { Save } from '../../../services/job-tracker/store/run-state-store.ts';
import { derivedId, newId } from '../../../shared/ids.ts';
import type { JournalChunk } from '../../../shared/workflow/journal-chunks.ts';
import { defaultPolicy, finish, OpenStore, save, sleep, type StoreFixture, t0 } from './fixture.ts';

export const chunk = (number: number, results = '["€"]'): JournalChunk => ({ number, records: `[${number}]`, results });

export function saveJournal(id: string, sequence: number, value: string, change: Partial<JournalChange>): Save {
  return save(id, sequence, value, { journal: { buildsOn: 0, chunks: [], received: [], ...change } });
}

export function message(id: string, messageId: string, values: Partial<SendMessage> = {}): SendMessage {
  return {
    kind: 'message',
    partition: 0,
    nodeGroup: 'group',
    id,
    name: 'item',
    messageId,
    value: messageId,
    at: t0 + 5,
    ...values,
  };
}

/** Chunks and messages. */
export function journals(fixture: () => StoreFixture): void {
  let [open, id, seq] = [undefined as unknown as OpenStore, '', 0];
  beforeEach(async () => {
    [open, id] = [await OpenStore.of(fixture().connect()), derivedId('run', t0)];
    seq = await open.running({ id });
  });
  const chunks = (of = id): Promise<JournalChunk[]> => open.store.status.listChunks(of, 1, 9, true);
  const unread = async (of = id, ...names: string[]): Promise<string[]> =>
    (await open.store.status.listMessages(of, names, 0, 9)).rows.map(({ value }) => value);
  const send = async (...all: SendMessage[]): Promise<unknown[]> =>
    (await open.commit(all)).map((each) => 'result' in each && each.result);
  const received = [{ name: 'item', message_id: 'a' }];

  passedMessages(fixture);

  it('stores chunks, receipts and the mark only with a new save of the current attempt that has no gap', async () => {
    const policy = policyText({ ...defaultPolicy, marks: { hasChunks: true } });
    const change = { chunks: [chunk(1)], received, policy };
    await open.commit([message(id, 'a'), save(id, 2, 'first')]);
    const refused = [
      { ...saveJournal(id, 3, 'x', change), fence: 2 },
      saveJournal(id, 2, 'x', change),
      saveJournal(id, 4, 'x', { ...change, buildsOn: 3 }),
    ];
    expect(await open.commit(refused)).toMatchObject([{ isCurrent: false }, { isCurrent: true }, { hasGap: true }]);
    expect([await chunks(), await unread()]).toEqual([[], ['a']]);
    expect(await open.one(saveJournal(id, 5, '', { ...change, buildsOn: 2 }))).toEqual({
      kind: 'save',
      isCurrent: true,
    });
    expect([await chunks(), await unread()]).toEqual([[chunk(1)], []]);
    expect(await open.store.status.findInstance({ id })).toMatchObject({
      marks: { hasChunks: true },
      runState: { checkpoint: 'first' },
    });
  });

  it('replaces a chunk, and lists chunks in pages, with or without results', async () => {
    const large = [1, 2, 3].map((number) => chunk(number, 'x'.repeat(1_100_000)));
    await open.commit([saveJournal(id, 1, 'a', { chunks: [chunk(1)] }), saveJournal(id, 2, 'b', { chunks: large })]);
    expect((await chunks()).map(({ results }) => results.length)).toEqual([1_100_000, 1_100_000]);
    expect(await open.store.status.listChunks(id, 2, 3, false)).toEqual([chunk(2, ''), chunk(3, '')]);
  });

  it('keeps messages in order, and knows their ids after their receipt and the end', async () => {
    const all = [
      message(id, 'b'),
      message(id, 'a'),
      message(id, 'a', { name: 'other' }),
      message(id, 'b'),
      message(id, 'b', { nodeGroup: 'foreign' }),
    ];
    expect(await send(...all)).toEqual(['stored', 'stored', 'stored', 'known', 'refused']);
    expect([await unread(id, 'item'), await unread()]).toEqual([
      ['b', 'a'],
      ['b', 'a', 'a'],
    ]);
    await open.commit([saveJournal(id, 1, 'x', { received }), finish(seq)]);
    expect([await send(message(id, 'a'), message(id, 'c')), await unread(id, 'item')]).toEqual([
      ['known', 'refused'],
      ['b'],
    ]);
  });

  it('takes 1,000 unread messages, and one more for each receipt', async () => {
    const results = await send(message(id, 'a'), ...Array.from({ length: 1_000 }, (_, n) => message(id, `m${n}`)));
    expect(results.slice(-2)).toEqual(['stored', 'full']);
    await open.one(saveJournal(id, 1, 'x', { received }));
    expect(await send(message(id, 'y'), message(id, 'z'))).toEqual(['stored', 'full']);
  });

  it.each(['before', 'after'])('lets no run sleep through a message that comes %s its sleep', async (when) => {
    const both = [message(id, 'a'), sleep(seq, t0 + 60_000)];
    await open.commit(when === 'before' ? both : both.toReversed());
    expect((await open.store.status.findInstance({ id }))?.dueAt).toBeLessThan(t0 + 60_000);
  });

  it.each(['purge', 'erasure'])('gives a retry a copy, which outlasts the %s of the earlier run', async (how) => {
    const saved = saveJournal(id, 1, 'x', { chunks: [chunk(1)], received });
    await open.commit([message(id, 'a'), message(id, 'b'), saved, finish(seq, { next: { state: 'FAILED' } })]);
    const again = newId();
    await open.admitted({ id: again, runState: { checkpoint: '', signals: {}, earlier: { id } } });
    await (how === 'purge' ? open.store.purge(t0 + 60_000, 9) : open.store.erase([id]));
    expect([await chunks(), await unread()]).toEqual([[], []]);
    expect((await open.store.status.findInstance({ id: again }))?.runState).toEqual({ checkpoint: '', signals: {} });
    expect([await chunks(again), await unread(again), await send(message(again, 'a'))]).toEqual([
      [chunk(1)],
      ['b'],
      ['known'],
    ]);
  });
}

/** Messages that go to the next run of a task. */
function passedMessages(fixture: () => StoreFixture): void {
  it('moves unread messages only from the current attempt to the run behind it, and both know their ids', async () => {
    const open = await OpenStore.of(fixture().connect());
    const { status } = open.store;
    const [id, nextId, otherId] = [newId(), newId(), newId()];
    const seq = await open.running({ id, taskId: 'digest' });
    await open.admitted({ id: nextId, taskId: 'digest' });
    await open.admitted({ id: otherId, taskId: 'other' });
    const received = [{ name: 'item', message_id: 'a' }];
    await open.commit([...['a', 'c', 'b'].map((each) => message(id, each)), saveJournal(id, 1, 'x', { received })]);
    const policy = policyText({ ...defaultPolicy, passesMessages: 'successor' });
    const pass: PassMessages = { kind: 'passMessages', partition: 0, nodeGroup: 'group', id, fence: 1, nextId, policy };
    const refused = await open.commit([
      { ...pass, fence: 2 },
      { ...pass, nextId: otherId },
    ]);
    expect(refused).toMatchObject([{ applied: false }, { applied: false }]);
    expect(await status.countMessages(id)).toEqual({ unread: 2, received: 1 });

    await open.commit([pass, message(id, 'd'), pass, finish(seq)]);
    expect(await status.countMessages(id)).toEqual({ unread: 0, received: 4 });
    expect((await status.listMessages(nextId, [], 0, 9)).rows.map(({ value }) => value)).toEqual(['c', 'b', 'd']);
    expect(await status.findInstance({ id: nextId })).toMatchObject({
      passesMessages: true,
      runState: { signals: {} },
    });
    const again = ['a', 'b', 'e'].map((each) => message(nextId, each, { earlierIds: [id] }));
    expect(await open.commit(again)).toMatchObject([{ result: 'known' }, { result: 'known' }, { result: 'stored' }]);
  });
}
