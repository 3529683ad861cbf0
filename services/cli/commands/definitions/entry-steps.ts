import { changedFields, referencesOf, unpacked } from '../../../../shared/catalog/entries.ts';
import { groupsOfEntry, type NamedKind } from '../../../../shared/catalog/kinds.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Target } from '../../target.ts';
import { allEntries } from '../catalog/entries.ts';
import { type Definitions, groupsIn } from './read-definitions.ts';
import type { Step } from './step.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import { inNamespace, namespaceOf, withoutNamespace } from '../../../../shared/namespace/names.ts';

/**
 * Compares the entries of a kind with those of the files. `unwanted` deletes the stored ones that the files lack, if the
 * files have this kind and name all their groups.
 */
export async function entrySteps(
  kind: NamedKind,
  definitions: Definitions,
  target: Target,
): Promise<{ steps: Step[]; unwanted: Step[] }> {
  const wanted = definitions.entries.filter((entry) => entry.kind === kind.name);
  if (wanted.length === 0) return { steps: [], unwanted: [] };
  const stored = new Map((await allEntries(target, kind)).map((entry) => [entry.name, entry]));
  const base = { what: kind.name, node_group: '', changes: '' };
  const steps: Step[] = [];
  for (const { name, value } of referredFirst(kind, wanted)) {
    const known = stored.get(name);
    stored.delete(name);
    const request = { name, value: { [kind.name]: value }, expected_revision: known?.revision ?? 0 };
    // An unchanged entry needs no right to change it.
    const isSame = known !== undefined && changedFields(unpacked(known.value).value, value).length === 0;
    const step: Step = { ...base, name, ...(isSame ? { outcome: 'UNCHANGED' } : await change(request, target)) };
    const shared = !known && value['local'] ? stored.get(withoutNamespace(target.namespace, name)) : undefined;
    steps.push(shared && step.outcome === 'FAILED' ? withShared(step, unpacked(shared.value).value, value) : step);
  }
  const named = groupsIn(definitions);
  const unwanted = [...stored.values()]
    .filter(({ owner }) => owner === '')
    .filter((entry) => groupsOfEntry(kind, unpacked(entry.value).value)?.every((group) => named.has(group)))
    .map(({ name, revision }): Step => {
      const request = { kind: kind.name, name, expected_revision: revision };
      return {
        ...base,
        name,
        outcome: 'DELETED',
        run: () => target.call('CatalogService/DeleteCatalogEntry', request),
      };
    });
  return { steps, unwanted };
}

/** Judges a calendar that a namespace cannot get as its own. A file that equals the shared one is still applied. */
function withShared(step: Step, shared: Values, value: Values): Step {
  if (changedFields(shared, { ...value, local: false }).length === 0)
    return { ...step, outcome: 'UNCHANGED', changes: '' };
  return { ...step, changes: `${step.changes}; --shared-calendars changes the shared one` };
}

/** Sorts the entries of a kind so that each comes after those that it refers to. The tracker refuses circles. */
function referredFirst(kind: NamedKind, entries: Definitions['entries']): Definitions['entries'] {
  const left = new Map(entries.map((entry) => [entry.name, entry]));
  const take = (name: string): Definitions['entries'] => {
    const entry = left.get(name);
    if (entry === undefined) return [];
    left.delete(name);
    const referred = referencesOf(kind, entry.value).filter((each) => each.kind === kind.name);
    return [...referred.flatMap((each) => [inNamespace(namespaceOf(name), each.name), each.name].flatMap(take)), entry];
  };
  return entries.flatMap(({ name }) => take(name));
}

/** Asks the tracker for the changes, because only it can compare secrets. */
async function change(
  request: { value: Record<string, Values> },
  target: Target,
): Promise<Pick<Step, 'outcome' | 'changes' | 'warnings' | 'run'>> {
  try {
    const {
      created,
      changed_fields: fields,
      warnings,
    } = await target.call('CatalogService/PutCatalogEntry', {
      ...request,
      dry_run: true,
    });
    if (!created && fields.length === 0) return { outcome: 'UNCHANGED', changes: '' };
    const run = (): Promise<unknown> => target.call('CatalogService/PutCatalogEntry', request);
    return {
      outcome: created ? 'CREATED' : 'CHANGED',
      changes: fields.join(', '),
      ...(warnings.length > 0 && { warnings }),
      run,
    };
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    return { outcome: 'FAILED', changes: `${error.reason}: ${error.message}` };
  }
}
