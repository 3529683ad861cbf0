import { pino } from 'pino';
import { expect, it } from 'vitest';
import { loggerOf, silentLogger } from './logger.ts';

it('keeps the fields of each line in a logger of pino, and leaves its own loggers as they are', () => {
  const lines: unknown[] = [];
  const theirs = pino({ base: { app: 'shop' }, timestamp: false }, { write: (line) => lines.push(JSON.parse(line)) });
  loggerOf(theirs).child({ group: 'g' }).warn('run.failed', { attempt: 2 });
  expect(lines).toEqual([{ level: 40, app: 'shop', group: 'g', event: 'run.failed', attempt: 2 }]);
  expect(loggerOf(silentLogger)).toBe(silentLogger);
});
