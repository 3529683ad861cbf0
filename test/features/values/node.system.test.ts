// System parts: postgres.
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { describeValues } from '../../harness/libraries/values/suite.ts';

const program = join(packageRoot, 'dist/test/harness/libraries/values/node-program.js');

describeValues({ name: 'Node.js', program: () => [process.execPath, program], transport: 'grpc' }, [
  'sqlite',
  'postgres',
]);
