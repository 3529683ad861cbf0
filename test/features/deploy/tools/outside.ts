import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { TaskTracker } from '../../../../services/task-tracker/index.ts';
import { serverName } from '../../../../shared/access/access.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { runTool } from './run-tool.ts';

// The users of a deployment, who know only the address of its gateway. `access` is a folder of `lts access init`.

/** Starts a worker of the group `outside`. The list gets the task id of each of its attempts. */
export async function startOutsideWorker(gateway: string, access: string | undefined): Promise<string[]> {
  const ran: string[] = [];
  const worker = new TaskTracker({
    trackers: [gateway],
    ...(access && { access: join(access, 'worker') }),
    nodeGroup: 'outside',
    runners: { note: ({ job }) => void ran.push(job.taskId) },
    dataDir: false,
  });
  onTestFinished(() => worker.drain());
  await worker.start();
  return ran;
}

/** Submits a job for that worker with grpcurl, which learns the contract by reflection. */
export function submitByGrpcurl(gateway: string, access: string | undefined, taskId: string): Promise<string> {
  const secure = (folder: string): string[] => [
    ...['-cacert', join(folder, 'ca.crt'), '-authority', serverName],
    ...['-H', `authorization: Bearer ${readFileSync(join(folder, 'token'), 'utf8').trim()}`],
  ];
  const request = JSON.stringify({ job: { task_id: taskId, node_group: 'outside', type: 'note' } });
  const flags = access === undefined ? ['-plaintext'] : secure(join(access, 'admin'));
  return runTool(systemPart('grpcurl'), [...flags, '-d', request, gateway, 'lts.v1.JobService/SubmitJob']);
}
