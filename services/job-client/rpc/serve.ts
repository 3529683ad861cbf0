import { join } from 'node:path';
import type { Server } from '@grpc/grpc-js';
import { CallerLimits } from '../../../shared/access/caller-limits.ts';
import { GroupGuard } from '../../../shared/access/group-guard.ts';
import { servedBy } from '../../../shared/access/rpc-table.ts';
import type { GroupOf } from '../../../shared/access/submit-guard.ts';
import type { TokenChecks } from '../../../shared/access/tokens/token-checks.ts';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import { contract, rawContract } from '../../../shared/grpc/contract.ts';
import { EndStreams } from '../../../shared/grpc/end-streams.ts';
import { createHandlers, type Handlers } from '../../../shared/grpc/handlers.ts';
import { Health } from '../../../shared/grpc/health.ts';
import { formatAddress, isLoopback } from '../../../shared/config/address.ts';
import { accessFor } from '../../../shared/grpc/in-process.ts';
import { exceptPlainText } from '../../../shared/grpc/plain-text.ts';
import { addReflection } from '../../../shared/grpc/reflection.ts';
import type { ShortRequestDeps } from '../../../shared/grpc/short-requests.ts';
import { SubmitStreams } from '../../../shared/grpc/submit-streams.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { JobClientConfig } from '../config.ts';
import type { ClientDeps } from '../wire-client.ts';
import { callOwner } from '../discover/call-owner.ts';
import { EndWaiter, readInstance } from '../jobs/wait-for-end.ts';
import { newJobId } from '../submit/test-time.ts';
import { AccessSync } from './access-sync.ts';
import { addApplyAll } from './apply-all.ts';
import { failStoreService } from './fail-store-service.ts';
import { FeedbackRelays } from './feedback-relay.ts';
import { addForwarded, type ForwardDeps } from './forward.ts';
import { jobService } from './job-service.ts';
import { RelayedWorkers } from './relayed-workers.ts';
import { RevocationFile } from './revocation-file.ts';
import { ResultStreams } from '../../../shared/grpc/result-streams.ts';
import type { RunSource } from '../../../shared/grpc/watch-run.ts';
import { watchTrackers } from './watch-trackers.ts';

const services = servedBy('gateway');

/** Handle of the gateway's running services. */
export interface RunningServices {
  health: Health;
  access: Pick<AccessSync, 'refusesAll'>;
  /**
   * Refuses new work with DRAINING and ends the receivers. Resolves when their acks are stored, or after a few seconds.
   */
  stopTaking(): Promise<void>;
}

/** Adds all services of the gateway to the server. */
export function serve(
  server: Pick<Server, 'addService'>,
  deps: ClientDeps & ForwardDeps,
  config: JobClientConfig,
  log: Logger,
  tokens?: TokenChecks,
): RunningServices {
  let leaving = false;
  const accepting = (): void => {
    if (leaving) throw new LtsError('DRAINING', 'this gateway is leaving; call another one with the same ids');
  };
  const revokedPath = join(config.dataDir, `revoked-${config.cluster}-${config.nodeId ?? config.listen.port}.json`);
  const sync = new AccessSync(deps, tokens, new RevocationFile(revokedPath), log);
  const guard = new GroupGuard(groupAt(deps));
  const handlers = createHandlers(log, {
    authorize: tokens && exceptPlainText(sync.authorize),
    guard,
    shortRequests: shortRequestDeps(deps),
    observe: sync.observe,
    handling: sync.count,
    refused: sync.refused,
    limits: new CallerLimits(config, deps.clock),
    hidesOwner: true,
  });
  const relays = new FeedbackRelays(deps, log);
  const streams = new SubmitStreams();
  const own = jobService(handlers, deps, accepting, streams, sync.recordSchedules);
  const ownMethods = Object.entries(rawContract.JobService.service).filter(([method]) => method in own);
  server.addService(Object.fromEntries(ownMethods), own);
  const watches = addWatches(server, handlers, relays, deps, log);
  addForwarded(server, handlers, deps, accepting);
  addApplyAll(server, handlers, guard, deps);
  addFailStore(server, handlers, deps);
  const replicaAccess = accessFor(config.trackers.map(formatAddress));
  const workers = new RelayedWorkers({
    router: deps.router,
    clock: deps.clock,
    access: config.access,
    replicaAccess,
    log,
  });
  workers.addTo(server, handlers, accepting);
  const health = new Health(services);
  health.addTo(server);
  if (config.reflection ?? isLoopback(config.listen.host)) addReflection(server, services);
  return {
    health,
    access: sync,
    stopTaking: async () => {
      leaving = true;
      streams.endAll();
      for (const each of watches) each.endAll();
      workers.endAll();
      await Promise.all([relays.leaveAll(), sync.close()]);
    },
  };
}

function addFailStore(server: Pick<Server, 'addService'>, handlers: Handlers, deps: ClientDeps): void {
  if (deps.unsentJobs === undefined) return;
  const service = failStoreService(handlers, deps.unsentJobs.store, () => deps.wakeDrain());
  server.addService(contract.FailStoreService.service, service);
}

function shortRequestDeps(deps: ClientDeps): ShortRequestDeps {
  return {
    groupOf: async (id) => deps.unsentJobs?.groupOf(id) ?? groupAt(deps)(id),
    newId: () => newJobId(deps.clock),
  };
}

/** Adds the streams that bring ends and results. */
function addWatches(
  server: Pick<Server, 'addService'>,
  handlers: Handlers,
  relays: FeedbackRelays,
  deps: ClientDeps,
  log: Logger,
): [EndStreams, ResultStreams] {
  const runs: RunSource = {
    find: (id) => readInstance(deps, { instance_id: id, without_payload: true }),
    watch: atOwners(new EndWaiter(deps)),
  };
  const ends = new EndStreams(runs, deps.clock, log);
  ends.addTo(server, handlers);
  const results = new ResultStreams(runs, (group, watcher) => watchTrackers(deps, group, watcher), deps.clock, log);
  const { AckFeedback: _ack, TakeFeedback: _take, ...streams } = contract.FeedbackService.service;
  server.addService(streams, { ...relays.service(handlers), WatchResults: results.handler(handlers) });
  return [ends, results];
}

/** Waits with the gateway's own token, so the run must be of the group that its caller was checked for. */
function atOwners(waiter: EndWaiter): RunSource['watch'] {
  return ({ instance_id: id, node_group: nodeGroup }, answer) => {
    const left = new AbortController();
    void waiter
      .end({ id, nodeGroup, isStored: false, isGroupChecked: true }, left.signal)
      .catch((error: unknown) => toLtsError(error))
      .then((end) => left.signal.aborted || answer(end));
    return { cancel: () => left.abort('dropped') };
  };
}

/** Maximum time to ask for the group of an instance. */
const groupTimeoutMs = 5_000;

/** Asks any owner for the group of an instance. */
function groupAt(deps: ClientDeps): GroupOf {
  return async (instanceId) => {
    try {
      const request = { instance_id: instanceId, without_payload: true };
      const { instance } = await callOwner(deps, 'AdminService/GetInstance', request, groupTimeoutMs);
      return instance?.job?.node_group;
    } catch (error) {
      const { reason } = toLtsError(error);
      if (reason === 'INSTANCE_NOT_FOUND' || reason === 'INVALID_ARGUMENT') return undefined;
      throw error;
    }
  };
}
