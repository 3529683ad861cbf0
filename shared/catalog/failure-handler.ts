import type { FailureHandler, FailureHandler__Output } from '../grpc/generated/lts/v1/FailureHandler.ts';
import { flag, matching, refuse, shortText } from '../job/field-checks.ts';
import { jobFields } from '../job/job-fields.ts';
import { groupCheck } from '../job/job-names.ts';
import type { CatalogKind } from './kind.ts';

export const failureHandler: CatalogKind<Omit<FailureHandler__Output, '_undoes' | '_max_retry_times'>> = {
  list: 'failure_handlers',
  plural: 'failure handlers',
  maxEntries: 1_000,
  read: ['submit', 'read'],
  write: ['operate'],
  groupField: 'node_group',
  fields: {
    node_group: groupCheck,
    type: matching(/^\P{Cc}{1,128}$/u, 'give the type of the failed jobs, or *', false),
    handler_type: shortText,
    max_retry_times: jobFields.max_retry_times.check,
    retry_policy: jobFields.retry_policy.check,
    undoes: flag,
  },
  check({ type, handler_type: handler }) {
    if (['', '*', type].includes(handler) || handler.startsWith('lts.'))
      refuse('handler_type', handler, 'give the type of a runner that only handles failures');
  },
};

/** Refuses `undoes` on a handler for all types, unless the stored handler has it already. */
export function refuseUndoingAll(handler: FailureHandler, stored: FailureHandler | undefined): void {
  const undoesAll = (each?: FailureHandler): boolean => each?.type === '*' && each.undoes === true;
  if (undoesAll(handler) && !undoesAll(stored))
    refuse(
      'undoes',
      true,
      'a handler for all types never undoes; name the type whose work it undoes, or leave undoes out',
    );
}
