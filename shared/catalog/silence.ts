import type { Silence__Output } from '../grpc/generated/lts/v1/Silence.js';
import { refuse, requestTime, shortText, text } from '../job/field-checks.js';
import { alarmingKinds } from './alert-rule.js';
import { groupPatternCheck, orEmpty, word } from './field-checks.js';
import type { CatalogKind } from './kind.js';

export const silence: CatalogKind<Silence__Output> = {
  list: 'silences',
  plural: 'silences',
  since: '0.20.0',
  maxEntries: 1_000,
  read: ['read'],
  write: ['operate'],
  groupField: 'node_group',
  fields: {
    kind: orEmpty(word(alarmingKinds)),
    node_group: orEmpty(groupPatternCheck),
    subject: shortText,
    until: requestTime,
    reason: text(500),
  },
  check: ({ until }) => void (until === 0 && refuse('until', until, 'a silence needs an end')),
  asText: { until: 'time' },
};
