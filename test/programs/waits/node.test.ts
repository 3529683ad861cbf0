import { it } from 'vitest';
import { expectColumn, faults, type Subject, table } from './table.js';

const start: Subject['start'] = (site) => {
  const worker = site.startWorker(new URL('styles.js', import.meta.url));
  return (fault) => {
    if (fault === 'kill') worker.kill();
    return worker.stop();
  };
};

it.each(faults)('the styles of waiting for parts in Node.js, with the fault: %s', (fault) =>
  expectColumn(fault, { rows: table, start }),
);
