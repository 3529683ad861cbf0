import { ruleMark } from '../../placement-rule.js';
import { bindingEnd } from '../../common/policy-text.js';

/** The demand of an instance `i`, equal to that of `demandOf`. */
export const demandSql = `CASE WHEN i.policy IS NULL OR substr(i.policy, -2) <> '${bindingEnd}' THEN i.type
  ELSE i.type || '${ruleMark}' || json_extract(i.policy, '$[#-1]') END`;
