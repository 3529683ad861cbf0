/** Two releases of a shop, as a module for `lts task-tracker`. A node id that begins with "new" runs the second. */
import { z } from 'zod';
import { durable, type Runners } from '../../../../services/task-tracker/index.ts';
import { jobType } from '../../../../services/task-tracker/job-type.ts';
import { Records } from '../../../harness/programs/records.ts';

const isNew = process.argv[process.argv.indexOf('--node-id') + 1]?.startsWith('new') === true;
const records = new Records(process.env['TEST_RECORDS'] ?? '', 'rolling');

/** The second release adds a value to an enum, and a required field. */
const channel = z.enum(isNew ? ['letter', 'chat'] : ['letter']);
const order = z.object({ id: z.number(), currency: isNew ? z.string() : z.string().optional() });

const notice = jobType({ type: 'notice', node_group: 'shop', payload: z.object({ id: z.number(), channel }) });
const checkout = jobType({ type: 'checkout', node_group: 'shop', payload: order });

export const runners: Runners = {
  ...notice.runner((payload) => records.add(`${payload.channel} ${payload.id}`)),
  ...checkout.runner(
    durable(async ({ id }, { step, waitFor }) => {
      await step('charge', () => records.add(`charge ${id}`));
      await waitFor('packing', ['packed']);
      await step('ship', () => records.add(`ship ${id}`));
    }),
  ),
};
