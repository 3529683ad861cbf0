/** An import of customers, each of whom goes to a CRM with a rate limit. A module for `lts task-tracker`. */
import { z } from 'zod';
import { DoNotRetry, type Runners } from '../../../../services/task-tracker/index.ts';
import { jobType } from '../../../../services/task-tracker/job-type.ts';
import { Records } from '../../../harness/programs/records.ts';

const records = new Records(process.env['TEST_RECORDS'] ?? '', 'import');

const upsert = jobType({
  type: 'upsert',
  node_group: 'crm',
  payload: z.object({ email: z.string(), cents: z.number() }),
  result: z.object({ cents: z.number() }),
  max_retry_times: 1,
  retry_policy: { delay: 10 },
});
const importFile = jobType({ type: 'import', node_group: 'shop', payload: z.array(z.string()) });

export const runners: Runners = {
  ...importFile.runner(async (emails, { runParts }) => {
    const rows = emails.map((email, at) => upsert.part(email, { email, cents: at + 1 }));
    const { failed, results } = await runParts('rows', rows);
    if (failed > 0) throw new DoNotRetry(`${failed} rows failed`);
    let cents = 0;
    for await (const row of results()) cents += upsert.result(row).cents;
    return cents;
  }),
  ...upsert.runner(({ email, cents }, { retryTimes }) => {
    if (cents % 100 === 0 && retryTimes === 0) throw new Error('503 Service Unavailable');
    records.add(`${Date.now()} ${email}`);
    return { cents };
  }),
};
