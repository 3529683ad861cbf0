import { applyOwned, type OwnedDefinitions } from '../../../../shared/definitions/apply-owned.ts';
import { shortName } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import type { Step } from './step.ts';

/** Applies the definitions of an owner, and returns what was done. Undefined if a higher revision has been applied. */
export async function ownedSteps(definitions: OwnedDefinitions, target: Target): Promise<Step[] | undefined> {
  const { changes, superseded } = await applyOwned(target, definitions);
  if (superseded && changes.length === 0) return undefined;
  return changes.map(({ outcome, kind, node_group: group, name, changed_fields: fields, ...change }) => {
    const kept = change.kept_fields.length > 0 ? [`its edits of ${change.kept_fields.join(', ')} are kept`] : [];
    const warnings = [...change.warnings, ...kept];
    return {
      outcome: shortName(outcome, 'DEFINITION_OUTCOME') as Step['outcome'],
      what: kind as Step['what'],
      node_group: group,
      name,
      changes: fields.join(', '),
      ...(warnings.length > 0 && { warnings: warnings.map((text) => `${kind} ${name} of group ${group}: ${text}`) }),
    };
  });
}
