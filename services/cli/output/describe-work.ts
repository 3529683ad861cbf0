import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Wait__Output } from '../../../shared/grpc/generated/lts/v1/Wait.ts';
import { formatDuration } from '../../../shared/time/duration.ts';
import { forEachOfRun } from '../../../shared/workflow/step-items.ts';

/** Describes a built-in job in one line. Empty for other jobs. */
export function describeWork({ script, web_call: webCall, grpc_call: grpcCall, workflow, wait }: Job__Output): string {
  if (script) {
    const words = [script.program, ...(script.text === '' ? [] : ['(script)']), ...script.arguments];
    return words.map((word) => (/^[\w./:@=+,()-]+$/.test(word) ? word : JSON.stringify(word))).join(' ');
  }
  if (workflow) {
    const each = forEachOfRun(workflow);
    const names = workflow.steps.map(({ name }) => name).join(', ');
    const { max_parallel: limit } = each ?? workflow;
    const steps = each ? `${names} for each of ${each.count} items` : `${workflow.steps.length} steps: ${names}`;
    return limit ? `${steps}; at most ${limit} at a time` : steps;
  }
  if (wait) return describeWait(wait);
  if (webCall) return `${webCall.method} ${webCall.url}`.trim();
  return grpcCall ? `${grpcCall.address} ${grpcCall.method}` : '';
}

export function describeWait({ approval, signal, timeout, succeed_on_timeout: succeeds }: Wait__Output): string {
  if (!approval && signal === '') return `pauses for ${formatDuration(timeout)}`;
  const limit = timeout === 0 ? '' : ` for at most ${formatDuration(timeout)}, then ${succeeds ? 'succeeds' : 'fails'}`;
  return `waits for ${approval ? 'an approval' : `the signal ${signal}`}${limit}`;
}
