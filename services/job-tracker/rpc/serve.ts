import type { Server } from '@grpc/grpc-js';
import { CallerLimits } from '../../../shared/access/caller-limits.ts';
import { GroupGuard } from '../../../shared/access/group-guard.ts';
import { servedBy } from '../../../shared/access/rpc-table.ts';
import type { TokenChecks } from '../../../shared/access/tokens/token-checks.ts';
import { contract, rawContract } from '../../../shared/grpc/contract.ts';
import { createHandlers } from '../../../shared/grpc/handlers.ts';
import { Health } from '../../../shared/grpc/health.ts';
import { exceptPlainText } from '../../../shared/grpc/plain-text.ts';
import { refuseService } from '../../../shared/grpc/refuse-services.ts';
import { isId, newId } from '../../../shared/ids.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { JobTrackerConfig } from '../config.ts';
import type { TrackerDeps } from '../wire-tracker.ts';
import { adminService } from './admin-service.ts';
import { alertService } from './alert-service.ts';
import { catalogService } from './catalog-service.ts';
import { clusterService } from './cluster-service.ts';
import { feedbackCalls, feedbackService } from './feedback-service.ts';
import { jobService } from './job-service.ts';
import { scheduleService } from './schedule-service.ts';
import { statisticsService } from './statistics-service.ts';
import { taskService } from './task-service.ts';
import { userService } from './user-service.ts';
import { workerService } from './worker-service.ts';
import { withHashedTaskIds } from './hashed-task-ids.ts';

const services = servedBy('tracker');

/** Adds the tracker's services to the server, and returns their health. */
export function serve(
  server: Pick<Server, 'addService'>,
  deps: TrackerDeps,
  config: JobTrackerConfig,
  log: Logger,
  tokens?: TokenChecks,
): Health {
  const groupOf = async (id: string): Promise<string | undefined> =>
    isId(id) ? (await deps.store.status.findInstance({ id }))?.nodeGroup : undefined;
  const checked = createHandlers(log, {
    authorize: tokens && exceptPlainText(tokens.authorize),
    guard: new GroupGuard(groupOf),
    shortRequests: { groupOf, newId: () => newId(deps.clock.now()) },
    observe: deps.audit.observe,
    handling: deps.audit.count,
    refused: deps.audit.refused,
    limits: new CallerLimits(config, deps.clock),
  });
  const handlers = withHashedTaskIds(checked, deps.store);
  const all = { ...deps, log };
  server.addService(rawContract.JobService.service, jobService(handlers, all));
  server.addService(contract.ScheduleService.service, scheduleService(handlers, all));
  server.addService(rawContract.WorkerService.service, workerService(handlers, all));
  server.addService(rawContract.TaskService.service, taskService(handlers, all));
  server.addService(contract.FeedbackService.service, {
    ...feedbackService(handlers, all),
    ...feedbackCalls(handlers, deps),
    WatchResults: deps.resultStreams.handler(handlers),
  });
  server.addService(
    contract.ClusterService.service,
    clusterService(handlers, deps.view, deps.clock, log, deps.membership),
  );
  const { WatchEnds: _stream, ...adminCalls } = contract.AdminService.service;
  server.addService(adminCalls, adminService(handlers, all));
  deps.endStreams.addTo(server, handlers);
  server.addService(contract.StatisticsService.service, statisticsService(handlers, all));
  server.addService(contract.UserService.service, userService(handlers, { ...all, ...deps.users }));
  server.addService(contract.CatalogService.service, catalogService(handlers, all));
  server.addService(contract.AlertService.service, alertService(handlers, all));
  refuseService(
    server,
    handlers,
    'FailStoreService',
    () => 'this is a JobTracker; gateways (JobClient) keep what cannot be sent: name one of them',
  );
  return new Health(services);
}
