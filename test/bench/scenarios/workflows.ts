import { JobClient } from '../../../services/job-client/index.ts';
import type { Step } from '../../../shared/grpc/generated/lts/v1/Step.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { storeParent } from '../frame/disk.ts';
import { machineNow } from '../frame/machine-clock.ts';
import { percentile } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import type { StepTimes } from '../ours/step-runners.ts';
import { startStepWorker } from '../ours/step-worker.ts';
import { startTrackers } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { decimals, ratio } from './numbers.ts';

const steps = 20;
const group = 'workflows';
/** Steps in a group of its own pass through its owner as jobs of their own. */
const elsewhere = 'workflows-elsewhere';
/** As in the scenario latency: the system is idle when the next job comes. */
const betweenMs = 5;

/**
 * Measures how long a step waits for the end of the step before it, against the time from the submit to the start of a plain
 * job. Both come in turns.
 */
export async function workflows(options: Options): Promise<Report> {
  const trackers = await startTrackers({ ...options, parent: storeParent() });
  const workers = [group, group, elsewhere].map((each, number) => startStepWorker(trackers.addresses, each, number));
  const client = new JobClient({ trackers: trackers.addresses });
  const plain: number[] = [];
  const here: number[] = [];
  const there: number[] = [];
  let sent = 0;
  const run = async (job: object): Promise<string> => {
    await systemClock.sleep(betweenMs);
    return (await client.run({ task_id: `job-${sent++}`, node_group: group, ...job })).message;
  };
  const waitsOf = async (isElsewhere: (step: number) => boolean): Promise<number[]> =>
    (JSON.parse(await run({ workflow: { steps: chain(isElsewhere) } })) as StepTimes).waits;
  try {
    await waitsOf((step) => step % 2 === 1);
    for (let round = 0; round < options.jobs; round++) {
      here.push(...(await waitsOf(() => false)));
      for (let one = 1; one < steps; one++)
        plain.push(Number(await run({ type: 'plain', payload: String(machineNow()) })));
      if (round % 10 === 0) there.push(...(await waitsOf((step) => step % 2 === 1)));
    }
  } finally {
    await client.close();
    await Promise.all(workers.map((worker) => worker.stop()));
    await trackers.stop();
  }
  const [plainMs, hereMs, thereMs] = [plain, here, there].map(percentilesOf) as [number[], number[], number[]];
  const times = (of: number[]): string[] => of.map((each, i) => ratio(each, plainMs[i] ?? 0));
  return {
    text: [
      `workflows: ${options.store}; ${options.jobs} runs of ${steps} steps that follow each other`,
      table(
        ['', 'p50 ms', 'p99 ms', 'p50 / plain', 'p99 / plain'],
        [
          ['submit to start of a plain job', ...plainMs.map(decimals), '', ''],
          ['end of a step to start of the next', ...hereMs.map(decimals), ...times(hereMs)],
          ['the same between two groups', ...thereMs.map(decimals), ...times(thereMs)],
        ],
      ),
    ].join('\n'),
    json: {
      scenario: 'workflows',
      store: options.store,
      runs: options.jobs,
      plain_ms: plainMs,
      step_ms: hereMs,
      elsewhere_ms: thereMs,
    },
    fault: undefined,
  };
}

function percentilesOf(times: number[]): number[] {
  const sorted = times.toSorted((a, b) => a - b);
  return [0.5, 0.99].map((share) => percentile(sorted, share));
}

function chain(isElsewhere: (step: number) => boolean): Step[] {
  return Array.from({ length: steps }, (_, step) => ({
    name: `step-${step}`,
    job: { type: 'step', ...(isElsewhere(step) ? { node_group: elsewhere } : {}) },
    after: step === 0 ? [] : [{ step: `step-${step - 1}` }],
  }));
}
