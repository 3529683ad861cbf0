import { status } from '@grpc/grpc-js';
import { newId } from '../../../../shared/ids.ts';
import { refused, type RequestCase, type RequestRpc, taken } from './request-case.ts';

const node = { node_group: 'polled', node_id: 'poller' };
const poll = { ...node, types: ['resize'], wait: 0 };
const attempt = { ...node, instance_id: newId(), attempt: 1, fencing_token: 1 };
/** With the outcome SUCCESS. */
const end = { ...attempt, outcome: 1 };

const report = (item: object): object => ({ ...attempt, items: [{ name: 'charge', ...item }] });

const nameCases = (valid: object): RequestCase[] => [
  refused('nothing', {}, /node_group is ""/),
  refused('no node_id', { ...valid, node_id: '' }, /node_id is ""/),
  refused('an instance_id that is none', { ...valid, instance_id: 'x' }, /instance_id is "x"/),
  refused('no attempt', { ...valid, attempt: 0 }, /attempt is 0/),
  refused('no fencing_token', { ...valid, fencing_token: 0 }, /fencing_token is 0/),
];

const attemptCases = (valid: object): RequestCase[] => [
  ...nameCases(valid),
  refused('1,001 lines', { ...valid, logs: Array(1_001).fill({ text: 'x' }) }, /logs is a list of 1001/),
];

/** The cases of TaskService. Their run does not exist. */
export const taskRpcs: Record<string, RequestRpc> = {
  'TaskService/TakeTasks': {
    type: 'TakeTasksRequest',
    valid: () => poll,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no node_id', { ...poll, node_id: '' }, /node_id is ""/),
      refused('a node_id with NUL', { ...poll, node_id: 'a\0' }, /node_id is "a/),
      refused('no types', { ...poll, types: [] }, /types is a list of 0; name the job types/),
      refused('101 tags', { ...poll, tags: Array(101).fill('t') }, /tags is a list of 101/),
      refused('an amount that is none', { ...poll, resources: { gpu: 'many' } }, /resources\.gpu is "many"/),
      refused('1,001 tasks', { ...poll, max_tasks: 1_001 }, /max_tasks is 1001; .* 0 to 1000/),
      refused('a negative wait', { ...poll, wait: -1 }, /wait is -1; .* 0 to 10000/),
      refused('a lease in seconds', { ...poll, lease: 60 }, /lease is 60; .*5 seconds to 12 hours/),
      refused('a lease just too long', { ...poll, lease: 43_200_001 }, /lease is 43200001/),
      taken('the shortest lease', { ...poll, lease: 5_000 }),
      taken('the longest lease', { ...poll, lease: 43_200_000 }),
    ],
  },
  'TaskService/ExchangeTasks': {
    type: 'ExchangeTasksRequest',
    valid: () => ({ ...node, poll, ends: [end], extends: [attempt] }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('a poll without types', { ...node, poll: { wait: 0 } }, /types is a list of 0/),
      refused('a poll for another group', { ...node, poll: { ...poll, node_group: 'other' } }, /leave it out/),
      refused('1,001 ends', { ...node, ends: Array(1_001).fill(end) }, /ends is a list of 1001/),
      refused('10,001 lines', { ...node, extends: [{ logs: Array(10_001).fill({ text: 'x' }) }] }, /10001 lines/),
    ],
  },
  'TaskService/LeaveGroup': {
    type: 'LeaveGroupRequest',
    valid: () => ({ ...node, node_id: 'leaver' }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no node_id', { ...node, node_id: '' }, /node_id is ""/),
      refused('a process_id that is none', { ...node, process_id: '4711' }, /process_id is "4711"/),
      taken('a caller that has never polled', { ...node, node_id: 'unknown', process_id: newId(), gone: true }),
    ],
  },
  'TaskService/OpenJournal': {
    type: 'OpenJournalRequest',
    valid: () => attempt,
    code: status.FAILED_PRECONDITION,
    cases: [...nameCases(attempt), refused('a page_token that is none', { ...attempt, page_token: 'x' }, /page_token/)],
  },
  'TaskService/RecordSteps': {
    type: 'RecordStepsRequest',
    valid: () => report({ begin: true }),
    code: status.FAILED_PRECONDITION,
    cases: [
      ...nameCases(report({ begin: true })),
      refused('no items', attempt, /send 1 to 1,000/),
      refused('an item of no kind', report({}), /give each one of begin/),
      refused('a result that is no JSON', report({ result: { json: 'paid' } }), /a text in quotes/),
      refused('an error with the outcome SUCCESS', report({ error: { outcome: 1 } }), /give EXCEPTION/),
      refused('a wait for nothing', report({ wait: {} }), /give signals, messages, duration or until/),
      refused('a wait with two ends', report({ wait: { duration: 1, until: 1_800_000_000_000 } }), /give only one/),
    ],
  },
  'TaskService/ExtendTask': { type: 'ExtendTaskRequest', valid: () => attempt, cases: attemptCases(attempt) },
  'TaskService/EndTask': {
    type: 'EndTaskRequest',
    valid: () => end,
    code: status.NOT_FOUND,
    cases: [
      ...attemptCases(end),
      refused('no outcome', attempt, /outcome is "ATTEMPT_OUTCOME_UNSPECIFIED"; give one of SUCCESS/),
      refused('LOST', { ...end, outcome: 'ATTEMPT_OUTCOME_LOST' }, /outcome is "ATTEMPT_OUTCOME_LOST"/),
      refused('a retry_at in seconds', { ...end, retry_at: 1_800_000_000 }, /that is in seconds/),
      refused('two times', { ...end, delay: 1, retry_at: 1_800_000_000_000 }, /give only one/),
      refused('a success that has not begun', { ...end, not_begun: true }, /only with INTERRUPTED/),
    ],
  },
};
