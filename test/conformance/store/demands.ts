import { expect, it } from 'vitest';
import { policyText } from '../../../services/job-tracker/store/common/policy-text.ts';
import { demandOf } from '../../../services/job-tracker/store/demand.ts';
import { ruleOf, type StoredRule } from '../../../services/job-tracker/store/placement-rule.ts';
import type { RunPolicy } from '../../../services/job-tracker/store/queue-rows.ts';
import { endOfOrder, keyOf, startOfOrder } from '../../../services/job-tracker/store/ready-key.ts';
import type { Admit } from '../../../services/job-tracker/store/transitions.ts';
import { newId } from '../../../shared/ids.ts';
import {
  admit,
  defaultPolicy,
  finish,
  fireRun,
  OpenStore,
  promote,
  release,
  retry,
  start,
  t0,
  type StoreFixture,
} from './fixture.ts';
import { saveJournal } from './journals.ts';

/** Searches for ready rows that some workers can run behind many rows that only others run. */
export function demands(fixture: () => StoreFixture): void {
  const opened = () => OpenStore.of(fixture().connect());
  const ofType = (type: string, priority = 100) => admit({ taskId: `${type} ${priority}`, type, priority });

  it('reports which types the next ready rows need, stretch by stretch', async () => {
    const open = await opened();
    await open.commit([
      ...[3, 1, 2].map((priority) => ofType('slow', priority)),
      ofType('a "b" \\, {c}', 1),
      ofType('mail', 4),
      admit({ nodeGroup: 'second', type: 'elsewhere' }),
      admit({ taskId: 'later', type: 'later', dueAt: t0 + 9 }),
    ]);
    const rows = await open.store.readReady('group', undefined, 10);
    const keys = rows.map(({ priority, dueAt, seq }) => ({ priority, dueAt, seq }));
    const told = async (after: number | undefined, count: number) => {
      const found = await open.store.readDemands('group', after === undefined ? undefined : keys[after], count);
      return { ...found, demands: found.demands.toSorted() };
    };
    expect(await told(undefined, 3)).toEqual({ demands: ['a "b" \\, {c}', 'slow'], last: keys[2], more: true });
    expect(await told(2, 1)).toEqual({ demands: ['slow'], last: keys[3], more: true });
    expect(await told(2, 3)).toEqual({ demands: ['mail', 'slow'], last: keys[4], more: false });
    expect(await told(4, 3)).toEqual({ demands: [], last: undefined, more: false });
    expect(await open.store.readDemands('nobody', undefined, 3)).toEqual({ demands: [], last: undefined, more: false });
  });

  it('reads only ready rows of some types, up to a key', async () => {
    const open = await opened();
    const types = ['slow', 'mail', 'slow', 'a "b" \\, {c}', 'mail', 'slow', 'mail'];
    await open.commit(types.map((type, priority) => ofType(type, priority)));
    const rows = await open.store.readReady('group', undefined, 10);
    const chosen = async (after: number | undefined, limit: number, upTo: number, wanted: string[]) => {
      const [from, last] = [after === undefined ? undefined : rows[after], rows[upTo]];
      if (last === undefined) throw new Error('no such row');
      const only = { demands: wanted, upTo: { priority: last.priority, dueAt: last.dueAt, seq: last.seq } };
      const found = await open.store.readReady('group', from, limit, only);
      expect(found).toEqual(rows.filter(({ seq }) => found.some((each) => each.seq === seq)));
      return found.map(({ priority }) => priority);
    };
    expect(await chosen(undefined, 10, 6, ['mail'])).toEqual([1, 4, 6]);
    expect(await chosen(undefined, 2, 6, ['mail', 'a "b" \\, {c}'])).toEqual([1, 3]);
    expect(await chosen(1, 10, 5, ['mail'])).toEqual([4]);
    expect(await chosen(1, 10, 4, ['mail', 'nothing'])).toEqual([4]);
    expect(await chosen(undefined, 10, 6, [])).toEqual([]);
  });

  it('seeks the next ready row of some types, however it has become ready', async () => {
    const open = await opened();
    const of = (type: string) => ({ taskId: type, type });
    await open.commit(Array.from({ length: 20 }, (_, priority) => ofType('a "b" \\, {ü}', priority)));
    await open.commit([admit({ ...of('promoted'), dueAt: t0 + 9 }), promote(t0 + 9)]);
    await open.one(retry(await open.running(of('retried')), t0));
    await open.commit([admit(of('old')), admit({ taskId: 'old', type: 'replacing', replaceOnExist: true })]);
    const running = await open.running(of('first'));
    await open.commit([admit({ taskId: 'first', type: 'freed' }), finish(running)]);
    const [, held = 0] = await open.made(await open.enrolled({ type: 'fired' }), [
      fireRun(t0),
      fireRun(t0 + 1, { held: true }),
    ]);
    await open.commit([release(held), admit({ nodeGroup: 'second', type: 'elsewhere' })]);
    const rows = await open.store.readReady('group', undefined, 100);
    expect(rows).toHaveLength(26);
    const single = [...new Set(rows.map(({ type }) => type))].map((type) => [type]);
    for (const types of [...single, ['fired', 'retried'], ['elsewhere', 'old'], []]) {
      let after = startOfOrder;
      for (const row of rows.filter(({ type }) => types.includes(type))) {
        expect(await open.store.seekReady('group', after, types)).toEqual(keyOf(row));
        after = keyOf(row);
      }
      expect(await open.store.seekReady('group', after, types)).toBeUndefined();
    }
    expect(await open.store.seekReady('nobody', startOfOrder, ['fired'])).toBeUndefined();
  });

  it('tells placements that bind from types, and finds rows by them', async () => {
    const open = await opened();
    const rules: StoredRule[] = [
      { order: 'FIRST' },
      { nodes: ['a "b" \\, {c}', 'ü'], onlyNodes: true },
      { tags: ['gpu'] },
      { order: 'HASH', slot: 3, wait: true },
      {
        resources: [
          ['gpu', 500],
          ['memory', 2 ** 33 * 1_000],
        ],
      },
    ];
    const policies: Partial<RunPolicy>[] = [
      { retry: { law: 'LIST', delays: [1, 2], jitter: 0.25 } },
      ...rules.map((rule) => ({ placement: ruleOf(JSON.stringify(rule)) })),
      { maxLost: 9, placement: ruleOf('{"tags":["gpu"]}') },
      { marks: { unreadBy: ['a'] } },
      { marks: { onlyWaits: true }, placement: ruleOf('{"order":"FIRST"}') },
    ];
    await open.commit(
      policies.map((policy, priority) => ({ ...ofType('mail', priority), policy: { ...defaultPolicy, ...policy } })),
    );
    const rows = await open.store.readReady('group', undefined, 10);
    expect(rows.map(({ policy }) => policy)).toEqual(policies.map((policy) => ({ ...defaultPolicy, ...policy })));
    const demands = rows.map(demandOf);
    expect(new Set(demands).size).toBe(7);
    const found = await open.store.readDemands('group', undefined, 10);
    expect(found.demands.toSorted()).toEqual([...new Set(demands)].toSorted());
    for (const demand of demands) {
      const chosen = await open.store.readReady('group', undefined, 10, { demands: [demand], upTo: endOfOrder });
      expect(chosen).toEqual(rows.filter((row) => demandOf(row) === demand));
    }
  });

  it('finds a row by its present demand, whichever transition has set its policy', async () => {
    const open = await opened();
    const marked: RunPolicy = { ...defaultPolicy, marks: { hasChunks: true } };
    const placed = (tag: string): RunPolicy => ({ ...defaultPolicy, placement: ruleOf(`{"tags":["${tag}"]}`) });
    const running = (type: string, more: Partial<Admit> = {}) => open.running({ taskId: type, type, ...more });
    const retryAs = (seq: number, policy: RunPolicy) =>
      retry(seq, t0, { next: { dueAt: t0, retryTimes: 1, lostTimes: 0, policy } });
    await open.one(retryAs(await running('marked'), marked));
    await open.one(retryAs(await running('unmarked', { policy: marked }), defaultPolicy));
    const [journalId, id, nextId] = [newId(), newId(), newId()];
    const journal = await running('journal', { id: journalId });
    await open.commit([saveJournal(journalId, 1, 'x', { policy: policyText(marked) }), retry(journal, t0)]);
    const first = await running('successor', { id });
    await open.admitted({ id: nextId, taskId: 'successor', type: 'successor' });
    const pass = { kind: 'passMessages', partition: 0, nodeGroup: 'group', id, fence: 1, nextId } as const;
    await open.commit([{ ...pass, policy: policyText(marked) }, finish(first)]);
    await open.enrolled({ policy: placed('replaced') });
    const schedule = await open.enrolled({ policy: placed('schedule'), replaceOnExist: true });
    await open.made(schedule, [fireRun(t0), fireRun(t0 + 1, { policy: placed('run') })]);

    const rows = await open.store.readReady('group', undefined, 10);
    const policies = [marked, defaultPolicy, marked, marked, placed('schedule'), placed('run')];
    expect(rows.map(({ policy }) => policy)).toEqual(policies);
    const found = await open.store.readDemands('group', undefined, 10);
    expect(found.demands.toSorted()).toEqual(rows.map(demandOf).toSorted());
  });

  it('sees every earlier commit, whatever is committed at the same time', async () => {
    const open = await opened();
    const seq = await open.admitted({ type: 'first' });
    await open.commit([start(seq), ofType('second')]);
    const [, { demands: seen }] = await Promise.all([
      open.commit(Array.from({ length: 500 }, (_, priority) => ofType('third', priority))),
      open.store.readDemands('group', undefined, 1_000),
    ]);
    expect(seen).toContain('second');
    expect(seen).not.toContain('first');
  });
}
