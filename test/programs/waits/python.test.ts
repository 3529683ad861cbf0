import { join } from 'node:path';
import { it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.js';
import { python } from '../../clients/programs.js';
import { expectColumn, faults, type Row, type Subject, table } from './table.js';

/** A retry in Python cannot keep the checkpoint of a run with parts. It needs force, and replays from the top. */
const needsForce = (style: string): boolean => style.startsWith('saves');

const rows = Object.fromEntries(
  Object.entries<Row>(table)
    // Each part needs a name in Python.
    .filter(([style]) => style !== 'replaysUnnamed')
    .map(([style, row]) => [style, needsForce(style) ? { ...row, verdicts: `${row.verdicts.slice(0, 3)}.` } : row]),
);

const start: Subject['start'] = ({ consoleUrl, folder }) => {
  const worker = python(join(packageRoot, 'test/programs/waits/styles.py'), consoleUrl, folder);
  return (fault) => {
    worker.child.kill(fault === 'kill' ? 'SIGKILL' : 'SIGTERM');
    return worker.exited;
  };
};

it.each(faults)('the styles of waiting for parts in Python, with the fault: %s', (fault) =>
  expectColumn(fault, { rows, start, needsForce }),
);
