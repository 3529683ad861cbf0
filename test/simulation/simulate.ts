import { heldUntil } from '../../services/job-tracker/store/schedule-store.ts';
import type { Violation } from '../checker/check-history.ts';
import type { AheadChecks } from './ahead-checks.ts';
import { Faults } from './faults.ts';
import { HarmfulJobs } from './harmful-jobs.ts';
import { compareMemory, leftovers } from './memory-checks.ts';
import { Operators } from './operators.ts';
import { settingsOf } from './settings.ts';
import { startShortJobs } from './short-jobs.ts';
import { startPollers } from './sim-poller.ts';
import { sessionMs } from './sim-registry.ts';
import { startStoreFaults } from './store-faults.ts';
import { World } from './world.ts';
import { startWrongTrackers } from './wrong-trackers.ts';
import { demandOf } from '../../services/job-tracker/store/demand.ts';

/** Result of a seed. */
export interface Run {
  seed: number;
  violations: readonly Violation[];
  /** Hash of the trace. It is the same for the same seed and code. */
  hash: string;
  events: number;
  jobs: number;
  /** Number of runs of schedules. */
  runs: number;
  /** Numbers of attempts that were handed out to polls, and that were lost with their leases. */
  polled: { handedOut: number; lost: number };
  ahead: AheadChecks['counts'];
  virtualMs: number;
}

const compareEveryMs = 2_000;
/** Maximum delay of a retry in the load. */
const longestRetryMs = 10_000;
/** Time within which promise 18 must hold. */
const slackMs = 2_000;
const resumeTimeoutMs = sessionMs + slackMs;
/** Added to the grace times, because members reconnect after a back-off of some seconds. */
const masterTimeoutMs = 15_000;
/** Time within which a drain, which is repeated, must have an effect. */
const drainTimeoutMs = 15_000;
/** Time after the last fault within which everything must have ended. */
const endTimeoutMs = 1_800_000;

/** Plays one seed from the beginning to the end. `write` gets every step. */
export async function simulate(seed: number, write?: (line: string) => void): Promise<Run> {
  const { stackTraceLimit } = Error;
  // Stack traces are costly, and errors are made by the thousand.
  if (write === undefined) Error.stackTraceLimit = 0;
  try {
    return await play(seed, write);
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
    // Gives other work in this process one turn.
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
}

async function play(seed: number, write?: (line: string) => void): Promise<Run> {
  const settings = settingsOf(seed);
  const world = new World(settings, write);
  const { scheduler, history } = world;
  history.onViolation = ({ promise, message }) => {
    world.trace(`VIOLATION of promise ${promise}: ${message}`);
    scheduler.end();
  };
  const faults = new Faults(world);
  const operators = new Operators(world);
  if (settings.hasPollers) startPollers(world);
  if (settings.hasShortJobs) startShortJobs(world, () => faults.strike());
  if (settings.storeFault !== undefined) startStoreFaults(world);
  if (settings.hasWrongTrackers) startWrongTrackers(world);
  if (settings.hasHarmfulJobs) new HarmfulJobs(world).start();
  compareNow(world);
  await scheduler.runUntil(settings.faultsUntilMs);
  if (settings.heals && history.violations.length === 0) await recover(world, faults, operators);
  history.check(world.db.tables, settings.heals && history.violations.length === 0);
  return {
    seed,
    violations: history.violations,
    hash: scheduler.trace.value,
    events: scheduler.executed,
    jobs: history.acked.size,
    runs: world.scheduleHistory.madeBy.size,
    polled: history.leases.counts,
    ahead: history.ahead.counts,
    virtualMs: scheduler.now,
  };
}

/** Checks that work resumes soon after the last fault, and that everything ends. */
async function recover(world: World, faults: Faults, operators: Operators): Promise<void> {
  const { scheduler, history } = world;
  const healedAt = scheduler.now;
  faults.setClocks();
  history.startedAt.clear();
  for (const client of world.clients) client.probe();
  await scheduler.runUntil(healedAt + resumeTimeoutMs);
  for (const group of world.groups) {
    if (history.startedAt.has(group) || !canStart(world, group)) continue;
    history.violate(18, `nothing of ${group} was started within ${resumeTimeoutMs} ms after the last fault`);
  }
  for (const late of world.scheduleHistory.overdue(world.db.tables, world.storeWall.now(), slackMs))
    history.violate(8, `${resumeTimeoutMs} ms after the last fault ${late}`);
  for (const { id, attempts, dueAt } of world.db.tables.in('WAITING'))
    if (attempts > 0 && dueAt < heldUntil && dueAt > world.storeWall.now() + longestRetryMs)
      history.violate(8, `${resumeTimeoutMs} ms after the last fault ${id} waits for its retry until ${dueAt}`);
  // With few slots the backlog may take long, but something has to end all the time.
  let endedAt = scheduler.now;
  let fewest = Number.POSITIVE_INFINITY;
  while (history.violations.length === 0 && scheduler.now < endedAt + endTimeoutMs) {
    const left = leftovers(world).length;
    if (scheduler.now <= world.settings.loadUntilMs || left < fewest) endedAt = scheduler.now;
    fewest = Math.min(fewest, left);
    if (scheduler.now > world.settings.loadUntilMs && left === 0) break;
    if (scheduler.now > world.settings.loadUntilMs) world.clients[0]?.schedules.endAll();
    await scheduler.runUntil(scheduler.now + 2_000);
  }
  // A violation ends the simulation early, with everything left that was under way.
  if (history.violations.length > 0) return;
  for (const left of leftovers(world))
    history.violate(1, `nothing has ended for ${endTimeoutMs} ms without faults, and ${left}`);
  // One grace time passes until the master is chosen, and another one if its worker has left meanwhile.
  await scheduler.runUntil(Math.max(scheduler.now, healedAt + masterTimeoutMs + 2 * world.settings.graceMs));
  for (const group of world.masterless)
    history.violate(18, `${Math.round(scheduler.now - healedAt)} ms after the last fault ${group} has no master`);
  if (history.violations.length === 0) await drainOne(world, operators);
}

/** Drains a tracker without any fault. It must soon have no partitions, and its share again after the drain. */
async function drainOne(world: World, operators: Operators): Promise<void> {
  const { scheduler, history, trackers } = world;
  const [site] = trackers;
  if (site === undefined) return;
  const owned = (): number[] => trackers.map(({ running }) => running?.parts.groups.partitions.size ?? 0);
  operators.drain(site.nodeId, true);
  await scheduler.runUntil(scheduler.now + drainTimeoutMs);
  if (owned()[0] !== 0)
    history.violate(
      0,
      `${drainTimeoutMs} ms after ${site.nodeId} was drained the trackers own ${owned().join()} partitions`,
    );
  operators.drain(site.nodeId, false);
  await scheduler.runUntil(scheduler.now + drainTimeoutMs);
  const counts = owned();
  const even = world.db.partitions === 1 || Math.max(...counts) - Math.min(...counts) <= 1;
  if (!even || counts.reduce((sum, count) => sum + count, 0) !== world.db.partitions)
    history.violate(
      0,
      `${drainTimeoutMs} ms after ${site.nodeId} was undrained the trackers own ${counts.join()} partitions`,
    );
}

/** Whether a job of the group could start. A slot that has just become free counts only after the slack. */
function canStart(world: World, group: string): boolean {
  // Operators remove the limits when the owner is back.
  if (world.history.limits.holds(group, world.scheduler.now - slackMs)) return false;
  const ready = world.db.tables.in('READY').filter((row) => row.nodeGroup === group && demandOf(row) === row.type);
  return world.runningWorkers.some(({ place, runner, leaving }) => {
    const free =
      place.nodeGroup === group &&
      !leaving &&
      runner.running < place.workThreads &&
      world.scheduler.now - runner.hadUntil(place.workThreads) >= slackMs;
    return free && ready.some(({ type }) => place.types.length === 0 || place.types.includes(type));
  });
}

/** Compares the memory of each tracker with the store at moments when no commit is running. */
function compareNow(world: World): void {
  for (const tracker of world.runningTrackers) {
    if (tracker.process.paused) continue;
    void tracker.tracker.flushed().then(() => {
      if (tracker.process.alive && tracker.lane.pending === 0 && !world.db.tables.hasMoved)
        compareMemory(world, tracker);
    });
  }
  world.scheduler.after(compareEveryMs, 'compare', () => compareNow(world));
}
