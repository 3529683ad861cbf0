import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { setQuery } from '../state/address.ts';
import { send } from '../state/call.ts';
import type { Response } from '../state/calls.ts';
import { namespace } from '../state/namespace.ts';
import { setPreferences } from '../state/preferences.ts';
import { denialReason } from '../state/session.ts';
import { t } from '../texts/texts.ts';

/** Reads the namespaces of all groups that the user may see. */
async function readNamespaces(): Promise<string[]> {
  if (denialReason('AdminService/ListQueues') !== undefined) return [];
  const { queues = [] } = (await send(
    'POST',
    'lts.v1.AdminService/ListQueues',
    {},
  )) as Response<'AdminService/ListQueues'>;
  return queues.map(({ node_group: group = '' }) => /^(\w[^:]*):/.exec(group)?.[1] ?? '');
}

function choose(chosen: string): void {
  setPreferences({ namespace: chosen });
  setQuery({ group: undefined });
  location.reload();
}

/** Chooses the namespace of all lists. Hidden in a cluster without namespaces. */
export function NamespaceChooser(): JSX.Element | null {
  const [found, setFound] = useState<string[]>([]);
  // The page itself reports a cluster that does not answer.
  const load = (): void => void readNamespaces().then(setFound, () => undefined);
  useEffect(load, []);
  const names = [...new Set([namespace, ...found])].filter(Boolean).toSorted();
  if (names.length === 0) return null;
  return (
    <label class="namespace">
      <span>{t.namespace}</span>
      <select value={namespace} onFocus={load} onChange={(event) => choose(event.currentTarget.value)}>
        <option value="">{t.allNamespaces}</option>
        {names.map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}
