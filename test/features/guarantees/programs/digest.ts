import { z } from 'zod';
import { type JobType, jobType } from '../../../../services/task-tracker/job-type.ts';

export const digest: JobType<{ tenant: string }> = jobType({
  type: 'digest',
  node_group: 'shop',
  payload: z.object({ tenant: z.string() }),
  task_id: ({ tenant }) => tenant,
  max_lost: 100,
});
