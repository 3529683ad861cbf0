// System parts: python.
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { sized } from '../../kit/sized.ts';
import { systemPart } from '../../kit/system-parts.ts';
import type { Ability } from '../../harness/libraries/conformance/case.ts';
import { describeConformance } from '../../harness/libraries/conformance/suite.ts';
import { pythonFolder } from '../../harness/libraries/programs.ts';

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
  'feeds',
  'durable',
  'operates',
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
    'feeds',
    'operates',
  ],
});
