import type { ListSchedulesRequest } from '../../../../shared/grpc/generated/lts/v1/ListSchedulesRequest.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import type { Target } from '../../target.ts';

const pageSize = 1_000;

/** Yields all schedules that match a filter, across pages. */
export async function* allSchedules(target: Target, filter: ListSchedulesRequest): AsyncGenerator<Schedule__Output> {
  let token = '';
  do {
    const request = { ...filter, page_size: pageSize, page_token: token };
    const page = await target.call('ScheduleService/ListSchedules', request);
    yield* page.schedules;
    token = page.next_page_token;
  } while (token !== '');
}
