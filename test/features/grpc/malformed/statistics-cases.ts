import { refused, type RequestCase, type RequestRpc, taken } from './request-case.ts';

/** Ranges that every request of StatisticsService refuses. */
const badRanges: RequestCase[] = [
  taken('nothing', {}),
  refused('a time in seconds', { time_from: 1_800_000_000 }, /time_from is 1800000000/),
  refused('a time that ends before it begins', { time_from: 5, time_before: 5 }, /time_before 5/),
  refused('a group that is a path', { node_groups: ['../other'] }, /\.\.\/other/),
];

/** The RPCs of StatisticsService. */
export const statisticsRpcs: Record<string, RequestRpc> = {
  'StatisticsService/GetSeries': {
    type: 'GetSeriesRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [...badRanges, refused('a step of a second', { step: 1_000 }, /step is 1000/)],
  },
  'StatisticsService/ListTypes': {
    type: 'ListTypesRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [...badRanges, taken('a page_size of 1,001', { page_size: 1_001 })],
  },
  'StatisticsService/ListFailures': {
    type: 'ListFailuresRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [...badRanges, taken('a page_size of 501', { page_size: 501 }), taken('30,001 runs', { max_runs: 30_001 })],
  },
  'StatisticsService/GetRetries': {
    type: 'GetRetriesRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [
      taken('nothing', {}),
      refused('a state of jobs that run', { states: ['INSTANCE_STATE_READY'] }, /READY/),
      refused('a time that ends before it begins', { ended_from: 5, ended_before: 5 }, /ended_before 5/),
      taken('a page_size of 201', { page_size: 201 }),
    ],
  },
};
