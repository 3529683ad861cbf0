import { expect, it } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import { type LogFields, type Logger, silentLogger } from '../../../shared/log/logger.ts';
import { FailStoreLines } from './line-store.ts';
import { FailStoreResults } from './result-store.ts';

it.each([
  ['results', (store: FailStore, log: Logger) => new FailStoreResults(store, log)],
  ['log lines', (store: FailStore, log: Logger) => new FailStoreLines(store, 1_000, log)],
])('a FailStore that refuses %s is logged once, and again when it accepts them', (_name, create) => {
  const lines: LogFields[] = [];
  const record: Logger['info'] = (event, fields) => void lines.push({ event, ...fields });
  let refusals = 3;
  const put = (): void => {
    if (refusals-- > 0) throw new LtsError('FAIL_STORE_FULL', 'full');
  };
  const store = { put, pending: () => [] } as unknown as FailStore;
  const kept = create(store, { ...silentLogger, info: record, error: record });
  expect(Array.from({ length: 5 }, () => kept.keep([{}]))).toEqual([false, false, false, true, true]);
  expect(lines).toMatchObject([
    { event: 'failstore.failed', error: { reason: 'FAIL_STORE_FULL' } },
    { event: 'failstore.stored', outageMs: expect.any(Number), failures: 3 },
    { event: 'failstore.stored' },
  ]);
  expect(lines[2]).not.toHaveProperty('outageMs');
});
