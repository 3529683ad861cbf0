import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { SubmitJobResponse__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitJobResponse.ts';
import type { ServiceProcess } from '../../../kit/service-process.ts';
import type { Caller } from '../../../harness/protocol/caller.ts';

let count = 0;

/** Checks that the service still accepts valid jobs. */
export async function expectTakesJobs(caller: Caller, group = 'after'): Promise<void> {
  const { result } = await caller.call<SubmitJobResponse__Output>('JobService/SubmitJob', {
    job: { task_id: `good-${count++}`, node_group: group },
  });
  expect(result?.outcome).toBe('SUBMIT_OUTCOME_ACCEPTED');
}

const bad = ['rpc.failed', 'process.failed', 'store.failed'];
const seen = new Map<ServiceProcess, number>();

/** Checks that the process runs and has logged no unexpected error since the last check. */
export function expectUnhurt(service: ServiceProcess): void {
  expect(service.ended).toBeUndefined();
  const lines = bad.flatMap((event) => service.logged(event));
  const fresh = lines.slice(seen.get(service) ?? 0);
  seen.set(service, lines.length);
  expect(fresh).toEqual([]);
}

/** Resident memory of a process in MiB. */
export function residentMiB(pid: number): number {
  const kib = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kib) / 1024;
}
