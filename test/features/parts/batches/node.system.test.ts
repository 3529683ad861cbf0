import { it } from 'vitest';
import { expectColumn, faults, nodeWorker } from './table.js';
import { rows } from './rows.js';

it.each(faults)('the styles of runParts in Node.js, with the fault: %s', (fault) =>
  expectColumn(fault, { rows, start: nodeWorker(new URL('styles.js', import.meta.url)) }),
);
