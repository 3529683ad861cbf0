import type { Silence__Output } from '../grpc/generated/lts/v1/Silence.ts';
import { refuse, requestTime, text } from '../job/field-checks.ts';
import { alarmingKinds } from './alert-rule.ts';
import { groupPatternCheck, orEmpty, word } from './field-checks.ts';
import type { CatalogKind } from './kind.ts';
import { searchText } from '../job/names/name-rule.ts';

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
