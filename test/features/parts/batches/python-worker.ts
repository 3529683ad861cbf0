import { join } from 'node:path';
import { packageRoot } from '../../../../shared/package-root.ts';
import { python } from '../../../harness/libraries/programs.ts';
import type { Subject } from './table.ts';

export function pythonWorker(path: string): Subject['start'] {
  return ({ consoleUrl, folder }) => {
    const worker = python(join(packageRoot, path), consoleUrl, folder);
    return (fault) => {
      worker.child.kill(fault === 'kill' ? 'SIGKILL' : 'SIGTERM');
      return worker.exited;
    };
  };
}
