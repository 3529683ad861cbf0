/** A digest for each tenant, as a module for `lts task-tracker`. It mails up to five events at a time. */
import { setTimeout } from 'node:timers/promises';
import { durable, type Runners } from '../../../../services/task-tracker/index.ts';
import { Records } from '../../../harness/programs/records.ts';
import { digest } from './digest.ts';

export const runners: Runners = digest.runner(
  durable(async ({ tenant }, { receive, step }) => {
    const events: string[] = [];
    while (events.length < 5) {
      const got = await receive(`event ${events.length}`, 'event', 20);
      if (!got) break;
      events.push(got.value);
    }
    await step('mail', async ({ key }) => {
      await setTimeout(20);
      new Records(process.env['TEST_RECORDS'] ?? '', tenant).add(JSON.stringify([key, events]));
    });
  }),
);
