// System parts: python.
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { pythonFolder } from '../../harness/libraries/programs.ts';
import { describeValues } from '../../harness/libraries/values/suite.ts';
import { storesFor } from '../../kit/sized.ts';
import { systemPart } from '../../kit/system-parts.ts';

const program = join(packageRoot, 'test/harness/libraries/values/program.py');

describeValues(
  {
    name: 'Python',
    program: () => [systemPart('python'), '-S', '-B', program],
    env: { PYTHONPATH: pythonFolder },
    transport: 'json',
  },
  storesFor('sqlite'),
);
