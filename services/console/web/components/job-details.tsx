import type { JSX } from 'preact';
import type { JobViewProps } from '../forms/job-view.tsx';
import { onDemand } from './on-demand.tsx';

const WithJobView = onDemand(() => import('../forms/job-view.tsx'));

/** Shows the job of a run, a schedule or a step. */
export function JobDetails(props: JobViewProps): JSX.Element {
  return <WithJobView>{({ JobView }) => <JobView {...props} />}</WithJobView>;
}
