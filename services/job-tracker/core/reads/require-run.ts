import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { isId } from '../../../../shared/ids.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** Returns a run of an owned group with its job. Throws INVALID_ARGUMENT, NOT_OWNER or INSTANCE_NOT_FOUND. */
export async function requireRun(
  deps: { ownership: Pick<Ownership, 'require'>; store: WithStatus<'findInstance'> },
  group: string,
  id: string,
): Promise<InstanceRow> {
  if (!isId(id)) throw invalidField('instance_id', `instance_id is ${quoted(id)}; use the UUIDv7 that submit gave`);
  deps.ownership.require(group);
  const row = await deps.store.status.findInstance({ id });
  if (row?.nodeGroup === group) return row;
  throw new LtsError('INSTANCE_NOT_FOUND', `group ${group} has no instance ${id}; check the id and the group`);
}
