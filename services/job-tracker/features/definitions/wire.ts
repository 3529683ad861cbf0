import type { Core } from '../../core/wire.ts';
import { Definitions } from './apply-definitions.ts';
import { CatalogRequests } from './catalog-requests.ts';
import type { Schedules } from '../schedules/wire.ts';
import type { TrackerPorts } from '../../tracker-ports.ts';

/** The components that store the entries of the catalog, and apply what files and applications declare. */
export interface DefinitionParts {
  catalogRequests: CatalogRequests;
  definitions: Definitions;
}

export function wireDefinitions(deps: Core & Schedules, { newId }: TrackerPorts): DefinitionParts {
  return { catalogRequests: new CatalogRequests(deps), definitions: new Definitions({ ...deps, newId }) };
}
