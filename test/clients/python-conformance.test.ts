// System parts: python.
import { join } from 'node:path';
import { packageRoot } from '../../shared/package-root.js';
import { sized } from '../kit/sized.js';
import { systemPart } from '../kit/system-parts.js';
import type { Ability } from './conformance/case.js';
import { describeConformance } from './conformance/suite.js';
import { pythonFolder } from './programs.js';

const program = join(packageRoot, 'test/clients/conformance/program.py');
const abilities: Ability[] = [
  'outcomes',
  'checkpoints',
  'inputs',
  'logs',
  'parts',
  'periods',
  'tls',
  'submit',
  'json-jobs',
  'slots',
  'grace',
  'older-server',
];

for (const kind of sized(['processes'], ['processes', 'threads']))
  describeConformance({
    name: `the Python library with ${kind}`,
    program: () => [systemPart('python'), '-S', '-B', program, kind],
    env: { PYTHONPATH: pythonFolder },
    transport: 'json',
    abilities: [...abilities, kind === 'processes' ? 'kills' : 'abandons'],
  });

describeConformance({
  name: "Python's typed jobs on the application's loop",
  program: () => [systemPart('python'), '-S', '-B', program, 'app'],
  env: { PYTHONPATH: pythonFolder },
  transport: 'json',
  abilities: ['outcomes', 'checkpoints', 'inputs', 'logs', 'periods', 'tls', 'slots', 'grace'],
});
