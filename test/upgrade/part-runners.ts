import { appendFileSync } from 'node:fs';

// Workers of former releases load these runners, so they import nothing of LTS.

interface Context {
  job: { taskId: string };
  waitForParts: () => Promise<{ results: () => AsyncIterable<{ name: string }> }>;
  addParts: (parts: object[]) => Promise<number>;
}

/** Appends the task of a run to the file that UPGRADE_WITNESS names. */
function witness({ job }: Pick<Context, 'job'>): void {
  appendFileSync(process.env['UPGRADE_WITNESS'] ?? '', `${job.taskId}\n`);
}

export const runners: Record<string, (context: Context) => unknown> = {
  done: () => undefined,
  witness,
  phases: async ({ addParts, waitForParts }) => {
    await addParts([{ name: 'a', type: 'done' }]);
    for await (const { name } of (await waitForParts()).results())
      await addParts([{ name: `charge-${name}`, type: 'witness', placement: { tags: ['parts'] } }]);
    witness({ job: { taskId: 'added' } });
    await waitForParts();
  },
  'adds-part': async (context) => {
    witness(context);
    await context.addParts([{ name: 'part', type: 'witness', placement: { tags: ['parts'] } }]);
  },
};
