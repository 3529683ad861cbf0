import { beforeEach, expect, it } from 'vitest';
import { Catalog } from '../catalog/catalog.js';
import type { CatalogRow, CatalogStore } from '../store/catalog-store.js';
import { relayFindings, type RelayReportDeps, reportRelay } from './relay-reports.js';

const minuteMs = 60_000;
let now: number;
let deps: RelayReportDeps;

beforeEach(() => {
  const rows = new Map<string, CatalogRow>();
  const store: Partial<CatalogStore> = {
    findEntry: async (_kind, name) => rows.get(name),
    putEntry: async (row) => Boolean(rows.set(row.name, row)),
    deleteEntry: async (_kind, name) => rows.delete(name),
  };
  now = 1_800_000_000_000;
  const clock = { now: () => now };
  deps = { clock, catalog: new Catalog(store as CatalogStore, clock) };
});

const report = (state: { refused?: number; oldest_age?: number }, caller = 'relay'): Promise<void> =>
  reportRelay(deps, { database: 'db:5432/shop', refused: 0, oldest_age: 0, ...state }, caller);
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

it('misses a relay after 40 s and for a day, but not right after a takeover', async () => {
  await report({ refused: 1 });
  now += 39_000;
  expect(await kinds()).toEqual(['OUTBOX_REFUSED']);
  now += 1_000;
  expect(await kinds(false)).toEqual(['OUTBOX_REFUSED']);
  expect(await kinds()).toEqual(['OUTBOX_REFUSED', 'RELAY_GONE']);
  now += 24 * 60 * minuteMs;
  expect(await kinds()).toEqual([]);
  expect(await kinds(false)).toEqual([]);
});

it('lets no other token hide the refused rows of a running relay, and follows a relay to its new token', async () => {
  await report({ refused: 1 });
  await report({}, 'other');
  expect(await kinds()).toEqual(['OUTBOX_REFUSED']);
  now += minuteMs;
  await report({}, 'other');
  expect(await kinds()).toEqual([]);
});
