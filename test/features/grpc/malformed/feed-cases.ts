import { status } from '@grpc/grpc-js';
import { newId } from '../../../../shared/ids.ts';
import { refused, type RequestRpc, taken } from './request-case.ts';

const [group, feed] = [{ node_group: 'hostile' }, { instance_id: newId() }];
const batch = { ...feed, fencing_token: 1, first_number: 1, values: [{ json: '1' }] };

/** The cases of the RPCs for feeds. Their run does not exist. */
export const feedRpcs: Record<string, RequestRpc> = {
  'JobService/Emit': {
    type: 'EmitRequest',
    valid: () => ({ ...group, batches: [batch] }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      taken('an empty batch, which has its own answer', { ...group, batches: [{}] }),
      refused('1,001 batches', { ...group, batches: Array(1_001).fill(batch) }, /batches is a list of 1001/),
      refused(
        '20,001 values',
        { ...group, batches: [{ values: Array(20_001).fill({}) }] },
        /values is a list of 20001/,
      ),
    ],
  },
  'JobService/ReadFeed': {
    type: 'ReadFeedRequest',
    valid: () => feed,
    code: status.NOT_FOUND,
    cases: [
      refused('nothing', {}, /instance_id is ""/),
      refused('a cursor of no item', { ...feed, after: '1.99999999999' }, /after is "1.99999999999"/),
      refused('a negative wait', { ...group, ...feed, wait: -1 }, /wait is -1/),
    ],
  },
  'JobService/ReadFeeds': {
    type: 'ReadFeedsRequest',
    valid: () => ({ ...group, feeds: [feed] }),
    code: status.NOT_FOUND,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('1,001 feeds', { ...group, feeds: Array(1_001).fill(feed) }, /feeds is a list of 1001/),
    ],
  },
};
