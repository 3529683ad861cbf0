import { expect, it } from 'vitest';
import { checkedEntry, withSecretsHidden, withSecretsKept } from './entries.ts';
import { kindNamed } from './kinds.ts';

const channel = kindNamed('channel');

it.each([
  ['https://hooks.slack.com/services/T0/B0/s3cret', 'https://hooks.slack.com/(hidden)'],
  ['https://oapi.dingtalk.com/robot/send?access_token=s3cret', 'https://oapi.dingtalk.com/(hidden)'],
  ['smtp://lts@example.com:s3cret@mail.example.com:587', 'smtp://mail.example.com:587/(hidden)'],
  ['smtp://lts:123/s3cret@{{secret.host}}', '(hidden)'],
  ['smtp://lts:s3cret', '(hidden)'],
  ['smtp://lts:s3cret:mail.example.com:587', '(hidden)'],
  ['http://[::1]:9093/s3cret', 'http://[::1]:9093/(hidden)'],
  ['{{secret.slack}}', '{{secret.slack}}'],
])('shows %s as %s, and keeps it when that comes back', (url, shown) => {
  const stored = { url, sign_with: 'key' };
  const hidden = withSecretsHidden(channel, stored);
  expect(hidden).toEqual({ url: shown, sign_with: '(hidden)' });
  expect(withSecretsKept(channel, hidden, stored)).toEqual(stored);
});

it('does not keep a secret for another host', () => {
  const moved = { url: 'https://other.example.com/(hidden)' };
  expect(() => withSecretsKept(channel, moved, { url: 'https://example.com/s3cret' })).toThrow('give the real one');
});

it.each([
  ['channel', { format: 'mail', url: 'smtp://lts:12/s3cret@host', mail_to: ['a@b'] }, '%2F'],
  ['channel', { format: 'mail', url: 'smtp://host', mail_to: ['a@b\r\nBcc: c@d'] }, 'give one mail address'],
  ['channel', { format: 'mail', url: 'smtp://host' }, 'at least one address'],
  ['channel', { format: 'slack', url: 'hooks.slack.com/s3cret' }, 'give https://host/path'],
  ['channel', { format: 'slack', url: 'https://h/', sign_with: 's3cret' }, 'sign_with needs'],
  ['channel', { url: 'https://h/' }, 'give one of mail'],
  ['alert', { on: ['FAILURE'] }, 'give one of'],
  ['alert', { on: ['FAILSTORE_OLD'] }, 'give one of'],
  ['alert', { groups: ['etl'] }, 'there is no such field'],
  ['alert', { on: ['RUNS_LONG'] }, 'need it'],
  ['alert', { on: ['RUNS_LONG'], after: 45 }, 'milliseconds'],
  ['alert', { on: ['FAILED'], by: '0 6 * * *' }, 'needs NOT_SUCCEEDED'],
  ['alert', { on: ['NOT_SUCCEEDED'], by: '0 6 * * *', node_groups: ['etl-*'] }, 'full names'],
  ['alert', { on: ['NOT_SUCCEEDED'], by: '0 6 * * *', node_groups: ['etl'], time_zone: 'Berlin' }, 'Berlin'],
  ['silence', { kind: 'FAILED' }, 'needs an end'],
  ['silence', { until: 1_800_000_000 }, 'in seconds'],
])('refuses the %s %j with its cause, and without its secret', (kind, value, cause) => {
  const check = (): unknown => checkedEntry(kindNamed(kind), 'name', value);
  expect(check).toThrow(cause);
  expect(check).not.toThrow('s3cret');
});
