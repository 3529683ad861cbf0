import type { Silence__Output } from '../grpc/generated/lts/v1/Silence.js';
import { refuse, requestTime, text } from '../job/field-checks.js';
import { alarmingKinds } from './alert-rule.js';
import { groupPatternCheck, orEmpty, word } from './field-checks.js';
import type { CatalogKind } from './kind.js';
import { searchText } from '../job/names/name-rule.js';

export const silence: CatalogKind<Silence__Output> = {
  list: 'silences',
  plural: 'silences',
  maxEntries: 1_000,
  read: ['read'],
  write: ['operate'],
  groupField: 'node_group',
  fields: {
    kind: orEmpty(word(alarmingKinds)),
    node_group: orEmpty(groupPatternCheck),
    subject: searchText,
    until: requestTime,
    reason: text(500),
  },
  check: ({ until }) => {
    if (until === 0) refuse('until', until, 'a silence needs an end');
  },
  asText: { until: 'time' },
};
