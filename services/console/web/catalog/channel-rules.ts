import { firstRules } from '../../../../shared/catalog/first-rules.ts';
import { inNamespace } from '../../../../shared/namespace/names.ts';
import { call } from '../state/call.ts';
import { namespace } from '../state/namespace.ts';

/** Adds a channel to the rules of `lts alert setup`, which are made if they do not exist. */
export async function addToFirstRules(channel: string): Promise<undefined> {
  for (const [rule, first] of Object.entries(firstRules)) {
    const name = inNamespace(namespace, rule);
    const { entries = [] } = await call('CatalogService/ListCatalog', { kind: 'alert', prefix: name });
    const stored = entries.find((entry) => entry.name === name);
    const known = stored?.value?.alert ?? { ...first, node_groups: namespace ? [`${namespace}:*`] : [] };
    const alert: object = { ...known, to: [...new Set([...(known.to ?? []), channel])] };
    await call('CatalogService/PutCatalogEntry', { name, value: { alert }, expected_revision: stored?.revision ?? 0 });
  }
}
