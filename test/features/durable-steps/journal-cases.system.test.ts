// System parts: none.
// The conformance cases of durable runs and of what they use, for Node.js. The other libraries run them with the rest of that suite.
import { fileURLToPath } from 'node:url';
import { durableCases } from '../../harness/libraries/conformance/durable-cases.ts';
import { handlerCases } from '../../harness/libraries/conformance/handler-cases.ts';
import { partCases } from '../../harness/libraries/conformance/part-cases.ts';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';

const program = fileURLToPath(new URL('../../harness/libraries/conformance/node-program.js', import.meta.url));

describeConformance(
  {
    name: 'Node.js',
    program: () => [process.execPath, program],
    transport: 'stream',
    abilities: ['durable', 'step-timeouts', 'batches', 'outcomes'],
  },
  [...durableCases, ...partCases, ...handlerCases],
);
