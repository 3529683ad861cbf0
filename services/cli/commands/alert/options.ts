import { channelFormats } from '../../../../shared/catalog/channel.ts';
import { choice, duration, list, secret, text } from '../../../../shared/config/kinds.ts';
import { languages } from '../../../../shared/problems/problem-texts.ts';

export const problemOptions = {
  group: { schema: text(), description: 'Only the problems of this group, and those of the cluster.' },
} as const;

export const setupOptions = {
  format: { schema: choice(channelFormats), required: true, description: 'Kind of the receiver.' },
  url: {
    schema: secret({ word: 'url', max: 4_096 }),
    required: true,
    description:
      'Address of the receiver: smtp://user:password@host:587 for mail, otherwise the URL of the webhook. It may be {{secret.NAME}}.',
  },
  mailTo: { schema: list(text({ word: 'address' })), default: [], description: 'Recipients of the mails.' },
  mailFrom: { schema: text({ word: 'address' }), description: 'Sender of the mails. Default: the first recipient.' },
  signWith: {
    schema: secret({ word: 'key' }),
    description: 'Key that signs the requests of webhook, alertmanager, dingtalk and feishu.',
  },
  language: { schema: choice(languages), description: 'Language of the notices. Default: en.' },
} as const;

export const silenceOptions = {
  group: { schema: text(), description: 'Only problems of this group. `etl-*` stands for all that begin with `etl-`.' },
  subject: { schema: text(), description: 'Only problems of this task, type or node.' },
  for: { schema: duration({ min: 1_000 }), required: true, description: 'Duration of the silence, from now.' },
  reason: { schema: text({ max: 500 }), description: 'Reason, for others who see the silence.' },
} as const;
