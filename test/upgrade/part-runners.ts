import { appendFileSync } from 'node:fs';

// Workers of former releases load these runners, so they import nothing of LTS.

interface Context {
  job: { taskId: string };
  addParts: (parts: object[]) => Promise<number>;
}

/** Appends the task of a run to the file that UPGRADE_WITNESS names. */
function witness({ job }: Context): void {
  appendFileSync(process.env['UPGRADE_WITNESS'] ?? '', `${job.taskId}\n`);
}

export const runners: Record<string, (context: Context) => unknown> = {
  done: () => undefined,
  witness,
  'adds-part': async (context) => {
    witness(context);
    await context.addParts([{ name: 'part', type: 'witness', placement: { tags: ['parts'] } }]);
  },
};
