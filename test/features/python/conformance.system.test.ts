// System parts: python.
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.js';
import { sized } from '../../kit/sized.js';
import { systemPart } from '../../kit/system-parts.js';
import type { Ability } from '../../harness/libraries/conformance/case.js';
import { describeConformance } from '../../harness/libraries/conformance/suite.js';
import { pythonFolder } from '../../harness/libraries/programs.js';

const program = join(packageRoot, 'test/harness/libraries/conformance/program.py');
// Python would otherwise replace the locale C by UTF-8.
const env = { PYTHONPATH: pythonFolder, PYTHONUTF8: '0', PYTHONCOERCECLOCALE: '0' };
const abilities: Ability[] = [
  'outcomes',
  'checkpoints',
  'inputs',
  'logs',
  'parts',
  'batches',
  'names',
  'submit-many',
  'periods',
  'tls',
  'submit',
  'json-jobs',
  'slots',
  'grace',
  'mark-done',
  'restarts',
  'waits',
  'durable',
];

for (const kind of sized(['processes'], ['processes', 'threads']))
  describeConformance({
    name: `the Python library with ${kind}`,
    program: () => [systemPart('python'), '-S', '-B', program, kind],
    env,
    transport: 'json',
    abilities: [...abilities, kind === 'processes' ? 'kills' : 'abandons'],
  });

describeConformance({
  name: "Python's typed jobs on the application's loop",
  program: () => [systemPart('python'), '-S', '-B', program, 'app'],
  env,
  transport: 'json',
  abilities: [
    'outcomes',
    'checkpoints',
    'inputs',
    'logs',
    'periods',
    'tls',
    'slots',
    'grace',
    'names',
    'batches',
    'typed',
    'durable',
    'step-timeouts',
  ],
});
