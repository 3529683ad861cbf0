import { useState } from 'preact/hooks';
import { nearestName } from '../../../../shared/config/nearest-name.ts';
import { num } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { f } from '../texts/form-texts.ts';
import type { FieldName } from './field-table.ts';

/** Suggestions for a field, from the values that the cluster knows. */
export interface Suggestions {
  names?: readonly string[];
  /** Replaces the hint of the field. */
  hint?: string | undefined;
  /** Says that the value is probably a mistake. */
  warning?: string | undefined;
}

const knownTypesDays = 40;
const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD'];

function unknown(value: string, names: readonly string[], text: string): string | undefined {
  if (value === '' || names.includes(value)) return undefined;
  const nearest = nearestName(value, names);
  return nearest === undefined ? text : `${text} ${f.didYouMean(nearest)}`;
}

/** Returns the suggestions for a text input of a job in this group. */
export function useSuggestions(name: FieldName, value: string, group: string): Suggestions {
  const [since] = useState(() => (Math.floor(Date.now() / 86_400_000) - knownTypesDays) * 86_400_000);
  const asksGroups = name === 'node_group' || name === 'type';
  const queues = useWatch('AdminService/ListQueues', asksGroups ? {} : undefined).data;
  const groups = queues?.queues?.map((queue) => queue.node_group ?? '') ?? [];
  const asksTypes = name === 'type' && groups.includes(group);
  const typesRequest = { node_group: group, time_from: since, page_size: 1_000 };
  const types = useWatch('StatisticsService/ListTypes', asksTypes ? typesRequest : undefined);
  const calendars = useWatch('CatalogService/ListCatalog', name === 'calendar.name' ? { kind: 'calendar' } : undefined);
  if (name === 'node_group') return { names: groups, warning: queues && unknown(value, groups, f.newGroup) };
  if (asksTypes && types.data !== undefined && !types.isOld) {
    // A mistyped type is counted too once it has been submitted, but it never starts.
    const names = (types.data.types ?? [])
      .filter(({ type = '', numbers }) => num(numbers?.started) > 0 && !type.startsWith('lts.'))
      .map(({ type }) => type || 'default');
    return { names, warning: unknown(value, names, f.newType(group)) };
  }
  if (name === 'calendar.name') return { names: calendars.data?.entries?.map((entry) => entry.name ?? '') ?? [] };
  if (name === 'time_zone') return { names: Intl.supportedValuesOf('timeZone') };
  if (name === 'script.program') return { names: ['bash', 'sh', 'python3', 'node', 'pwsh'] };
  return name === 'web_call.method' ? { names: methods } : {};
}
