/** The record of which owner has declared which definitions. Only the tracker that owns a group writes its entries. */
import type { DefinitionChange__Output } from '../../../../shared/grpc/generated/lts/v1/DefinitionChange.ts';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.ts';

/** A short hash for each field that a definition sets. A hash is empty while its field is being written. */
export type FieldHashes = Record<string, string>;

/** The definitions of one owner in one group. An empty entry stays, because its revision fences older replicas. */
export interface Applied {
  nodeGroup: string;
  owner: string;
  revision: number;
  /** Each task with the hash of its last applied definition. The hash is empty while a change is under way. */
  schedules: [taskId: string, hash: string][];
  /** The fields of each task as they were last declared. Missing in what trackers before 0.25.0 have stored. */
  fields?: [taskId: string, hashes: FieldHashes][];
  /** The types whose failure handlers it declares. */
  handlers: string[];
}

/** By group and owner, with a space between them. */
export const appliedEntries: DocumentKind<Applied> = 'applied';

/** A change for the audit. */
export interface RecordedChange {
  nodeGroup: string;
  target: string;
  before: object;
  after: object;
}

/** The planned action for one definition. */
export interface Step {
  change: DefinitionChange__Output;
  /** Makes the change, and corrects `change` if it turns out otherwise. Undefined if nothing is written. */
  run?: () => Promise<Omit<RecordedChange, 'nodeGroup' | 'target'>>;
}

/** Returns the entries that the tracker's copy of the catalog has. */
export function allApplied(catalog: Catalog): Applied[] {
  return Array.from(catalog.documents(appliedEntries).values(), ({ value }) => value);
}

/** Returns a function that finds the owner of a schedule, or the empty text. Use it for one request. */
export function scheduleOwners(catalog: Catalog): (nodeGroup: string, taskId: string) => string {
  const all = allApplied(catalog);
  const byGroup = new Map<string, Map<string, string>>();
  return (nodeGroup, taskId) => {
    if (!byGroup.has(nodeGroup)) {
      const ofGroup = all.filter((each) => each.nodeGroup === nodeGroup);
      byGroup.set(
        nodeGroup,
        new Map(ofGroup.flatMap(({ owner, schedules }) => schedules.map(([task]) => [task, owner]))),
      );
    }
    return byGroup.get(nodeGroup)?.get(taskId) ?? '';
  };
}

/** Returns the owner of the failure handler of a type, or the empty text. */
export function handlerOwner(all: readonly Applied[], nodeGroup: unknown, type: unknown): string {
  return all.find((each) => each.nodeGroup === nodeGroup && each.handlers.includes(type as string))?.owner ?? '';
}
