import { onTestFinished } from 'vitest';
import { startPostgres } from '../../kit/postgres.ts';
import { Stage } from './stage.ts';

export const storeNames = ['SQLite', 'PostgreSQL'] as const;

/** Starts a stage on an empty store, and closes both after the test. */
export async function stageOn(store: (typeof storeNames)[number]): Promise<Stage> {
  const postgres = store === 'PostgreSQL' ? await startPostgres() : undefined;
  const stage = await Stage.start(postgres?.url);
  onTestFinished(async () => {
    await stage.close();
    await postgres?.stop();
  });
  return stage;
}
