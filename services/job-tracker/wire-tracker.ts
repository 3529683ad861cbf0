import { heldBy } from './core/dispatch/ahead/choose-ahead.ts';
import { type Access, wireAccess } from './access/wire.ts';
import { type Cluster, wireCluster } from './cluster/wire.ts';
import { OwnedGroups } from './core/queue/owned-groups.ts';
import { StoreClock } from './core/queue/store-clock.ts';
import { type Core, wireCore } from './core/wire.ts';
import { type DefinitionParts, wireDefinitions } from './features/definitions/wire.ts';
import { AnnouncedHandlers } from './features/failure-handlers/announced-handlers.ts';
import { FailureHandlers } from './features/failure-handlers/failure-handlers.ts';
import { FeedTails } from './features/feeds/feed-tails.ts';
import { FeedIntake } from './features/feeds/take-values.ts';
import { PastReruns } from './features/reruns/past-reruns.ts';
import { type Schedules, wireSchedules } from './features/schedules/wire.ts';
import { type Shards, wireShards } from './features/shards/wire.ts';
import { SignalRelay } from './features/waiting/signal-relay.ts';
import { RunCounter } from './operations/statistics/run-counter.ts';
import { type Operations, wireOperations } from './operations/wire.ts';
import type { TrackerLife, TrackerPorts } from './tracker-ports.ts';

/** The features that have only one component with state. */
interface SingleParts {
  signalRelay: SignalRelay;
  announcedHandlers: AnnouncedHandlers;
  failureHandlers: FailureHandlers;
  pastReruns: PastReruns;
  feedTails: FeedTails;
  feedIntake: FeedIntake;
}

/** All components of a tracker. */
export type TrackerDeps = Core & Cluster & Schedules & DefinitionParts & Shards & SingleParts & Access & Operations;

/**
 * Creates the components of a tracker, wing by wing from the bottom up. None starts anything by itself. A wing reaches a
 * higher one only through the callbacks here, which throw while the tracker is being wired.
 */
export function wireTracker(ports: TrackerPorts, life: TrackerLife): TrackerDeps {
  const { config, store, registry, access, log, incarnation } = ports;
  const clock = new StoreClock(ports.clock, (byMs) => life.clockJumped(byMs));
  const groups = new OwnedGroups(config.readyInMemory, config.fewRows, clock);
  const basis = { cluster: config.cluster, member: life.member, registry, store, access, log, clock, groups };
  const heldIn = (group: string): number => heldBy(core.directory.ofGroup(group).all);
  const counter = new RunCounter({ ...basis, heldIn }, incarnation);
  const cluster = wireCluster(ports, life, clock, () => core.directory.all());
  const core: Core = wireCore({ ...basis, ...cluster, counter }, ports, life, {
    admitSchedule: (submission, reply) => schedules.scheduleAdmission.admit(submission, reply),
    scheduleStopped: (partition, nodeGroup, taskId) => schedules.scheduler.stopped(partition, nodeGroup, taskId),
    scheduledRuns: () => schedules.guarded,
    startFollowers: (run, end) => schedules.followers.before(run, end),
    withdrawValues: (execution, end) => single.feedIntake.withdraw(execution, end),
    checkSchedules: (partition) => schedules.scheduleCheck.check(partition),
    keepLastRuns: (isMine) => schedules.lastRuns.sweep(isMine),
    rewriteKey: (nodeGroup, key) => operations.limits.setKey(nodeGroup, key, {}),
    workerJoined: () => schedules.workerStarts.check(),
    workerLeft: (worker, isGraceful) => operations.problems.workerLeft(worker, isGraceful),
    attemptEnded: (execution, isRetried) => operations.problems.attemptEnded(execution, isRetried),
    announcedHandlers: () => announcedHandlers,
    sendToOwner: (change) => single.signalRelay.send(change),
  });
  const schedules: Schedules = wireSchedules(core, ports, (follower) => operations.problems.followerMissed(follower));
  const feedTails = new FeedTails(clock);
  const announcedHandlers: AnnouncedHandlers = new AnnouncedHandlers(core);
  const single: SingleParts = {
    feedTails,
    feedIntake: new FeedIntake({ ...core, feedTails }),
    signalRelay: new SignalRelay(core, log),
    announcedHandlers,
    failureHandlers: new FailureHandlers({ ...core, announcedHandlers }),
    pastReruns: new PastReruns(store),
  };
  const lower = { ...cluster, ...core, ...schedules, ...single };
  const features = { ...lower, ...wireDefinitions(lower, ports), ...wireShards(core) };
  const operations: Operations = wireOperations({ ...features, counter }, ports, life);
  return { ...features, ...operations, ...wireAccess(features) };
}
