import type { UntypedHandleCall } from '@grpc/grpc-js';
import type { Handlers } from '../../../shared/grpc/handlers.js';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { Ownership } from '../lead/ownership.js';
import { getRetries, type RetriesParts } from '../statistics/get-retries.js';
import { type FailureParts, listFailures } from '../statistics/list-failures.js';
import { listTypes } from '../statistics/list-types.js';
import { getSeries } from '../statistics/series.js';

export interface StatisticsParts extends Omit<FailureParts, 'store'>, Omit<RetriesParts, 'store'> {
  store: FailureParts['store'] & RetriesParts['store'];
  ownership: Pick<Ownership, 'requireAccepting'>;
  clock: Clock;
}

/** Serves StatisticsService. Any owner answers from the store. */
export function statisticsService(handlers: Handlers, parts: StatisticsParts): Record<string, UntypedHandleCall> {
  const { store, ownership, clock } = parts;
  const now = (): number => {
    ownership.requireAccepting();
    return clock.now();
  };
  return unaryHandlers<'StatisticsService'>(handlers, {
    GetSeries: (request) => getSeries(store.statistics, request, now()),
    ListTypes: (request) => listTypes(store.statistics, request, now()),
    GetRetries: (request) => {
      ownership.requireAccepting();
      return getRetries(parts, request);
    },
    ListFailures: (request) => listFailures(parts, request, now()),
  });
}
