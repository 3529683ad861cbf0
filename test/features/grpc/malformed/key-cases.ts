import { refused, type RequestRpc, taken } from './request-case.ts';

const group = { node_group: 'keyed' };
const key = { ...group, limit_key: 'c-17' };
const limits = { max_running: 2 };

/** The cases of the RPCs for limit keys. */
export const keyRpcs: Record<string, RequestRpc> = {
  'AdminService/SetKeyLimits': {
    type: 'SetKeyLimitsRequest',
    valid: () => ({ ...key, limits }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no key', { ...group, limits }, /limit_key is ""/),
      refused('a key of 129 characters', { ...group, limit_key: 'k'.repeat(129), limits }, /limit_key is/),
      refused('a key with NUL', { ...group, limit_key: 'a\0b', limits }, /limit_key is/),
      refused('no limit', { ...key, limits: {} }, /names no limit/),
      refused('a max_running of 0', { ...key, limits: { max_running: 0 } }, /limits\.max_running is 0/),
      refused('a rate of 0', { ...key, limits: { starts_per_second: 0 } }, /limits\.starts_per_second is 0; .*paused/),
      refused(
        'a rate of 10,001',
        { ...key, limits: { starts_per_second: 10_001 } },
        /limits\.starts_per_second is 10001/,
      ),
      refused('a rate that is no number', { ...key, limits: { starts_per_second: Number.NaN } }, /is NaN/),
      taken('the lower ends', { ...key, limits: { max_running: 1, starts_per_second: 0.000_001 } }),
      taken('the upper ends', {
        ...group,
        limit_key: 'k'.repeat(128),
        limits: { max_running: 2_147_483_647, starts_per_second: 10_000 },
      }),
      taken('the removal of what is not set', { ...group, limit_key: 'none', limits: { max_running: -1 } }),
      taken('only clear', { ...key, clear: true }),
    ],
  },
  'AdminService/ListKeys': {
    type: 'ListKeysRequest',
    valid: () => ({ ...group, own_limits_only: true }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('a key with NUL', { ...group, limit_key: 'a\0b' }, /limit_key is/),
      refused('a page_token that is no key', { ...group, own_limits_only: true, page_token: '\0' }, /page_token is/),
      taken('an unknown group', { node_group: 'nobody' }),
      taken('an unknown key', { ...group, limit_key: 'none' }),
    ],
  },
};
