import type { NamedPart, RunnerContext, Runners } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { systemClock } from '../../../shared/time/clock.ts';

/** How long the steps of a run with parts took, in milliseconds. */
export interface MapTimes {
  /** Until all parts had ended. */
  ended: number;
  /** Time to read all results. */
  read: number;
  failed: number;
  results: number;
}

/** The payload of a job that adds parts. */
export interface MapOrder {
  parts: number;
  /** Payload of each part. */
  text: string;
}

async function map({ job, runParts }: RunnerContext): Promise<MapTimes> {
  const { parts, text } = job.json<MapOrder>();
  const from = systemClock.monotonic();
  const since = (): number => systemClock.monotonic() - from;
  const { failed, results } = await runParts('rows', partsOf(parts, text));
  const ended = since();
  let count = 0;
  for await (const { succeeded } of results()) if (succeeded) count++;
  return { ended, read: since() - ended, failed, results: count };
}

const work = jobType<string>({ type: 'work', node_group: 'subtasks' });

/** Runs plain parts or those of a job type, as the job's type says. Returns the milliseconds up to the last result. */
async function mapNamed({ job, runParts }: RunnerContext): Promise<number> {
  const { parts: length, text: payload } = job.json<MapOrder>();
  const from = systemClock.monotonic();
  const names = Array.from({ length }, (_, at) => `row-${at}`);
  const parts = names.map((name) =>
    job.type === 'typedParts' ? work.part(name, payload) : { name, type: 'work', payload },
  );
  const { results } = await runParts('rows', parts);
  let count = 0;
  for await (const { succeeded } of results()) if (succeeded) count++;
  if (count !== length) throw new Error(`${count} of ${length} parts succeeded`);
  return systemClock.monotonic() - from;
}

function* partsOf(count: number, payload: string): Generator<NamedPart> {
  for (let number = 1; number <= count; number++) yield { name: String(number), type: 'work', payload };
}

/** The payload of jobs that measure their start is the time of their submit. */
const startedAfter = ({ job }: RunnerContext): number => systemClock.now() - Number(job.text());

/** By the role of a worker process: what it runs. */
const roles: Record<string, Runners> = {
  mapper: { map, runParts: mapNamed, typedParts: mapNamed },
  worker: {
    work: () => undefined,
    start: startedAfter,
    shards: {
      run: startedAfter,
      after: async (_context, shards) => {
        const starts: number[] = [];
        for await (const { result } of shards.results()) starts.push(Number(result));
        return Math.min(...starts);
      },
    },
  },
};

export const runners: Runners = roles[process.env['BENCH_ROLE'] ?? ''] ?? {};
