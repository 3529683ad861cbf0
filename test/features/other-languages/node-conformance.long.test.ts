import { fileURLToPath } from 'node:url';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';

describeConformance({
  name: 'the Node.js library',
  program: () => [
    process.execPath,
    fileURLToPath(new URL('../../harness/libraries/conformance/node-program.js', import.meta.url)),
  ],
  transport: 'stream',
  abilities: [
    'operates',
    'outcomes',
    'typed',
    'checkpoints',
    'inputs',
    'parts',
    'batches',
    'names',
    'periods',
    'tls',
    'submit',
    'waits',
    'feeds',
    'slots',
    'grace',
    'mark-done',
    'restarts',
  ],
});
