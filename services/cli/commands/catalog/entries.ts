import type { NamedKind } from '../../../../shared/catalog/kinds.js';
import type { CatalogEntry__Output } from '../../../../shared/grpc/generated/lts/v1/CatalogEntry.js';
import type { ClientHandler } from '../../command.js';
import { formatTime } from '../../output/output.js';
import type { Target } from '../../target.js';
import { yamlOf } from '../../../../shared/definitions/yaml-text.js';
import { toFileForm } from './file-form.js';

/** Reads the entries of a kind that the caller may see. */
export async function allEntries(
  target: Target,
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

/** lts KIND list: prints a column for each field that an entry has. */
export const listEntries =
  (kind: NamedKind): ClientHandler<object> =>
  async ({ args: [prefix], target, output }) => {
    const entries = await allEntries(target, kind, prefix);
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
    const { entry } = await target.call('CatalogService/GetCatalogEntry', { kind: kind.name, name });
    output.data(entry, () => yamlOf({ [kind.list]: entry === null ? [] : [toFileForm(kind, entry)] }));
    return 'ok';
  };

/** lts KIND delete. */
export const deleteEntry =
  (kind: NamedKind): ClientHandler<object> =>
  async ({ args: [name = ''], target, output }) => {
    await target.call('CatalogService/DeleteCatalogEntry', { kind: kind.name, name });
    output.data({ deleted: name }, () => `${kind.name} ${name} is deleted`);
    return 'ok';
  };
