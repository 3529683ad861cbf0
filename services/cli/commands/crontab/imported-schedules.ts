import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { type ImportSettings, taskIdPrefix, taskIdsOf } from './job-from-entry.ts';
import type { CronEntry } from './read-crontab.ts';

/** Task id of an entry, with its schedule from an earlier import, if any. */
export interface Match {
  taskId: string;
  known?: Schedule__Output;
  /** Another task that runs the same command, possibly on the same node. */
  duplicateTask?: string;
}

const idOf = ({ job }: Schedule__Output): string => job?.task_id ?? '';
/** Strips the counter from a task id. The same command at several times has the ids …, …-2, …-3. */
const firstIdOf = (taskId: string): string => taskId.replace(/(-[0-9a-f]{6})-\d{1,5}$/, '$1');
const nodesOf = ({ job }: Schedule__Output): string[] =>
  job?.placement?.only_nodes === true ? job.placement.nodes : [];

/**
 * Finds the schedule of each entry among those of the group. `left` lists imported schedules of the same node and user
 * that match no entry.
 */
export function matchEntries(
  entries: readonly CronEntry[],
  place: ImportSettings & { isSystem: boolean },
  schedules: readonly Schedule__Output[],
): { matches: Map<CronEntry, Match>; left: string[] } {
  const imported = schedules.filter((schedule) => idOf(schedule).startsWith(taskIdPrefix));
  const isHere = (schedule: Schedule__Output): boolean =>
    place.node === undefined ? nodesOf(schedule).length === 0 : nodesOf(schedule).includes(place.node);
  const families = new Map<string, Schedule__Output[]>();
  for (const schedule of imported) {
    const first = firstIdOf(idOf(schedule));
    families.getOrInsert(first, []).push(schedule);
  }
  const relatives = (entry: CronEntry): Schedule__Output[] =>
    taskIdsOf(entry, place).flatMap((id) => families.get(id) ?? []);
  const free = new Set(imported.filter(isHere));
  const matches = new Map<CronEntry, Match>();
  // Match equal times first, so that an entry keeps its schedule when another with the same command is removed.
  for (const needsSameTime of [true, false])
    for (const entry of entries.filter((each) => !matches.has(each))) {
      const known = relatives(entry).find(
        (each) => free.has(each) && (!needsSameTime || each.job?.cron_expression === entry.schedule),
      );
      if (known === undefined) continue;
      free.delete(known);
      matches.set(entry, { taskId: idOf(known), known });
    }
  const taken = new Set(imported.map(idOf));
  const counts = new Map<string, number>();
  for (const entry of entries.filter((each) => !matches.has(each))) {
    const [first = ''] = taskIdsOf(entry, place);
    let count = counts.get(first) ?? 1;
    const numbered = (): string => (count === 1 ? first : `${first}-${count}`);
    while (taken.has(numbered())) count++;
    counts.set(first, count);
    taken.add(numbered());
    const duplicateTask = relatives(entry).find(
      (each) => !isHere(each) && (place.node === undefined || nodesOf(each).length === 0),
    );
    matches.set(entry, { taskId: numbered(), ...(duplicateTask && { duplicateTask: idOf(duplicateTask) }) });
  }
  const left = [...free].filter(({ job }) =>
    place.isSystem ? job?.script?.user !== '' : job?.script?.user === place.user,
  );
  return { matches, left: left.map(idOf) };
}
