import { checkStateValue, signalNameCheck } from '../../../shared/job/run-state.ts';
import type { SignalJobRequest } from '../../../shared/grpc/generated/lts/v1/SignalJobRequest.ts';
import { plainJson } from '../../../shared/text/plain-json.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import { checkJobName, type RunName } from './check-requests.ts';
import { readInstance } from './wait-for-end.ts';

/** Timeout of the call. The tracker reads the live steps of a workflow for it. */
export const callTimeoutMs = 10_000;

/** Sends a signal to a run, and returns the id of the run. */
export async function signalJob(deps: CallDeps, run: RunName, name: string, given: unknown): Promise<string> {
  return (await callOwner(deps, 'JobService/SignalJob', await signalRequest(deps, run, name, given), callTimeoutMs))
    .instance_id;
}

/** Returns the checked request of a signal or message. */
export async function signalRequest(
  deps: CallDeps,
  run: RunName,
  name: string,
  given: unknown,
): Promise<SignalJobRequest> {
  const target = checkJobName(run);
  signalNameCheck(false)(name, 'name');
  const value = typeof given === 'string' ? given : plainJson(given, 'value');
  checkStateValue(value, 'value');
  if (target.request_id) target.instance_id = (await readInstance(deps, target)).instance_id;
  // Requests are routed by group.
  const group = target.node_group || (await readInstance(deps, { ...target, without_payload: true })).job?.node_group;
  return { ...target, node_group: group ?? '', name, value };
}
