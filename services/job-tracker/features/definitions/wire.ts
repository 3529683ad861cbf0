import type { Core } from '../../core/wire.js';
import { Definitions } from './apply-definitions.js';
import { CatalogRequests } from './catalog-requests.js';
import type { Schedules } from '../schedules/wire.js';
import type { TrackerPorts } from '../../tracker-ports.js';

/** The components that store the entries of the catalog, and apply what files and applications declare. */
export interface DefinitionParts {
  catalogRequests: CatalogRequests;
  definitions: Definitions;
}

export function wireDefinitions(deps: Core & Schedules, { newId }: TrackerPorts): DefinitionParts {
  return { catalogRequests: new CatalogRequests(deps), definitions: new Definitions({ ...deps, newId }) };
}
