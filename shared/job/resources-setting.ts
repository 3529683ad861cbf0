import { list, type SettingKind, text } from '../config/kinds.ts';
import { LtsError, messageOf } from '../errors/lts-error.ts';
import { refuse } from './field-checks.ts';
import { resourcesCheck } from './resources.ts';

/** The form of resources in options and settings: gpu=1,memory=8GiB. */
export const resourceList: SettingKind<string[]> = list(
  text({ pattern: /^[^=\s]+=[^=\s]+$/, form: 'name=amount, such as gpu=1 or memory=8GiB', word: 'name=amount' }),
);

/** Converts the entries of a `resourceList` to checked resources. Throws INVALID_ARGUMENT. */
export function resourcesFromList(entries: readonly string[], field: string): Record<string, string> {
  const pairs = entries.map((entry) => entry.split('=') as [string, string]);
  const resources = Object.fromEntries(pairs);
  const repeated = pairs.find(([name], at) => pairs.findIndex(([other]) => other === name) < at);
  if (repeated !== undefined) refuse(field, entries.join(), `give ${repeated[0]} only once`);
  return resourcesCheck(resources, field);
}

/** Checks the setting `resources` of a worker. Throws CONFIG_INVALID. */
export function checkOffer({ resources }: { resources: readonly string[] }): void {
  try {
    resourcesFromList(resources, 'resources');
  } catch (error) {
    throw new LtsError('CONFIG_INVALID', messageOf(error));
  }
}
