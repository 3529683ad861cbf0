import { GroupSet } from '../../../../shared/access/group-set.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { hiddenValue } from '../../../../shared/job/hidden-value.ts';
import { secretsOf } from '../../../../shared/job/built-in-jobs.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import type { ClientHandler } from '../../command.ts';
import { groupFilter } from '../../options/group-filter.ts';
import { reportMissing } from '../../output/report-missing.ts';
import { allSchedules } from '../schedule/all-schedules.ts';
import type { exportOptions } from './options.ts';
import { plainJob } from '../../../../shared/definitions/plain-fields.ts';
import { referencesOf, unpacked } from '../../../../shared/catalog/entries.ts';
import { catalogKinds, groupsOfEntry, type NamedKind } from '../../../../shared/catalog/kinds.ts';
import { namespaceOfEntry, withGroups } from '../../../../shared/namespace/groups.ts';
import { inNamespace, isInNamespace, namespaceOf, withoutNamespace } from '../../../../shared/namespace/names.ts';
import type { Target } from '../../target.ts';
import { allEntries } from '../catalog/entries.ts';
import { toFileForm } from '../catalog/file-form.ts';
import { keyLimitsOf, lastingLimits } from './group-steps.ts';
import { yamlOf } from '../../../../shared/definitions/yaml-text.ts';
import { storedCalendarName } from '../../../../shared/calendar/open-times.ts';
import { maxDefinitionsMiB } from '../../job-input/yaml/read-entries.ts';
import type { Output } from '../../output/output.ts';
import { intervalStart } from './interval-start.ts';
import { writeDefinitionFiles } from './out-dir.ts';

/** lts export: prints schedules, limits and the catalog in the format of `lts apply`, without their namespace. */
export const exportDefinitions: ClientHandler<ValuesOf<typeof exportOptions>> = async ({ options, target, output }) => {
  const filter = groupFilter(options.group);
  const { queues, missing } = await target.call('AdminService/ListQueues', {});
  const { namespace } = target;
  const patterns = (options.group?.join(',') ?? '*').split(',');
  const chosen = new GroupSet(patterns.map((each) => inNamespace(namespace, each.trim())));
  const foreign = new Set<string>();
  const shortName = (group: string): string => {
    if (!isInNamespace(namespace, group)) foreign.add(group);
    return withoutNamespace(namespace, group);
  };
  const groups: object[] = [];
  for (const { node_group: name, limits, has_keys: hasKeys } of queues.filter((queue) =>
    chosen.has(queue.node_group),
  )) {
    const keys = hasKeys ? await keyLimitsOf(target, name) : undefined;
    const lasting = { ...lastingLimits(limits), ...(keys?.size && { keys: Object.fromEntries(keys) }) };
    if (Object.keys(lasting).length > 0) groups.push({ node_group: shortName(name), ...lasting });
  }
  const jobs: object[] = [];
  const calendars: CalendarUse[] = [];
  for await (const schedule of allSchedules(target, { ...filter, with_jobs: true })) {
    const { job, state, payloads_hidden: isHidden, fire_count: fires } = schedule;
    const start = intervalStart(schedule);
    if (isHidden)
      throw new LtsError(
        'NOT_PERMITTED',
        `schedule ${job?.task_id} of group ${job?.node_group} has a payload, parameters, a script or a query, which need the role inspect; a file without them would delete them when it is applied`,
      );
    jobs.push({
      ...plainJob(withGroups({ ...job, ...(start && { trigger_time: start }) }, shortName)),
      ...(state === 'SCHEDULE_STATE_SUSPENDED' && { suspended: true }),
    });
    if (job?.calendar) calendars.push({ name: job.calendar.name, namespace: namespaceOf(job.node_group) });
    if (job) warnOfCopy(job, fires, output);
  }
  const definitions = {
    ...(groups.length > 0 ? { groups } : {}),
    jobs,
    ...(await catalogLists(chosen, calendars, target)),
  };
  write(definitions, options.outDir, output);
  if (foreign.size > 0)
    output.message(
      `the schedules name groups outside of ${namespace}, which lts apply would move into its namespace: ${[...foreign].join(', ')}`,
    );
  reportMissing(missing, output);
  return 'ok';
};

function write(definitions: Record<string, object[]>, folder: string | undefined, output: Output): void {
  if (folder !== undefined) {
    const lists = Object.entries(definitions).map(([list, entries]) => [list, entries.map((entry) => yamlOf([entry]))]);
    return writeDefinitionFiles(folder, Object.fromEntries(lists) as Record<string, string[]>);
  }
  const text = output.isJson ? JSON.stringify(definitions, undefined, 2) : yamlOf(definitions);
  output.data(definitions, () => text);
  if (Buffer.byteLength(text) >= maxDefinitionsMiB * 1024 * 1024)
    output.message(`warning: lts apply reads files of up to ${maxDefinitionsMiB} MiB; export again with --out-dir`);
}

/** The name of a calendar, and the namespace in which it is read. */
interface CalendarUse {
  name: string;
  namespace: string;
}

/** Returns the stored names of the calendars that are used, with their bases. */
function usedCalendars(uses: readonly CalendarUse[], stored: ReadonlyMap<string, Values>): string[] {
  return [...new Set(uses.map(({ namespace }) => namespace))].flatMap((namespace) => {
    const storedName = (name: string): string => storedCalendarName(name, (each) => stored.get(each), namespace) ?? '';
    const names = new Set(uses.filter((use) => use.namespace === namespace).map(({ name }) => storedName(name)));
    // The loop also visits the bases that it adds.
    for (const name of names)
      for (const base of (stored.get(name)?.['bases'] ?? []) as string[]) names.add(storedName(base));
    return [...names];
  });
}

/** Returns the lists of the catalog, with the entries that belong to the chosen groups, and the calendars that they use. */
async function catalogLists(
  chosen: GroupSet,
  calendars: CalendarUse[],
  target: Target,
): Promise<Record<string, object[]>> {
  const lists: [string, object[]][] = [];
  // Entries refer to those of earlier kinds.
  for (const kind of catalogKinds.toReversed()) {
    const entries = await allEntries(target, kind);
    const values = new Map(entries.map(({ name, value }) => [name, unpacked(value).value]));
    const names = new Set(kind.name === 'calendar' ? usedCalendars(calendars, values) : []);
    for (const [name, value] of values)
      if ((groupsOfEntry(kind, value) ?? ['*']).every((group) => chosen.includes(group))) names.add(name);
    for (const name of names)
      for (const referred of referencesOf(kind, values.get(name) ?? {}))
        if (referred.kind === 'calendar')
          calendars.push({ name: referred.name, namespace: namespaceOfEntry(name, values.get(name) ?? {}) });
    const own = entries.filter(({ name }) => names.has(name));
    if (own.length > 0)
      lists.unshift([kind.list, own.map((entry) => shortEntry(target.namespace, kind, toFileForm(kind, entry)))]);
  }
  return Object.fromEntries(lists);
}

/** Removes the namespace from the name and the groups of an entry in file form. */
function shortEntry(namespace: string, { groupField: field }: NamedKind, entry: Values): Values {
  const { local, ...others } = entry;
  if (namespace !== '' && local) return { ...others, name: withoutNamespace(namespace, entry['name'] as string) };
  if (namespace === '' || field === undefined) return entry;
  const short = (value: unknown): unknown =>
    Array.isArray(value) ? value.map(short) : withoutNamespace(namespace, value as string);
  return { ...entry, name: short(entry['name']), [field]: short(entry[field]) };
}

function warnOfCopy(job: Job__Output, fires: number, output: Output): void {
  const warn = (text: string): void => output.message(`warning: ${job.node_group}/${job.task_id} ${text}`);
  if (job.repeat_count > 0 && fires > 0)
    warn(`has had ${fires} of its ${job.repeat_count} runs; a copy of it counts from 0, so lower its repeat_count`);
  const hidden = [...secretsOf(job)].flatMap(([path, value]) => (value === hiddenValue ? path : []));
  if (hidden.length > 0) warn(`has hidden values; to apply it elsewhere, fill in ${hidden.join(', ')}`);
}
