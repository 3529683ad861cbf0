import type { UntypedHandleCall } from '@grpc/grpc-js';
import type { Handlers } from '../../../shared/grpc/handlers.ts';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { Ownership } from '../core/ownership/ownership.ts';
import { getReruns, type RerunsDeps } from '../operations/statistics/get-reruns.ts';
import { type FailureDeps, listFailures } from '../operations/statistics/list-failures.ts';
import { listTypes } from '../operations/statistics/list-types.ts';
import { getSeries } from '../operations/statistics/series.ts';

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
