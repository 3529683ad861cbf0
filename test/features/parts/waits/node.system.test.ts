import { it } from 'vitest';
import { expectColumn, faults, nodeWorker, table } from './table.js';

const start = nodeWorker(new URL('styles.js', import.meta.url));

it.each(faults)('the styles of waiting for parts in Node.js, with the fault: %s', (fault) =>
  expectColumn(fault, { rows: table, start }),
);
