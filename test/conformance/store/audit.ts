import { expect, it } from 'vitest';
import type { AuditFilter, AuditRow } from '../../../services/job-tracker/store/audit-store.ts';
import { OpenStore, type StoreFixture, t0 } from './fixture.ts';

const filter = (change: Partial<AuditFilter> = {}): AuditFilter => ({
  ...{ caller: '', method: '', nodeGroup: '', target: '', from: 0, until: 0, before: undefined, limit: 100 },
  ...change,
});

const record = (change: Partial<AuditRow>): Omit<AuditRow, 'seq'> => ({
  ...{ at: t0, jobs: 0, caller: 'anna', via: 'gateway', address: '127.0.0.1:5', method: 'DeleteSchedule' },
  ...{ nodeGroup: 'g', target: 'report', oldValue: '', newValue: '{"a":"ä\\"\'"}', reason: '', message: '' },
  ...{ taskIds: [], runCount: 0 },
  ...change,
});

/** Records of changes, and revoked tokens. */
export function audit(fixture: () => StoreFixture): void {
  it('finds a record by each whole task id, and lists the first five', async () => {
    const { store } = await OpenStore.of(fixture().connect());
    const taskIds = ['a', 'b', 'c', 'd', 'e'.repeat(1_000), '订单 #17%'];
    await store.audit.appendAudit([record({ target: '', taskIds, runCount: 9 })]);
    const found = async (target: string): Promise<AuditRow[]> => (await store.audit.listAudit(filter({ target }))).rows;
    expect(await found('订单 #17%')).toMatchObject([{ taskIds: taskIds.slice(0, 5), runCount: 9 }]);
    expect(await found('订单')).toEqual([]);
  });

  it('keeps records as they are, and lists them by their fields, newest first', async () => {
    const { store } = await OpenStore.of(fixture().connect());
    const rows = [
      record({ target: 'first' }),
      record({ caller: 'ben', at: t0 + 1 }),
      record({ method: 'SubmitJobs', jobs: 12, nodeGroup: 'other', at: t0 + 2 }),
      record({ target: 'last', reason: 'NOT_FOUND', message: 'no', at: t0 + 3 }),
    ];
    await store.audit.appendAudit(rows);
    const places = async (change: Partial<AuditFilter>): Promise<number[]> =>
      (await store.audit.listAudit(filter(change))).rows.map(({ at }) => at - t0);
    const all = await store.audit.listAudit(filter());
    expect(all.rows.map(({ seq: _seq, ...row }) => row)).toEqual(rows.toReversed());
    expect(all.nextBefore).toBeUndefined();
    expect(await places({ caller: 'ben' })).toEqual([1]);
    expect(await places({ method: 'DeleteSchedule', nodeGroup: 'g' })).toEqual([3, 1, 0]);
    expect(await places({ target: 'first' })).toEqual([0]);
    expect(await places({ nodeGroup: 'x,g*' })).toEqual(await places({ nodeGroup: 'g' }));
    expect(await places({ nodeGroup: 'x,y*' })).toEqual([]);
    expect(await places({ from: t0 + 1, until: t0 + 3 })).toEqual([2, 1]);
    const first = await store.audit.listAudit(filter({ limit: 3 }));
    expect(await places({ before: first.nextBefore ?? 0 })).toEqual([0]);
  });

  it('forgets records by their age and by their number', async () => {
    const { store } = await OpenStore.of(fixture().connect());
    await store.audit.appendAudit(Array.from({ length: 10 }, (_, i) => record({ at: t0 + i })));
    expect(await store.audit.forgetAudit(t0 + 2, 100)).toBe(2);
    expect(await store.audit.forgetAudit(t0 + 2, 5)).toBe(3);
    expect((await store.audit.listAudit(filter())).rows.map(({ at }) => at - t0)).toEqual([9, 8, 7, 6, 5]);
  });

  it('keeps revocations, the latest one of a name', async () => {
    const { store } = await OpenStore.of(fixture().connect());
    await store.audit.revoke({ name: 'anna', tokenId: '', revokedAt: t0 });
    await store.audit.revoke({ name: '', tokenId: 'x', revokedAt: t0 + 1 });
    await store.audit.revoke({ name: 'anna', tokenId: '', revokedAt: t0 + 2 });
    const again = (await OpenStore.of(fixture().connect())).store;
    expect(await again.audit.listRevocations()).toEqual([
      { name: 'anna', tokenId: '', revokedAt: t0 + 2 },
      { name: '', tokenId: 'x', revokedAt: t0 + 1 },
    ]);
  });
}
