import { BadArguments } from '../../kit/read-arguments.ts';
import type { Contender } from '../contender.ts';
import { bullmq, bullmqOnPostgres } from '../contenders/bullmq.ts';
import {
  defaultGraphile,
  documentedGraphile,
  largeQueueGraphile,
  namedQueuesGraphile,
  separateGraphile,
} from '../contenders/graphile.ts';
import { lts } from '../contenders/lts.ts';
import { pgBoss } from '../contenders/pg-boss.ts';
import { measureFdatasync, storeParent } from '../frame/disk.ts';
import type { Options } from '../options.ts';
import { type Report, roundMs, table } from '../report.ts';
import { decimals, whole } from './numbers.ts';
import { alternate, type Standing } from './rounds.ts';
import type { Scenario } from './scenario.ts';

/** The same work through our own services and, with --peers, through other job systems, turn by turn. */
export async function compare(scenario: Scenario, options: Options): Promise<Report> {
  const parent = storeParent();
  const fdatasyncMs = measureFdatasync(parent);
  const rivals = options.peers ? rivalsOf(options, parent).filter(({ name }) => name.startsWith(options.peer)) : [];
  if (options.peers && rivals.length === 0) throw new BadArguments(`no peer's name begins with "${options.peer}"`);
  const withoutKeys = options.keys && lts({ ...options, parent, slots: slotsOf(options.keys), variant: 'no key' });
  const [ours, ...peers] = await alternate(
    [
      lts({ ...options, parent }),
      ...(withoutKeys ? [withoutKeys] : []),
      ...(options.monitored ? [lts({ ...options, parent, withMonitoring: true, variant: 'monitored' })] : []),
      ...(options.relay ? [lts({ ...options, parent, withRelay: true, variant: 'relayed' })] : []),
      ...(options.access ? [lts({ ...options, parent, secured: true, variant: 'TLS and tokens' })] : []),
      ...(options.release ? [lts({ ...options, parent, root: options.release, variant: 'other release' })] : []),
      ...rivals,
      ...(options.delay + options.storeDelay > 0
        ? [lts({ ...options, parent, delay: 0, storeDelay: 0, variant: 'no delay' })]
        : []),
    ],
    (contender) => scenario.work(contender === withoutKeys ? { ...options, keys: undefined } : options, contender),
    options.rounds,
    (round, name, result) => {
      const { p50, p99 } = result.submitToStartMs;
      process.stderr.write(
        `round ${round} of ${options.rounds}  ${name}: ${whole(result.jobsPerSecond)} jobs/s, submit to start p50 ${decimals(p50)} ms, p99 ${decimals(p99)} ms\n`,
      );
    },
  );
  if (ours === undefined) throw new Error('no contender ran');
  const rows = [ours, ...peers].map((standing) => [standing.name, ...scenario.row(standing, ours)]);
  return {
    text: `${describe(options, fdatasyncMs)}\n${table(['', ...scenario.headings], rows)}`,
    json: asJson(options, fdatasyncMs, ours, peers),
    fault:
      ours.lost + ours.duplicates + ours.wrongResults === 0
        ? undefined
        : `${ours.lost} jobs lost and ${ours.duplicates} repeated, ${ours.wrongResults} results missing or repeated, without any fault`,
  };
}

/** Returns the number of jobs that all keys together may run at once. */
function slotsOf({ count, maxRunning = Infinity }: NonNullable<Options['keys']>): number {
  return count * maxRunning;
}

/** The fastest peer has its turn right after ours, because the speed of a shared machine drifts. */
function rivalsOf({ scenario, allPeers, store, delay, keys }: Options, parent: string): Contender[] {
  const place = { parent, delay };
  if (keys !== undefined) return [namedQueuesGraphile(place)];
  const [large, documented, synced] = [largeQueueGraphile(place), documentedGraphile(place), bullmq(place, true)];
  if (scenario === 'workers') return [separateGraphile(place), synced];
  if (scenario === 'results' || scenario === 'steady') return allPeers ? [synced, bullmq(place, false)] : [synced];
  const isSmallWork = scenario === 'application';
  const usual = isSmallWork ? [synced, documented] : [large, documented, synced];
  if (scenario === 'application' && store === 'postgres') usual.push(pgBoss(place), bullmqOnPostgres(place));
  return allPeers ? [...usual, ...(isSmallWork ? [large] : []), defaultGraphile(place), bullmq(place, false)] : usual;
}

function describe(
  { scenario, store, trackers, groups, jobs, batch, payload, rounds, rate, warmUp, delay, storeDelay }: Options,
  fdatasyncMs: number,
): string {
  const how =
    scenario === 'latency' ? 'one at a time' : `${whole(batch)} a call${rate ? `, ${whole(rate)} a second` : ''}`;
  const where = `${store}, trackers ${trackers}, groups ${groups}, delay ${delay} ms, to the store ${storeDelay} ms, warm-up ${whole(scenario === 'backlog' ? 0 : warmUp)}`;
  return `${scenario}: ${where}; ${whole(jobs)} jobs, ${how}, ${whole(payload)} bytes of payload; medians of ${rounds} rounds; fdatasync ${decimals(fdatasyncMs)} ms`;
}

function asJson(
  { scenario, store, trackers, groups }: Options,
  fdatasyncMs: number,
  ours: Standing,
  peers: Standing[],
): Record<string, unknown> {
  return {
    scenario,
    store,
    trackers,
    groups,
    ...figures(ours),
    fdatasync_ms: roundMs(fdatasyncMs),
    lost: ours.lost,
    duplicates: ours.duplicates,
    peers: Object.fromEntries(
      peers.map((peer) => [peer.name, { ...figures(peer), lost: peer.lost, duplicates: peer.duplicates }]),
    ),
  };
}

const figures = ({ jobsPerSecond, processorUs, submitToStartMs: { p50, p99 } }: Standing) => ({
  processor_us_per_job: Math.round(processorUs),
  jobs_per_s: Math.round(jobsPerSecond * 10) / 10,
  submit_to_start_ms: { p50: roundMs(p50), p99: roundMs(p99) },
});
