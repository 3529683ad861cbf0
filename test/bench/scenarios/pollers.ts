import { setMaxListeners } from 'node:events';
import { JobClient } from '../../../services/job-client/index.ts';
import { pollLimits } from '../../../services/job-tracker/core/dispatch/polling/polling-workers.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { newId } from '../../../shared/ids.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Admin } from '../../harness/cluster/admin.ts';
import { eventually } from '../../kit/eventually.ts';
import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { grpcCalls, jsonCalls, startExchanges, startPollers, type TaskCall } from '../ours/polling-workers.ts';
import { startPollServers } from '../ours/poll-servers.ts';
import { type Report, roundMs, table } from '../report.ts';
import { decimals, ratio, ratioRange, whole } from './numbers.ts';

const slots = 64;
const idlePolls = 1_000;
const submitsInFlight = 32;

/** Starts a worker that calls back with each task. Returns a function that stops it. */
type StartWorker = (group: string, onTask: () => void) => () => Promise<void>;

/** Measures workers that poll against the stream, and submits beside idle polls. */
export async function pollers(options: Options): Promise<Report> {
  const { store, jobs, rounds } = options;
  const servers = await startPollServers(options);
  const { tracker, gateway, pages } = servers;
  const [client, admin] = [new JobClient({ gateway, submitTimeout: 120_000 }), new Admin(tracker)];
  const [byGrpc, byJson] = [grpcCalls(gateway), jsonCalls(pages)];
  const ways: Record<string, StartWorker> = {
    stream: (nodeGroup, runners) => {
      const worker = new TaskTracker({ trackers: [tracker], nodeGroup, runners, workThreads: slots, dataDir: false });
      const started = worker.start();
      return () => started.then(() => worker.drain());
    },
    'polls by gRPC': (group, onTask) => startExchanges(byGrpc, group, slots, onTask),
    'polls by JSON': (group, onTask) => startExchanges(byJson, group, slots, onTask),
  };
  try {
    const measured = Object.keys(ways).map((way) => ({ way, rates: [] as number[], latencies: [] as number[] }));
    const submits = { alone: [] as number[], beside: [] as number[] };
    let repeated = 0;
    for (let round = 0; round < rounds; round++) {
      for (const [at, start] of Object.values(ways).entries()) {
        const { rate, latencyMs, extra } = await measureWorker(client, admin, `way-${at}-${round}`, jobs, start);
        measured[at]?.rates.push(rate);
        measured[at]?.latencies.push(latencyMs);
        repeated += extra;
      }
      submits.alone.push(await submitRate(client, jobs));
      const stop = startPollers(byGrpc, 'idle', idlePolls, () => undefined);
      await eventually(async () => (await queueOf(admin, 'idle'))?.free_slots === idlePolls, { everyMs: 100 });
      submits.beside.push(await submitRate(client, jobs));
      await stop();
    }
    const refusalMs = await timeRefusal(byGrpc, admin);
    const rows = measured.map(({ way, rates, latencies }) => ({ way, rate: median(rates), ms: median(latencies) }));
    const [alone, beside, stream = { rate: 0, ms: 0 }] = [median(submits.alone), median(submits.beside), rows[0]];
    return {
      text: [
        `pollers: ${store}; ${whole(jobs)} empty jobs, ${slots} slots; medians of ${rounds} rounds`,
        table(
          ['', 'jobs/s', 'of the stream', 'submit to start p50 ms', 'of the stream'],
          rows.map(({ way, rate, ms }, at) => [
            way,
            whole(rate),
            ratioRange(measured[at]?.rates ?? [], measured[0]?.rates ?? []),
            decimals(ms),
            ratio(ms, stream.ms),
          ]),
        ),
        `single submits through the gateway, ${submitsInFlight} in flight: ${whole(alone)}/s alone, ${whole(beside)}/s beside ${whole(idlePolls)} idle polls (${ratio(beside, alone)})`,
        `a poll beyond the ${whole(pollLimits.perGroup)} of its group is refused after ${decimals(refusalMs)} ms`,
      ].join('\n'),
      json: {
        scenario: 'pollers',
        store,
        jobs,
        ways: rows,
        submits_alone: alone,
        submits_beside_polls: beside,
        refusal_ms: refusalMs,
      },
      fault: repeated === 0 ? undefined : `${repeated} jobs ran twice`,
    };
  } finally {
    admin.close();
    await client.close();
    await servers.stop();
  }
}

async function queueOf(admin: Admin, group: string): Promise<Awaited<ReturnType<Admin['queues']>>[number] | undefined> {
  return (await admin.queues()).find(({ node_group: name }) => name === group);
}

/** Drains a queue, from the first start to the last, and then runs single jobs. */
async function measureWorker(
  client: JobClient,
  admin: Admin,
  group: string,
  jobs: number,
  start: StartWorker,
): Promise<{ rate: number; latencyMs: number; extra: number }> {
  const jobOf = (): { task_id: string; node_group: string } => ({ task_id: newId(), node_group: group });
  await client.submitMany(Array.from({ length: jobs }, jobOf));
  const starts: number[] = [];
  const stop = start(group, () => void starts.push(systemClock.monotonic()));
  await eventually(() => starts.length >= jobs, { timeoutMs: 1_200_000, everyMs: 50 });
  const rate = (1_000 * jobs) / ((starts.at(-1) ?? 0) - (starts[0] ?? 0));
  const latencies: number[] = [];
  while (latencies.length < Math.min(jobs, 200)) {
    await systemClock.sleep(5);
    const [at, before] = [systemClock.monotonic(), starts.length];
    await client.submit(jobOf());
    latencies.push((await eventually(() => starts[before], { everyMs: 1 })) - at);
  }
  await eventually(async () => !(await queueOf(admin, group))?.executing);
  await stop();
  return { rate, latencyMs: roundMs(median(latencies)), extra: starts.length - jobs - latencies.length };
}

/** Fills a group with polls, and returns the time in which one more is refused. */
async function timeRefusal(call: TaskCall, admin: Admin): Promise<number> {
  const request = { node_group: 'flood', node_id: 'one', types: ['default'] };
  const stop = new AbortController();
  setMaxListeners(0, stop.signal);
  // Refused polls come again too, so the group stays full.
  const keepPolling = async (): Promise<void> => {
    while (!stop.signal.aborted) await call('TakeTasks', request, stop.signal).catch(() => undefined);
  };
  const loops = Array.from({ length: pollLimits.perGroup }, keepPolling);
  try {
    return await eventually(
      async () => {
        if ((await queueOf(admin, 'flood'))?.free_slots !== pollLimits.perGroup) return undefined;
        const at = systemClock.monotonic();
        const reason = await call('TakeTasks', request, stop.signal).catch((error) => fromGrpcError(error).reason);
        return reason === 'TOO_MANY_CALLS' ? roundMs(systemClock.monotonic() - at) : undefined;
      },
      { everyMs: 100 },
    );
  } finally {
    stop.abort();
    await Promise.all(loops);
  }
}

async function submitRate(client: JobClient, count: number): Promise<number> {
  const at = systemClock.monotonic();
  let left = count;
  const loop = async (): Promise<void> => {
    while (left-- > 0) await client.submit({ task_id: newId(), node_group: 'unserved' });
  };
  await Promise.all(Array.from({ length: submitsInFlight }, loop));
  return (1_000 * count) / (systemClock.monotonic() - at);
}
