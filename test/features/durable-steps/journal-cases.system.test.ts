// System parts: none.
// The journal cases of the conformance suite for Node.js. The other libraries run them with the rest of that suite.
import { fileURLToPath } from 'node:url';
import { durableCases } from '../../harness/libraries/conformance/durable-cases.ts';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';

const program = fileURLToPath(new URL('../../harness/libraries/conformance/node-program.js', import.meta.url));

describeConformance(
  {
    name: 'Node.js',
    program: () => [process.execPath, program],
    transport: 'stream',
    abilities: ['durable', 'step-timeouts'],
  },
  durableCases,
);
