import { int, text } from '../../../../shared/config/kinds.ts';
import { time } from '../../options/common-options.ts';
import { groupsOption } from '../../options/group-filter.ts';

export const exportAuditOptions = {
  caller: {
    schema: text({ max: 256, word: 'name' }),
    description: 'Only what this caller did: the name in its token.',
  },
  call: { schema: text({ max: 64, word: 'rpc' }), description: 'Only calls of this RPC, such as DeleteSchedule.' },
  group: groupsOption,
  id: {
    schema: text({ word: 'id' }),
    description: 'Only changes of this task and its runs, of this instance, or of this node.',
  },
  from: {
    ...time,
    description: 'Only changes at this time or later: 2026-12-31T23:00:00Z, -12h, now, or milliseconds since 1970.',
  },
  before: { ...time, description: 'Only changes before this time.' },
} as const;

export const listAuditOptions = {
  ...exportAuditOptions,
  limit: {
    schema: int({ min: 1, max: 100_000 }),
    default: 50,
    description: 'Maximum number of changes, newest first.',
  },
} as const;
