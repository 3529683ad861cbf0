import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { JobTexts } from './titles.ts';

/** Maximum size of the jobs in a reply. It may have 4 MiB, of which texts take up to half. A single job always fits. */
const maxBytes = 1_900_000;
/** Number of jobs that are read at once. */
const readAtOnce = 20;

/** List items always have type, priority and title, even if the job relied on defaults. */
export function listed<T extends { job?: Job | null }>(
  item: T,
  { type, priority, title = '', originalTaskId = '' }: { type: string; priority: number } & Partial<JobTexts>,
): T {
  const texts = { ...(title !== '' && { title }), ...(originalTaskId !== '' && { original_task_id: originalTaskId }) };
  return { ...item, job: { ...texts, ...item.job, type, priority } };
}

/** Returns the rows with their jobs, or as many of the first ones as fit into one reply. */
export async function withJobs<T extends { job: Buffer | undefined }>(
  rows: readonly T[],
  read: (row: T) => Promise<{ job: Buffer | undefined } | undefined>,
): Promise<T[]> {
  const whole: T[] = [];
  let bytes = 0;
  for (let at = 0; at < rows.length; at += readAtOnce) {
    const some = rows.slice(at, at + readAtOnce);
    const found = await Promise.all(some.map(read));
    for (const [i, row] of some.entries()) {
      const job = found[i]?.job;
      bytes += job?.length ?? 0;
      if (bytes > maxBytes && whole.length > 0) return whole;
      whole.push({ ...row, job });
    }
  }
  return whole;
}
