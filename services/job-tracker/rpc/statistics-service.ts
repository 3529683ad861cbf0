import type { UntypedHandleCall } from '@grpc/grpc-js';
import type { Handlers } from '../../../shared/grpc/handlers.js';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { Ownership } from '../core/ownership/ownership.js';
import { getReruns, type RerunsDeps } from '../operations/statistics/get-reruns.js';
import { type FailureDeps, listFailures } from '../operations/statistics/list-failures.js';
import { listTypes } from '../operations/statistics/list-types.js';
import { getSeries } from '../operations/statistics/series.js';

export interface StatisticsDeps extends Omit<FailureDeps, 'store'>, Omit<RerunsDeps, 'store'> {
  store: FailureDeps['store'] & RerunsDeps['store'];
  ownership: Pick<Ownership, 'requireAccepting'>;
  clock: Clock;
}

/** Serves StatisticsService. Any owner answers from the store. */
export function statisticsService(handlers: Handlers, deps: StatisticsDeps): Record<string, UntypedHandleCall> {
  const { store, ownership, clock } = deps;
  const now = (): number => {
    ownership.requireAccepting();
    return clock.now();
  };
  return unaryHandlers<'StatisticsService'>(handlers, {
    GetSeries: (request) => getSeries(store.statistics, request, now()),
    ListTypes: (request) => listTypes(store.statistics, request, now()),
    GetRetries: (request) => {
      ownership.requireAccepting();
      return getReruns(deps, request);
    },
    ListFailures: (request) => listFailures(deps, request, now()),
  });
}
