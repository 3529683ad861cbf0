import { TestClock } from '../../shared/time/test-clock.ts';
import { type PlayedScheduler, startTestScheduler } from '../embedded/app.ts';
import { TaskTracker } from '../task-tracker/index.ts';
import { jobsByHand, schedules, supplierKey, workingDays } from './definitions.ts';
import { hourMs, jobsOfMinute, jobsOfOrder, jobsOfQuarter, minuteMs } from './orders.ts';
import { billingWorker, liveWorkers, newRelease, oldRelease, runnersOf, type ShopWorker } from './workers.ts';

const quarterMs = 15 * minuteMs;
const moving = { whileRunning: true };

/** Plays the two days of the shop before `end` on the real scheduler, and leaves its store in the folder. */
export async function playHistory(folder: string, end: number): Promise<void> {
  const start = end - (end % quarterMs) - 48 * hourMs;
  const lts = await startTestScheduler({ now: start }, TestClock, folder);
  const fleet = new Fleet(lts);
  try {
    await fleet.start([...liveWorkers, billingWorker].map((worker) => ({ ...worker, release: oldRelease })));
    await lts.call('CatalogService/PutCatalogEntry', { name: 'working-days', value: { calendar: workingDays } });
    await lts.call('AdminService/SetKeyLimits', { ...supplierKey, limits: { starts_per_second: 0.001 } });
    for (const schedule of schedules) await lts.client.submit(schedule);
    const events = [...ordersOf(lts, start, end), ...incidentsOf(lts, fleet, end)];
    for (const [at, happen] of events.toSorted(([a], [b]) => a - b)) {
      await lts.advance(new Date(at), moving);
      await happen();
      await lts.tracker.saveCounts();
    }
    await lts.advance(new Date(end), moving);
  } finally {
    await fleet.stop();
    await lts.close();
  }
}

/** Something that happens, with its time. */
type Event = readonly [at: number, happen: () => Promise<unknown>];

/** Orders come each minute in the last hour. Before that they come in batches as long as the bars of a chart, which are quicker to play. */
function ordersOf({ client }: PlayedScheduler, start: number, end: number): Event[] {
  const lastHour = start + 47 * hourMs;
  const events: Event[] = [];
  const lastDay = start + 24 * hourMs;
  const batch = (at: number, quarters: number): Event => {
    const jobs = Array.from({ length: quarters }, (_, index) => jobsOfQuarter(at + index * quarterMs));
    return [at, () => client.submitMany(jobs.flat())];
  };
  for (let at = start; at < lastDay; at += hourMs) events.push(batch(at, 4));
  for (let at = lastDay; at < lastHour; at += quarterMs) events.push(batch(at, 1));
  for (let at = lastHour; at < end - minuteMs; at += minuteMs)
    events.push([at, () => client.submitMany(jobsOfMinute(at))]);
  return events;
}

function incidentsOf(lts: PlayedScheduler, fleet: Fleet, end: number): Event[] {
  const { client } = lts;
  const report = { node_group: 'reports', task_id: 'sales-report' };
  const payload = Buffer.from('{"to":["sales@example.com","ceo@example.com"],"format":"pdf"}');
  const reminder = {
    task_id: 'reminder/441',
    node_group: 'mail',
    type: 'mail/remind',
    trigger_time: end + 20 * hourMs,
  };
  const load = (fromDay: number, toDay: number) => (): Promise<unknown> =>
    client.schedules.backfill({
      node_group: 'finance',
      task_id: 'load-orders',
      time_from: end - fromDay * 24 * hourMs,
      time_before: end - toDay * 24 * hourMs,
    });
  return [
    // The two ranges leave a day out.
    [end - 46 * hourMs, load(14, 9)],
    [end - 45 * hourMs, load(8, 2)],
    [end - 40 * hourMs, () => client.schedules.trigger({ ...report, scheduled_time: end - 72 * hourMs })],
    [end - 30 * hourMs, () => lts.call('ScheduleService/UpdateSchedule', { ...report, job: { payload } })],
    [end - 20 * hourMs, () => client.submit({ task_id: 'trial-closing', node_group: 'billing', type: 'closing' })],
    [end - 5 * hourMs, () => fleet.start(liveWorkers.filter(({ release }) => release === newRelease))],
    [end - 50 * minuteMs, () => fleet.stop([billingWorker.nodeId])],
    [end - 40 * minuteMs, () => client.submitMany([...jobsByHand, reminder, ...jobsOfOrder(8_808)])],
  ];
}

/** The workers of the shop on the moved time. */
class Fleet {
  readonly #lts: PlayedScheduler;
  readonly #workers = new Map<string, TaskTracker>();

  constructor(lts: PlayedScheduler) {
    this.#lts = lts;
  }

  /** Starts workers in place of those with the same names. */
  async start(workers: readonly ShopWorker[]): Promise<void> {
    const { address, clock } = this.#lts;
    await this.stop(workers.map(({ nodeId }) => nodeId));
    const work = (ms: number, signal: AbortSignal): Promise<void> =>
      new Promise((resolve, reject) => {
        clock.after(ms, resolve, { exact: true });
        signal.addEventListener('abort', () => reject(signal.reason), { once: true });
      });
    for (const options of workers) {
      const runners = runnersOf({ release: options.release, work, isPast: true });
      const worker = new TaskTracker({ ...options, runners, trackers: [address], dataDir: false, graceMs: 0 });
      this.#workers.set(options.nodeId, worker);
      await worker.start();
    }
    await this.#lts.settle(moving);
  }

  async stop(nodeIds: readonly string[] = [...this.#workers.keys()]): Promise<void> {
    await Promise.all(nodeIds.map(async (id) => this.#workers.get(id)?.drain()));
  }
}
