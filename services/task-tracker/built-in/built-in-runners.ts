import { builtInTypes } from '../../../shared/job/built-in-jobs.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { Runner } from '../run/runner.js';
import type { Allowed } from './allowed.js';
import { grpcCallRunner } from './grpc-call-runner.js';
import { hostNetwork } from './network.js';
import { scriptRunner } from './script-runner.js';
import { Targets } from './targets.js';
import { webCallRunner } from './web-call-runner.js';

/** Runners for jobs that need no code of the user, by type: those that the lists of the worker allow. */
export function builtInRunners(allowed: Allowed, clock: Clock): Record<string, Runner> {
  const runners: Record<string, Runner> = {};
  if (allowed.programs.length > 0 || allowed.folders.length > 0)
    runners[builtInTypes.script] = scriptRunner(allowed, clock);
  if (allowed.targets.length > 0) {
    const targets = new Targets(allowed.targets);
    runners[builtInTypes.web_call] = webCallRunner(targets, hostNetwork, clock);
    runners[builtInTypes.grpc_call] = grpcCallRunner(targets, hostNetwork, clock);
  }
  return runners;
}
