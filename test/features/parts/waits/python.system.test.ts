import { it } from 'vitest';
import { pythonWorker } from './python-worker.js';
import { expectColumn, faults, type Row, table } from './table.js';

/** A retry in Python cannot keep the checkpoint of a run with parts. It needs force, and replays from the top. */
const needsForce = (style: string): boolean => style.startsWith('saves');

const rows = Object.fromEntries(
  Object.entries<Row>(table)
    // Each part needs a name in Python.
    .filter(([style]) => style !== 'replaysUnnamed')
    .map(([style, row]) => [style, needsForce(style) ? { ...row, verdicts: `${row.verdicts.slice(0, 3)}.` } : row]),
);

const start = pythonWorker('test/features/parts/waits/styles.py');

it.each(faults)('the styles of waiting for parts in Python, with the fault: %s', (fault) =>
  expectColumn(fault, { rows, start, needsForce }),
);
