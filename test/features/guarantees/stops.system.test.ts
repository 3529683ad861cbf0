// System parts: none.
// The cases of the conformance suite about stops and restarts, for Node.js. The long tests run all others.
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { faultCases } from '../../harness/libraries/conformance/fault-cases.ts';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';

describeConformance(
  {
    name: 'Node.js',
    program: () => [process.execPath, join(packageRoot, 'dist/test/harness/libraries/conformance/node-program.js')],
    transport: 'stream',
    abilities: ['grace', 'mark-done', 'restarts'],
  },
  faultCases.filter(({ needs }) => needs?.includes('mark-done') || needs?.includes('restarts')),
);
