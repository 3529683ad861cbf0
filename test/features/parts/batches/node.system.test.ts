import { it } from 'vitest';
import { expectColumn, faults, nodeWorker } from './table.ts';
import { rows } from './rows.ts';

it.each(faults)('the styles of runParts in Node.js, with the fault: %s', (fault) =>
  expectColumn(fault, { rows, start: nodeWorker(new URL('styles.js', import.meta.url)) }),
);
