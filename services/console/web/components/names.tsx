import type { JSX } from 'preact';
import type { Job, Run } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** A run or a schedule. */
export type WithJob = Pick<Run, 'job' | 'period'>;

/** Returns the name of a run with its period, which tells it from the other runs of its task. */
export function nameWithPeriod({ job, period }: WithJob): string {
  return [shownTaskId(job), period].filter(Boolean).join(' ');
}

/** Lists the names of the first runs or schedules, for confirmation dialogs. */
export function Names({ of }: { of: readonly WithJob[] }): JSX.Element {
  return (
    <ul class="names">
      {of.slice(0, 5).map((each, index) => (
        <li key={index}>{nameWithPeriod(each)}</li>
      ))}
      {of.length > 5 && <li>{t.andMore(of.length - 5)}</li>}
    </ul>
  );
}

/** Returns the distinct groups of runs or schedules. */
export function groupsOf(all: readonly WithJob[]): string[] {
  return [...new Set(all.map(({ job }) => job?.node_group ?? ''))];
}

/** Shows the title of a job after its task id, in a row of a list. */
export function Title({ job }: { job: Job | undefined }): JSX.Element | null {
  return job?.title ? (
    <span class="title name" title={job.title}>
      {job.title}
    </span>
  ) : null;
}

/** Shows the title and the description of a job below the heading of its page. */
export function About({ job }: { job: Job | undefined }): JSX.Element | null {
  if (!job?.title && !job?.description) return null;
  return (
    <div class="about">
      {job.title && <strong dir="auto">{job.title}</strong>}
      {job.description && <p dir="auto">{job.description}</p>}
    </div>
  );
}
