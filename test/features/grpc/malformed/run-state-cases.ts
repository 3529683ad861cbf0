import { status } from '@grpc/grpc-js';
import { newId } from '../../../../shared/ids.ts';
import { refused, type RequestRpc } from './request-case.ts';

const run = { instance_id: newId(), node_group: 'hostile' };
const save = { ...run, fencing_token: 1, sequence: 1, value: '{}' };
const signal = { ...run, name: 'paid', value: '1' };
const rest = { instance_id: save.instance_id, node_group: save.node_group, fencing_token: 1, delay: 1_000 };
const tooLarge = '€'.repeat(21_846);

/** The cases of the RPCs for checkpoints and signals. Their run does not exist. */
export const runStateRpcs: Record<string, RequestRpc> = {
  'JobService/SaveCheckpoint': {
    type: 'SaveCheckpointRequest',
    valid: () => save,
    code: status.FAILED_PRECONDITION,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('an instance_id that is none', { ...save, instance_id: 'x' }, /instance_id is "x"/),
      refused('no fencing_token', { ...save, fencing_token: 0 }, /fencing_token is 0/),
      refused('no sequence', { ...save, sequence: 0 }, /sequence is 0/),
      refused('a value of 64 KiB and two bytes', { ...save, value: tooLarge }, /value is "?65538 bytes long/),
      refused('a value with NUL', { ...save, value: 'a\0b' }, /value is "?a text with NUL/),
      { name: 'an unknown instance', request: save, code: status.FAILED_PRECONDITION, reason: 'ATTEMPT_OVER' },
    ],
  },
  'JobService/RestKey': {
    type: 'RestKeyRequest',
    valid: () => rest,
    code: status.FAILED_PRECONDITION,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('a negative delay', { ...rest, delay: -1 }, /delay is -1/),
      { name: 'an unknown instance', request: rest, code: status.FAILED_PRECONDITION, reason: 'ATTEMPT_OVER' },
    ],
  },
  'JobService/ReadBatch': {
    type: 'ReadBatchRequest',
    valid: () => rest,
    code: status.FAILED_PRECONDITION,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('a name with a tab', { ...rest, batch: 'a\tb' }, /batch is/),
      refused('a token of no reply', { ...rest, batch: 'a', page_token: '-1' }, /page_token is/),
    ],
  },
  'JobService/PlaceShards': {
    type: 'PlaceShardsRequest',
    valid: () => rest,
    code: status.FAILED_PRECONDITION,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('a negative index', { ...rest, shards: [{ index: -1 }] }, /index is -1/),
    ],
  },
  'JobService/SaveJournals': {
    type: 'SaveJournalsRequest',
    valid: () => ({ ...run, saves: [save] }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('1,001 saves', { ...run, saves: Array.from({ length: 1_001 }, () => save) }, /saves is "?1001/),
    ],
  },
  'JobService/ReadJournal': {
    type: 'ReadJournalRequest',
    valid: () => ({ ...run, first: 1, last: 2 }),
    code: status.NOT_FOUND,
    cases: [
      refused('nothing', {}, /first is 0/),
      refused('a negative end', { ...run, first: 1, last: -1 }, /last is -1/),
    ],
  },
  'JobService/ListMessages': {
    type: 'ListMessagesRequest',
    valid: () => run,
    code: status.NOT_FOUND,
    cases: [
      refused('nothing', {}, /instance_id/),
      refused('a name with a tab', { ...run, names: ['a\tb'] }, /names.* is "a\\tb"/),
      refused('a token of no reply', { ...run, page_token: '-1' }, /page_token is/),
    ],
  },
  'JobService/SendMessage': {
    type: 'SendMessageRequest',
    valid: () => signal,
    code: status.NOT_FOUND,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no name', { ...signal, name: '' }, /name is ""/),
      refused('an id with NUL', { ...signal, message_id: 'a\0b' }, /message_id is/),
      refused('a value of 64 KiB and two bytes', { ...signal, value: tooLarge }, /value is "?65538 bytes long/),
    ],
  },
  'JobService/SignalJob': {
    type: 'SignalJobRequest',
    valid: () => signal,
    code: status.NOT_FOUND,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no run', { ...signal, instance_id: '' }, /task_id is ""/),
      refused('no name', { ...signal, name: '' }, /name is ""/),
      refused('the name of decisions', { ...signal, name: '@decision' }, /name is "@decision"/),
      refused('a name of 1,001 bytes', { ...signal, name: 'n'.repeat(1_001) }, /name is/),
      refused('a value of 64 KiB and two bytes', { ...signal, value: tooLarge }, /value is "?65538 bytes long/),
      refused('a value with NUL', { ...signal, value: 'a\0b' }, /value is "?a text with NUL/),
      { name: 'an unknown instance', request: signal, code: status.NOT_FOUND, reason: 'INSTANCE_NOT_FOUND' },
    ],
  },
};
