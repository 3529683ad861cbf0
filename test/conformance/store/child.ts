import { writeSync } from 'node:fs';
import { newId } from '../../../shared/ids.ts';
import { CommitFailed } from '../../../services/job-tracker/store/commit-failed.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { createPostgresStore } from '../../../services/job-tracker/store/postgres/postgres-store.ts';
import { createSqliteStore } from '../../../services/job-tracker/store/sqlite/sqlite-store.ts';
import { admit, finish, OpenStore, owner, start, t0 } from './fixture.ts';

/** Message of a looping child about an acked batch. */
export interface Acked {
  admitted: string[];
  finished: string[];
}

/** Commits without end, and reports after each ack what is stored. */
async function loop(store: QueueStore): Promise<void> {
  const open = await OpenStore.of(store, { ...owner, pid: process.pid });
  let running: { id: string; seq: number }[] = [];
  for (;;) {
    const jobs = Array.from({ length: 20 }, () =>
      admit({ taskId: newId(), needFeedback: true, submitNodeGroup: 'clients' }),
    );
    const outcomes = await open.commit([...jobs, ...running.map(({ seq }) => finish(seq))]);
    const ready = jobs.map(({ id }, i) => ({ id, seq: (outcomes[i] as { seq: number }).seq }));
    say({ admitted: jobs.map(({ id }) => id), finished: running.map(({ id }) => id) });
    await open.commit(ready.map(({ seq }) => start(seq)));
    running = ready;
  }
}

/** Stops inside its second transaction while it holds the write lock. */
async function hold(file: string): Promise<void> {
  const stall = { transaction: 2, at: 'work', does: { stallMs: 600_000 } } as const;
  const open = await OpenStore.of(createSqliteStore({ file, cluster: 'test', partitions: 4, faults: [stall] }), {
    ...owner,
    pid: process.pid,
  });
  say({ admitted: [], finished: [] });
  await open.commit([admit({ createdAt: t0 })]);
}

/** Writes a whole line at once, even if the process is killed right after. */
function say(acked: Acked): void {
  writeSync(1, `${JSON.stringify(acked)}\n`);
}

// The parent process has ended.
process.stdin.resume().on('end', () => process.exit(2));

/** The store: a file, or the address of a server. */
const [mode, at = ''] = process.argv.slice(2);
const made = { cluster: 'test', partitions: 4 };

function run(): Promise<void> {
  if (mode === 'hold') return hold(at);
  return loop(
    at.startsWith('postgres:') ? createPostgresStore({ url: at, ...made }) : createSqliteStore({ file: at, ...made }),
  );
}

await run().catch((error: unknown) => {
  if (error instanceof CommitFailed) process.exit(3);
  throw error;
});
