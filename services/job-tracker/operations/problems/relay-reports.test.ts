import { beforeEach, expect, it } from 'vitest';
import { GroupSet } from '../../../../shared/access/group-set.ts';
import { Catalog } from '../../store/catalog/catalog.ts';
import type { CatalogRow, CatalogStore } from '../../store/catalog/catalog-store.ts';
import { relayFindings, type RelayReportDeps, reportRelay, retireOutbox } from './relay-reports.ts';

const minuteMs = 60_000;
let now: number;
let deps: RelayReportDeps;

beforeEach(() => {
  const rows = new Map<string, CatalogRow>();
  const store: Partial<CatalogStore> = {
    findEntry: async (_kind, name) => rows.get(name),
    putEntry: async (row) => Boolean(rows.set(row.name, row)),
    listStamps: async () => [{ kind: 'relay-report', stamp: JSON.stringify([...rows.values()]) }],
    listEntries: async () => [...rows.values()],
    deleteEntry: async (_kind, name) => rows.delete(name),
  };
  now = 1_800_000_000_000;
  const clock = { now: () => now };
  deps = { clock, catalog: new Catalog(store as CatalogStore, clock) };
});

const report = (
  state: { refused?: number; oldest_age?: number; node_groups?: string[] },
  name = 'relay',
  groups = ['*'],
): Promise<void> =>
  reportRelay(
    deps,
    { database: 'db:5432/shop', refused: 0, oldest_age: 0, node_groups: [], ...state },
    name,
    new GroupSet(groups),
  );
const kinds = async (isSettled = true): Promise<string[]> =>
  (await relayFindings(deps, isSettled)).map(({ kind }) => kind);

it('finds refused rows and rows that have waited for 5 minutes, until a report has none', async () => {
  await report({ oldest_age: 5 * minuteMs - 1 });
  expect(await kinds()).toEqual([]);
  await report({ refused: 2, oldest_age: 5 * minuteMs });
  expect(await relayFindings(deps, true)).toMatchObject([
    { kind: 'OUTBOX_REFUSED', subject: 'db:5432/shop', count: 2 },
    { kind: 'OUTBOX_OLD', subject: 'db:5432/shop' },
  ]);
  await report({});
  expect(await kinds()).toEqual([]);
});

it('misses a relay after 40 s and until its outbox is retired, but not right after a takeover', async () => {
  await report({ refused: 1 });
  now += 39_000;
  expect(await kinds()).toEqual(['OUTBOX_REFUSED']);
  now += 1_000;
  expect(await kinds(false)).toEqual(['OUTBOX_REFUSED']);
  expect(await kinds()).toEqual(['OUTBOX_REFUSED', 'RELAY_GONE']);
  now += 30 * 24 * 60 * minuteMs;
  expect(await kinds()).toEqual(['OUTBOX_REFUSED', 'RELAY_GONE']);
  await expect(retireOutbox(deps.catalog, 'db:5432/other')).rejects.toMatchObject({ reason: 'NOT_FOUND' });
  await retireOutbox(deps.catalog, 'db:5432/shop');
  expect(await kinds()).toEqual([]);
});

it('lets no other token hide the refused rows of a running relay, and follows a relay to its new token', async () => {
  await report({ refused: 1 });
  await report({}, 'other');
  expect(await kinds()).toEqual(['OUTBOX_REFUSED']);
  now += minuteMs;
  await report({}, 'other');
  expect(await kinds()).toEqual([]);
  now += minuteMs;
  expect(await kinds()).toEqual(['RELAY_GONE']);
});

it('gives the problems to the groups of the token, and lets no token of other groups end them', async () => {
  const found = async (): Promise<string[]> =>
    (await relayFindings(deps, true)).map(({ kind, node_group: group }) => `${kind} ${group}`);
  await report({ refused: 1, node_groups: ['b'] }, 'relay', ['a', 'shop-*']);
  expect(await found()).toEqual(['OUTBOX_REFUSED a', 'OUTBOX_REFUSED shop-*']);
  await report({ node_groups: ['a', 'shop-eu'] });
  now += minuteMs;
  await report({}, 'other', ['b', 'shop-*']);
  expect(await found()).toEqual(['RELAY_GONE a']);
});

it('lets any relay of its database replace a report that was stored without groups', async () => {
  const stored = { caller: 'gateway', database: 'db:5432/shop', at: now - minuteMs, refused: 0, oldestAgeMs: 0 };
  await deps.catalog.put('relay-report', JSON.stringify([stored.caller, stored.database]), stored, undefined);
  expect(await kinds()).toEqual(['RELAY_GONE']);
  await report({}, 'relay', ['shop']);
  expect(await kinds()).toEqual([]);
});
