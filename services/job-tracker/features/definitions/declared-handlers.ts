import { createHash } from 'node:crypto';
import { changedFields } from '../../../../shared/catalog/entries.ts';
import { refuseUndoingAll } from '../../../../shared/catalog/failure-handler.ts';
import { kindNamed } from '../../../../shared/catalog/kinds.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { FailureHandler__Output } from '../../../../shared/grpc/generated/lts/v1/FailureHandler.ts';
import type { ReceivedOf } from '../../../../shared/grpc/methods.ts';
import type { OwnedPartition } from '../../core/queue/owned-groups.ts';
import { allApplied, handlerOwner, type Step } from './applied.ts';
import type { Catalog, Entry } from '../../store/catalog/catalog.ts';
import { countedGroups, requireRoom } from './entry-borders.ts';
import { handlersByGroup, keepHandlerStart } from '../failure-handlers/failure-handlers.ts';

/**
 * Plans the failure handlers of one call of ApplyDefinitions. `types` are those of the owner's entry: it gains the new ones
 * at once, and loses each dropped one when its step has run. Throws NOT_CHANGEABLE or INVALID_ARGUMENT.
 */
export function handlerSteps(
  catalog: Catalog,
  request: ReceivedOf<'ScheduleService/ApplyDefinitions'>,
  types: Set<string>,
  fence: OwnedPartition,
): { writes: Step[]; deletes: Step[] } {
  const { node_group: nodeGroup, owner, failure_handlers: handlers } = request;
  const [stored, applied] = [handlersByGroup(catalog).get(nodeGroup), allApplied(catalog)];
  const changeOf = (
    name: string,
    outcome: 'CREATED' | 'CHANGED' | 'UNCHANGED' | 'DELETED',
    fields: string[] = [],
  ): Step['change'] => ({
    node_group: nodeGroup,
    kind: 'handler',
    name,
    outcome: `DEFINITION_OUTCOME_${outcome}`,
    changed_fields: fields,
    kept_fields: [],
    warnings: [],
    refusal: '',
  });
  const added = handlers.filter(({ type }) => !stored?.has(type)).length;
  const kind = kindNamed('handler');
  if (added > 0) requireRoom(kind, countedGroups(catalog, kind), nodeGroup, added);
  const writes = handlers.map((value): Step => {
    const [before, other] = [stored?.get(value.type), handlerOwner(applied, nodeGroup, value.type)];
    if (other !== '' && other !== owner)
      throw new LtsError(
        'NOT_CHANGEABLE',
        `the failure handler of ${value.type} in group ${nodeGroup} belongs to ${other}`,
      );
    refuseUndoingAll(value, before?.value);
    types.add(value.type);
    const fields = before
      ? [...(other === '' ? ['owner'] : []), ...changedFields({ ...before.value }, { ...value })]
      : [];
    if (before && fields.length === 0) return { change: changeOf(value.type, 'UNCHANGED') };
    const run: Step['run'] = async () => {
      await put(catalog, value, before, fence);
      return { before: before?.value ?? {}, after: value };
    };
    return { change: changeOf(value.type, before ? 'CHANGED' : 'CREATED', fields), run };
  });
  const dropped = request.keep_unlisted
    ? []
    : [...types].filter((type) => !handlers.some((each) => each.type === type));
  const deletes = dropped.flatMap((type): Step[] => {
    const before = stored?.get(type);
    if (before === undefined) return (types.delete(type), []);
    const run: Step['run'] = async () => {
      if (!(await catalog.delete(before))) throw changedMeanwhile();
      types.delete(type);
      return { before: before.value, after: {} };
    };
    return [{ change: changeOf(type, 'DELETED'), run }];
  });
  return { writes, deletes };
}

async function put(
  catalog: Catalog,
  value: FailureHandler__Output,
  before: Entry<FailureHandler__Output> | undefined,
  fence: OwnedPartition,
): Promise<void> {
  if (before) await keepHandlerStart(catalog, before);
  if (!(await catalog.put('handler', before?.name ?? nameOf(value), value, before, fence))) throw changedMeanwhile();
}

/** Makes the name of an entry. Groups and types may have characters that names cannot have. */
function nameOf({ node_group: group, type }: FailureHandler__Output): string {
  const hash = createHash('sha256').update(`${group} ${type}`).digest('hex').slice(0, 8);
  const readable = `${group}/${type === '*' ? 'all' : type}`.replaceAll(/^[^A-Za-z0-9]|[^\w.:@/-]/g, 'x');
  return `${readable.slice(0, 119)}-${hash}`;
}

function changedMeanwhile(): LtsError {
  return new LtsError('STALE_EPOCH', 'a failure handler or the owner of its group has changed meanwhile; call again');
}
