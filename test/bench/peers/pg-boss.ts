import type { BenchJob } from '../frame/producer.ts';
import { importExtraPeer } from './extra-peers.ts';

/** The methods of pg-boss that the benchmark uses. */
export interface Boss {
  start(): Promise<unknown>;
  stop(): Promise<void>;
  createQueue(name: string): Promise<void>;
  send(name: string, data: BenchJob): Promise<unknown>;
  work(name: string, options: object, handler: (jobs: { data: BenchJob }[]) => Promise<unknown>): Promise<unknown>;
  getDb(): { executeSql(text: string): Promise<{ rows: unknown[] }> };
}

export const queueName = 'bench';

export async function startBoss(url: string): Promise<Boss> {
  const { PgBoss } = (await importExtraPeer('pg-boss')) as { PgBoss: new (url: string) => Boss };
  const boss = new PgBoss(url);
  await boss.start();
  await boss.createQueue(queueName);
  return boss;
}
