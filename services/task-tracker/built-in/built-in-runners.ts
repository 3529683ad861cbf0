import { builtInTypes } from '../../../shared/job/built-in-jobs.ts';
import type { Secrets } from '../../../shared/secrets/secrets-file.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { Runner } from '../run/runner.ts';
import type { Allowed } from './allowed.ts';
import type { Connection } from '../../../shared/calls/connections.ts';
import { grpcCallRunner } from './grpc-call-runner.ts';
import { hostNetwork } from '../../../shared/calls/network.ts';
import { Routes } from '../../../shared/calls/routes.ts';
import { scriptRunner } from './script-runner.ts';
import { Targets } from '../../../shared/calls/targets.ts';
import { webCallRunner } from './web-call-runner.ts';
import { ArchiveCache } from './archives/archive-cache.ts';

interface BuiltInDeps {
  secrets: Secrets;
  connections: readonly Connection[];
  clock: Clock;
  archiveCacheBytes: number;
  enforceMemory: boolean;
  enforceCpu?: boolean;
}

/** Creates the built-in runners that the worker's allowlists permit, by job type. */
export function builtInRunners(allowed: Allowed, deps: BuiltInDeps): Record<string, Runner> {
  const { secrets, connections, clock, archiveCacheBytes, enforceMemory, enforceCpu } = deps;
  const archives = allowed.archives?.length
    ? new ArchiveCache(
        new Routes(
          new Targets(allowed.archives, { owner: 'worker', flag: '--allow-archives' }),
          hostNetwork,
          connections,
        ),
        archiveCacheBytes,
        clock,
      )
    : undefined;
  const runners: Record<string, Runner> = {};
  if (allowed.programs.length > 0 || allowed.folders.length > 0)
    runners[builtInTypes.script] = scriptRunner(allowed, clock, secrets, { archives, enforceMemory, enforceCpu });
  if (allowed.targets.length > 0) {
    const routes = new Routes(new Targets(allowed.targets), hostNetwork, connections);
    runners[builtInTypes.web_call] = webCallRunner(routes, clock, secrets);
    runners[builtInTypes.grpc_call] = grpcCallRunner(routes, clock, secrets);
  }
  return runners;
}
