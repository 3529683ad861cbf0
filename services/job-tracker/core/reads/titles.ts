/**
 * Adds the titles, descriptions and original task ids of jobs to the rows of lists. They are only in the job's bytes, which lists
 * do not read. So the policy marks the jobs that have one, and only these are read, once each.
 */
import { LRUCache } from 'lru-cache';
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { ScheduleRow } from '../../store/schedule-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

export interface JobTexts {
  title: string;
  description: string;
  originalTaskId: string;
}

/** Maximum number and size of the jobs that are read for one page. The page ends earlier beyond them. */
const [maxReads, maxPageBytes] = [500, 64 * 1024 * 1024];
/** Number of schedules that are read at once. */
const schedulesAtOnce = 20;

const noTexts: JobTexts = { title: '', description: '', originalTaskId: '' };

/** Texts by the id of a run or of a schedule's definition. The job of an id never changes. */
const cache = new LRUCache<string, JobTexts>({
  maxSize: 8_000_000,
  sizeCalculation: (texts) => 100 + Object.values(texts).join('').length,
});

/** Returns the runs with their texts, or only the first ones if reading all would take too long. */
export function runsWithTexts(
  store: WithStatus<'findJobs'>,
  rows: readonly InstanceRow[],
  maxBytes = maxPageBytes,
): Promise<(InstanceRow & JobTexts)[]> {
  const titled = rows.filter((row) => row.titled);
  return withTexts(rows, titled, maxBytes, (some) => store.status.findJobs(some.map(({ id }) => id)));
}

/** Returns the schedules with their texts, or only the first ones if reading all would take too long. */
export function schedulesWithTexts(
  store: WithStatus<'findSchedule'>,
  rows: readonly ScheduleRow[],
): Promise<(ScheduleRow & JobTexts)[]> {
  const titled = rows.filter(({ policy }) => policy.titled);
  const jobOf = async ({ nodeGroup, taskId }: ScheduleRow): Promise<Buffer | undefined> =>
    (await store.status.findSchedule(nodeGroup, taskId))?.job;
  return withTexts(rows, titled, maxPageBytes, (some) => Promise.all(some.slice(0, schedulesAtOnce).map(jobOf)));
}

function textsOf(job: Buffer): JobTexts {
  const { title, description, original_task_id: originalTaskId = '' } = readGivenFields(job);
  return { title, description, originalTaskId };
}

/** @param readJobs returns the jobs of the first rows, at least one */
async function withTexts<T extends { id: string }>(
  rows: readonly T[],
  titled: readonly T[],
  maxBytes: number,
  readJobs: (rows: readonly T[]) => Promise<(Buffer | undefined)[]>,
): Promise<(T & JobTexts)[]> {
  const texts = new Map(titled.map((row) => [row, cache.get(row.id)]));
  const unknown = titled.filter((row) => texts.get(row) === undefined);
  let [done, bytes] = [0, 0];
  while (done < Math.min(unknown.length, maxReads) && bytes < maxBytes) {
    for (const job of await readJobs(unknown.slice(done, maxReads))) {
      const row = unknown[done++] as T;
      const read = job === undefined ? noTexts : textsOf(job);
      texts.set(row, read);
      cache.set(row.id, read);
      bytes += job?.length ?? 0;
    }
  }
  const end = done < unknown.length ? rows.indexOf(unknown[done] as T) : rows.length;
  return rows.slice(0, end).map((row) => ({ ...row, ...(texts.get(row) ?? noTexts) }));
}
