import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { groupForm, requiredKeyCheck } from '../../../../shared/job/job-names.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import { jobFromRecord } from '../../job-input/job-from-record.ts';
import { numberInText } from '../../job-input/numbers-in-text.ts';
import { UsageError } from '../../usage-error.ts';
import { entriesOf, type Entry } from '../../job-input/yaml/read-entries.ts';
import type { KindName } from '../../../../shared/catalog/kind.ts';
import { catalogKinds } from '../../../../shared/catalog/kinds.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { type FieldCheck, flag, type Values } from '../../../../shared/job/field-checks.ts';
import { groupLimitChecks, keyLimitChecks } from '../../../../shared/job/limit-fields.ts';
import {
  calendarInNamespace,
  entryInNamespace,
  entryNameInNamespace,
  groupInNamespace,
  jobInNamespace,
} from '../../../../shared/namespace/groups.ts';
import { fromFileForm } from '../catalog/file-form.ts';

/** Limits of a group or a key, by their fields. */
export type Limits = Partial<Record<string, number | boolean>>;

/** Desired state, as read from the files. */
export interface Definitions {
  /** `keys` is missing if the entry leaves the own limits of keys alone. */
  groups: { name: string; limits: Limits; keys?: Map<string, Limits> }[];
  jobs: Job[];
  entries: { kind: KindName; name: string; value: Values }[];
}

/** Returns the groups that the limits and schedules of the files name. */
export function groupsIn({ groups, jobs }: Definitions): Set<string> {
  return new Set([...groups.map(({ name }) => name), ...jobs.map(({ node_group: group = '' }) => group)]);
}

const maxProblems = 20;

/** Reads YAML or JSON files, and gives groups their full names. Throws UsageError, which names up to 20 problems with their lines. */
export function readDefinitions(paths: readonly string[], namespace = '', sharesCalendars = false): Definitions {
  const found: Definitions = { groups: [], jobs: [], entries: [] };
  const places = new Map<string, string>();
  const problems: string[] = [];
  for (const path of paths)
    for (const entry of entriesOf(path))
      try {
        const name = addEntry(entry, found, namespace, sharesCalendars);
        const before = places.get(name);
        if (before !== undefined) throw new UsageError(`${entry.place} defines the same as ${before}`);
        places.set(name, entry.place);
      } catch (error) {
        if (error instanceof UsageError) problems.push(error.message);
        else if (error instanceof LtsError) problems.push(`${entry.placeOf(error.message)}: ${error.message}`);
        else throw error;
      }
  const more = problems.length - maxProblems;
  if (problems.length > 0)
    throw new UsageError([...problems.slice(0, maxProblems), ...(more > 0 ? [`and ${more} more`] : [])].join('\n'));
  return found;
}

/** Adds an entry to the definitions and returns its key, which must be unique. Throws UsageError or LtsError. */
function addEntry(
  { list, place, value, placeOf }: Entry,
  { groups, jobs, entries }: Definitions,
  namespace: string,
  sharesCalendars: boolean,
): string {
  if (!isRecord(value)) throw new UsageError(`${place} is no entry with fields, such as node_group: etl`);
  const kind = catalogKinds.find((each) => each.list === list);
  if (kind !== undefined) {
    const isLocal = kind.name === 'calendar' && !sharesCalendars;
    const given = calendarInNamespace(isLocal ? namespace : '', fromFileForm(kind, value));
    const name = entryNameInNamespace(namespace, kind, given.name);
    entries.push({ kind: kind.name, name, value: entryInNamespace(namespace, kind, given.value) });
    return `${kind.name} ${name}`;
  }
  if (list === 'groups') {
    const { node_group: name, keys, ...limits } = value;
    if (typeof name !== 'string' || !groupForm.test(name))
      throw new UsageError(`${place} has no node_group of up to 64 letters, digits and ._:-`);
    const group = groupInNamespace(namespace, name);
    groups.push({
      name: group,
      limits: checkedLimits(limits, groupLimitChecks, place, 'a group'),
      ...(keys !== undefined && { keys: checkedKeys(keys, place) }),
    });
    return `group ${group}`;
  }
  const job = jobInNamespace(namespace, jobFromRecord({ place, read: () => value, placeOf }, { keepsHidden: true }));
  if (!isSchedule(job))
    throw new UsageError(
      `${place} has neither cron_expression nor repeat_interval, so it would run each time; send single jobs with lts job submit`,
    );
  jobs.push(job);
  return `job ${job.node_group}/${job.task_id}`;
}

/** Checks the limits of a group or a key. `owner` names it for errors. */
function checkedLimits(limits: unknown, checks: Record<string, FieldCheck>, place: string, owner: string): Limits {
  if (!isRecord(limits)) throw new UsageError(`${place} has no limits, such as max_running: 5`);
  // A pause is temporary, so files do not have it.
  const { paused: _paused, ...lasting } = checks;
  const checked: Values = {};
  for (const [name, given] of Object.entries(limits)) {
    const check = Object.hasOwn(lasting, name) ? lasting[name] : undefined;
    if (check === undefined)
      throw new UsageError(`${place} has ${name}; ${owner} has ${Object.keys(lasting).join(', ')}`);
    const value = check === flag ? given : numberInText(given);
    if (check !== flag && (typeof value !== 'number' || !(value >= 0)))
      throw new UsageError(`${place}: ${name} is not a number from 0`);
    checked[name] = check(value, name);
  }
  return checked as Limits;
}

function checkedKeys(keys: unknown, place: string): Map<string, Limits> {
  if (!isRecord(keys)) throw new UsageError(`${place}: keys is no map, such as { acme: { max_running: 5 } }`);
  return new Map(
    Object.entries(keys).map(([key, limits]) => [
      requiredKeyCheck(key, 'keys') as string,
      checkedLimits(limits, keyLimitChecks, `${place}: key ${key}`, 'a key'),
    ]),
  );
}

function isRecord(value: unknown): value is Values {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
