import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { OwnServer, serverFolder } from '../../kit/own-server.ts';
import { storeParent } from '../frame/disk.ts';

/** Starts a worker with the runners of `step-runners.ts`, as users do. */
export function startStepWorker(trackers: readonly string[], nodeGroup: string, number: number): OwnServer {
  const nodeId = `worker-${number}`;
  const folder = serverFolder(`lts-${nodeId}`, storeParent());
  const runners = join(packageRoot, 'dist/test/bench/ours/step-runners.js');
  return new OwnServer({
    name: nodeId,
    command: process.execPath,
    args: [
      join(packageRoot, 'dist/services/cli/main.js'),
      ...['task-tracker', '--group', nodeGroup, '--node-id', nodeId, '--trackers', trackers.join()],
      ...['--runners', runners, '--data-dir', join(folder, 'data')],
    ],
    folder,
    stopSignal: 'SIGTERM',
  });
}
