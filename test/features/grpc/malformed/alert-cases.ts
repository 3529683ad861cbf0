import { status } from '@grpc/grpc-js';
import { refused, type RequestRpc, taken } from './request-case.ts';

const absent = { valid: () => ({ kind: 'alert', name: 'absent' }), code: status.NOT_FOUND };
const byName = [
  refused('nothing', {}, /no kind ""/),
  refused('a kind of the trackers', { kind: 'channel-state', name: 'a' }, /no kind "channel-state"/),
  refused('a name with NUL', { kind: 'alert', name: 'a\0b' }, /name is/),
];
const rule = { on: ['NOT_SUCCEEDED'], node_groups: ['hostile'], by: '0 6 * * *', time_zone: 'Europe/Berlin' };

/** The cases of CatalogService and AlertService. None makes a channel, so nothing is sent anywhere. */
export const alertRpcs: Record<string, RequestRpc> = {
  'CatalogService/ListCatalog': {
    type: 'ListCatalogRequest',
    valid: () => ({ kind: 'alert', prefix: 'a' }),
    cases: [refused('nothing', {}, /no kind ""/)],
  },
  'CatalogService/GetCatalogEntry': { type: 'GetCatalogEntryRequest', ...absent, cases: byName },
  'CatalogService/DeleteCatalogEntry': { type: 'DeleteCatalogEntryRequest', ...absent, cases: byName },
  'CatalogService/PutCatalogEntry': {
    type: 'PutCatalogEntryRequest',
    valid: () => ({ name: 'rule', value: { alert: rule } }),
    cases: [
      refused('no value', { name: 'a' }, /no kind ""/),
      refused('no name', { value: { alert: rule } }, /name is ""/),
      refused('an unknown channel', { name: 'a', value: { alert: { to: ['nobody'] } } }, /no channel "nobody"/),
      refused('101 groups', { name: 'a', value: { alert: { node_groups: Array(101).fill('g') } } }, /at most 100/),
    ],
  },
  'AlertService/ListProblems': {
    type: 'ListProblemsRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [taken('nothing', {})],
  },
  'AlertService/ListNotices': { type: 'ListNoticesRequest', valid: () => ({}), cases: [taken('nothing', {})] },
  'AlertService/AcknowledgeRewind': {
    type: 'AcknowledgeRewindRequest',
    valid: () => ({ subject: 'absent' }),
    cases: [taken('nothing', {})],
  },
  'AlertService/RetireOutbox': {
    type: 'RetireOutboxRequest',
    valid: () => ({ name: 'absent' }),
    code: status.NOT_FOUND,
    cases: [{ name: 'a name with NUL', request: { name: 'a\0b' }, code: status.NOT_FOUND }],
  },
  'AlertService/TestChannel': {
    type: 'TestChannelRequest',
    valid: () => ({ name: 'absent' }),
    code: status.NOT_FOUND,
    cases: [{ name: 'a name with NUL', request: { name: 'a\0b' }, code: status.NOT_FOUND }],
  },
};
