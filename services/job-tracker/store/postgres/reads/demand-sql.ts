import { ruleMark } from '../../placement-rule.js';
import { bindingEnd } from '../../common/policy-text.js';

/** The demand of an instance `i`, as `demandOf` puts it together. */
export const demandSql = `CASE WHEN i.policy IS NULL OR right(i.policy, 2) <> '${bindingEnd}' THEN i.type
  ELSE i.type || '${ruleMark}' || (i.policy::json ->> -1) END`;
