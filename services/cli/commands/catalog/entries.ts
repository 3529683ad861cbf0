import { unpacked } from '../../../../shared/catalog/entries.ts';
import { groupsOfEntry, type NamedKind } from '../../../../shared/catalog/kinds.ts';
import type { CatalogEntry__Output } from '../../../../shared/grpc/generated/lts/v1/CatalogEntry.ts';
import { inNamespace, isInNamespace } from '../../../../shared/namespace/names.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import { yamlOf } from '../../../../shared/definitions/yaml-text.ts';
import { toFileForm } from './file-form.ts';

type Caller = Pick<Target, 'call'>;

const outside = (target: Target): Caller => ({ call: (name, request) => target.callOutside(name, request) });

/** Reads the entries of a kind that the caller may see. */
export async function allEntries(
  target: Caller,
  { name: kind }: NamedKind,
  prefix = '',
): Promise<CatalogEntry__Output[]> {
  const entries: CatalogEntry__Output[] = [];
  let token = '';
  do {
    const page = await target.call('CatalogService/ListCatalog', { kind, prefix, page_token: token });
    entries.push(...page.entries);
    token = page.next_page_token;
  } while (token !== '');
  return entries;
}

/** Reads the entries for the groups of the namespace whose names lack its prefix, such as those made in the console. */
async function unprefixedEntries(target: Target, kind: NamedKind, prefix?: string): Promise<CatalogEntry__Output[]> {
  if (target.namespace === '' || kind.groupField === undefined) return [];
  const isOwn = (name: string): boolean => isInNamespace(target.namespace, name);
  const entries = await allEntries(outside(target), kind, prefix);
  return entries.filter(({ name, value }) => !isOwn(name) && groupsOfEntry(kind, unpacked(value).value)?.every(isOwn));
}

/** Returns the caller that reaches a listed entry by its name. One with the prefix of the namespace comes first. */
async function callerFor(target: Target, kind: NamedKind, name: string): Promise<Caller> {
  if (!(await unprefixedEntries(target, kind, name)).some((each) => each.name === name)) return target;
  const full = inNamespace(target.namespace, name);
  return (await allEntries(target, kind, name)).some((each) => each.name === full) ? target : outside(target);
}

/** Returns the full name of the namespace's own calendar, if it has one of this name. */
async function storedName(target: Target, kind: NamedKind, name: string): Promise<string> {
  const full = inNamespace(target.namespace, name);
  const own = kind.name === 'calendar' && full !== name ? await allEntries(target, kind, full) : [];
  return own.some((each) => each.name === full && each.value?.calendar?.local) ? full : name;
}

/** lts KIND list: prints a column for each field that an entry has. */
export const listEntries =
  (kind: NamedKind): ClientHandler<object> =>
  async ({ args: [prefix], target, output }) => {
    const entries = [...(await allEntries(target, kind, prefix)), ...(await unprefixedEntries(target, kind, prefix))];
    const forms = entries.map((entry) => toFileForm(kind, entry));
    const fields = [
      'name',
      ...Object.keys(kind.fields).filter((field) => output.isCsv || forms.some((form) => field in form)),
    ];
    output.data(entries, () => ({
      head: [...fields.map((field) => field.replaceAll('_', ' ')), 'changed'],
      rows: entries.map(({ changed_at: changedAt }, i) => [
        ...fields.map((field) => cellOf(forms[i]?.[field])),
        formatTime(changedAt),
      ]),
    }));
    return 'ok';
  };

/** Returns a value as one cell. A list of messages is only counted. */
function cellOf(value: unknown): string {
  const items = [value ?? []].flat() as (string | object)[];
  return items.every((item) => typeof item !== 'object') ? items.join(', ') : String(items.length);
}

/** lts KIND get. */
export const getEntry =
  (kind: NamedKind): ClientHandler<object> =>
  async ({ args: [name = ''], target, output }) => {
    const caller = await callerFor(target, kind, name);
    const { entry } = await caller.call('CatalogService/GetCatalogEntry', {
      kind: kind.name,
      name: await storedName(target, kind, name),
    });
    output.data(entry, () => yamlOf({ [kind.list]: entry === null ? [] : [toFileForm(kind, entry)] }));
    return 'ok';
  };

/** lts KIND delete. */
export const deleteEntry =
  (kind: NamedKind): ClientHandler<object> =>
  async ({ args: [name = ''], target, output }) => {
    const caller = await callerFor(target, kind, name);
    await caller.call('CatalogService/DeleteCatalogEntry', {
      kind: kind.name,
      name: await storedName(target, kind, name),
    });
    output.data({ deleted: name }, () => `${kind.name} ${name} is deleted`);
    return 'ok';
  };
