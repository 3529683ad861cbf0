import type { Notice, NoticeItem } from '../../../services/job-tracker/operations/alerts/channels/notice.ts';
import type { Channel__Output } from '../../../shared/grpc/generated/lts/v1/Channel.ts';

export const sampleItem = (fields: Partial<NoticeItem> = {}): NoticeItem => ({
  key: '0123456789abcdef',
  labels: { kind: 'FAILED', node_group: 'etl', subject: 'nightly_load', severity: 'warning' },
  headline: 'nightly_load has failed',
  facts: [['Cause', 'exit code 1']],
  count: 1,
  since: Date.parse('2026-03-01T06:00:00Z'),
  solvedAt: 0,
  url: 'https://lts.example.com/runs?group=etl&state=failed',
  ...fields,
});

export const sampleNotice = (fields: Partial<Notice> = {}): Notice => ({
  id: 'notice-2',
  threadId: 'notice-1',
  at: Date.parse('2026-03-01T06:00:30Z'),
  cluster: 'default',
  channel: 'ops',
  title: fields.items?.[0]?.headline ?? 'nightly_load has failed',
  level: 'warning',
  items: [sampleItem()],
  omitted: 0,
  consoleUrl: 'https://lts.example.com',
  ...fields,
});

export const sampleChannel = (format: string, url: string, fields: Partial<Channel__Output> = {}): Channel__Output => ({
  format,
  url,
  mail_to: format === 'mail' ? ['ada@example.com'] : [],
  mail_from: '',
  sign_with: '',
  language: '',
  headers: {},
  body_template: '',
  ...fields,
});
