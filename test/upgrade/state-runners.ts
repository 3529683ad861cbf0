import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Library from '../../services/task-tracker/index.ts';

// Runners of scenario-state.ts and billing-load.ts. They use the library of the release whose worker loads them.
const { Outcome } = (await import(process.env['UPGRADE_LIBRARY'] ?? '')) as typeof Library;

function record(effect: string): void {
  appendFileSync(process.env['UPGRADE_EFFECTS'] ?? '', `${effect}\n`);
}

export const runners: Library.Runners = {
  record: ({ job }) => record(job.text()),
  /** Takes long enough for parallel runs to mix their lines. */
  slow: async ({ job }) => {
    record(`${job.text()} begins`);
    await sleep(100);
    record(`${job.text()} ends`);
  },
  period: ({ job, period }) => record(`${job.taskId} ${period?.from.toISOString()} ${period?.until.toISOString()}`),
  pay: ({ job, inputs }) => record(`${job.text()} ${(JSON.parse(inputs['ok'] ?? '') as { comment: string }).comment}`),
  dunning: async ({ job, checkpoint = 0, save, signals }) => {
    const letter = ['billed', 'reminded'][Number(checkpoint)];
    if (letter === undefined) return signals['paid'] ? record(`${job.text()} ${signals['paid']}`) : Outcome.sleep();
    record(`${job.text()} ${letter}`);
    await save(Number(checkpoint) + 1);
    return Outcome.sleep(5_000);
  },
  sleeper: async ({ checkpoint, save, signals }) => {
    if (checkpoint === undefined) {
      record('sleeper begins');
      await save({ page: 3, city: 'Zürich' });
    }
    if (signals['shipped'] === undefined) return Outcome.sleep();
    return record(`sleeper ends ${JSON.stringify(checkpoint)} ${signals['paid']} ${signals['shipped']}`);
  },
};
