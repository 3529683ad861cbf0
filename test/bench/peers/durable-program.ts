/* One application with durable steps: on DBOS for the URL of a PostgreSQL, else on the tracker at the given address. */
import { randomBytes, randomUUID } from 'node:crypto';
import { importExtraPeer } from './extra-peers.ts';

export interface Load {
  runs: number;
  steps: number;
  bytes: number;
}

type Run = (load: Load) => Promise<unknown>;

interface Dbos {
  setConfig(config: object): void;
  registerWorkflow(body: Run, options: { name: string }): Run;
  runStep(work: () => Promise<string>, options: { name: string }): Promise<string>;
  launch(): Promise<void>;
}

let calls = 0;

async function body(
  { steps, bytes }: Load,
  step: (name: string, work: () => Promise<string>) => Promise<string>,
): Promise<void> {
  for (let n = 0; n < steps; n++)
    await step(`step ${n}`, async () => (calls++, randomBytes(bytes / 2).toString('hex')));
}

/** DBOS has its defaults, and calls workflows directly, without a queue. */
async function onDbos(url: string): Promise<Run> {
  const { DBOS: dbos } = (await importExtraPeer('@dbos-inc/dbos-sdk')) as { DBOS: Dbos };
  dbos.setConfig({ name: 'bench', systemDatabaseUrl: new URL('/dbos', url).href, logLevel: 'error' });
  const run = dbos.registerWorkflow((load) => body(load, (name, work) => dbos.runStep(work, { name })), {
    name: 'body',
  });
  await dbos.launch();
  return run;
}

async function onTracker(address: string): Promise<Run> {
  const { durable, TaskTracker } = await import('../../../services/task-tracker/index.ts');
  const { JobClient } = await import('../../../services/job-client/index.ts');
  const runners = durable(({ job, step }) => body(job.json() as Load, step));
  await new TaskTracker({ trackers: [address], nodeGroup: 'bench', runners, workThreads: 200, dataDir: false }).start();
  const client = new JobClient({ trackers: [address] });
  return (load) => client.run({ task_id: randomUUID(), node_group: 'bench', payload: JSON.stringify(load) });
}

const address = process.argv[2] ?? '';
const run = await (address.startsWith('postgres') ? onDbos : onTracker)(address);
process.on('message', (load: Load) => {
  calls = 0;
  const start = performance.now();
  void Promise.all(Array.from({ length: load.runs }, () => run(load))).then(() =>
    process.send?.({ ms: performance.now() - start, calls }),
  );
});
process.once('disconnect', () => process.exit());
process.send?.('ready');
