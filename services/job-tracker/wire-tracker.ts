import { isGood, type Member, type Registry } from '../../shared/registry/registry.js';
import { Admission } from './admit/admission.js';
import { AuditTrail } from './audit/audit-trail.js';
import { RevokedTokens } from './audit/revoked-tokens.js';
import { Cancellation } from './manage/cancellation.js';
import { DiskForecast } from './status/disk-forecast.js';
import { OpenServers } from './status/open-servers.js';
import { DiskGuard } from './queue/disk-guard.js';
import { Enrollment } from './admit/enrollment.js';
import { AttemptSettlement } from './complete/settle-attempt.js';
import { SubmitStreams } from '../../shared/grpc/submit-streams.js';
import { Followers } from './complete/followers.js';
import { RunParts } from './complete/run-parts.js';
import { LogIntake } from './complete/take-logs.js';
import { ResultIntake } from './complete/take-results.js';
import { announceChange, announceStep } from './dispatch/announce-step.js';
import { Dispatcher } from './dispatch/dispatcher.js';
import { LimitSetting } from './manage/limit-setting.js';
import { WorkerDirectory } from './dispatch/worker-directory.js';
import { ClientMasters } from './masters/client-masters.js';
import { FeedbackDelivery } from './feedback/feedback-delivery.js';
import { UnclaimedFeedback } from './feedback/unclaimed-feedback.js';
import { ClusterView } from './lead/cluster-view.js';
import { DrainedNodes } from './lead/drained-nodes.js';
import { NodeDrain } from './manage/node-drain.js';
import { Ownership } from './lead/ownership.js';
import type { OwnershipEvents } from './lead/ownership-ports.js';
import { LogThrottle } from '../../shared/log/log-throttle.js';
import { Backlog } from './queue/backlog.js';
import { CommitPipeline } from './queue/commit-pipeline.js';
import { type CommitListener, FollowCommits } from './queue/follow-commits.js';
import { OwnedGroups } from './queue/owned-groups.js';
import { Searches } from './status/searches.js';
import type { QueueStore } from './store/queue-store.js';
import { LostAttempts } from './complete/lost-attempts.js';
import { Repairs } from './recover/repairs.js';
import { SelfRepair } from './recover/self-repair.js';
import { StoreChores } from './recover/store-chores.js';
import { RunCounter } from './statistics/run-counter.js';
import { Releases } from './statistics/releases.js';
import { DueTimer } from './queue/due-timer.js';
import { GuardedRuns } from './schedule/guarded-runs.js';
import { ScheduleControl } from './manage/schedule-control.js';
import { Scheduler } from './schedule/scheduler.js';
import { StoreClock } from './queue/store-clock.js';
import type { TrackerPorts } from './tracker-ports.js';
import { type Users, wireUsers } from './users/wire-users.js';

/** Callbacks of a tracker's life cycle for its components. */
export interface TrackerLife extends OwnershipEvents {
  /** Returns the member, or undefined until the tracker has joined the election. */
  member: () => Member | undefined;
  /** Whether the process with this incarnation is in the registry. */
  isLive(incarnation: string): boolean;
  clockJumped(byMs: number): void;
}

/**
 * The components of a tracker, in the order of their creation. One that needs a later one reads it from here when it
 * calls it.
 */
export interface TrackerParts {
  cluster: string;
  /** Returns the member, or undefined until the tracker has joined the election. */
  member: () => Member | undefined;
  registry: Registry;
  store: QueueStore;
  /** The clock for all due times and timestamps. */
  clock: StoreClock;
  groups: OwnedGroups;
  view: ClusterView;
  ownership: Ownership;
  pipeline: CommitPipeline;
  repairs: Repairs;

  directory: WorkerDirectory;
  delivery: FeedbackDelivery;
  clientMasters: ClientMasters;
  follow: FollowCommits;
  counter: RunCounter;
  releases: Releases;
  runParts: RunParts;
  submitStreams: SubmitStreams;
  dispatcher: Dispatcher;
  dueTimer: DueTimer;
  lost: LostAttempts;
  results: ResultIntake;
  logs: LogIntake;

  disk: DiskGuard;
  backlog: Backlog;
  searches: Searches;
  /** Live runs of schedules that limit them. */
  guarded: GuardedRuns;
  scheduler: Scheduler;
  admission: Admission;
  cancellation: Cancellation;
  schedules: ScheduleControl;
  limits: LimitSetting;
  drained: DrainedNodes;
  drain: NodeDrain;
  audit: AuditTrail;
  revoked: RevokedTokens;
  users: Users;

  forecast: DiskForecast;
  openServers: OpenServers;
  access: TrackerPorts['access'];
  chores: StoreChores;
  unclaimed: UnclaimedFeedback;
  repair: SelfRepair;
}

/** Creates the components of a tracker. They start nothing by themselves. */
export function wireTracker(ports: TrackerPorts, life: TrackerLife): TrackerParts {
  const { store, registry, config, access } = ports;
  const parts = { cluster: config.cluster, member: life.member, registry, store, access } as TrackerParts;
  wireOwnership(parts, ports, life);
  wireRuns(parts, ports, life);
  wireRequests(parts, ports);
  wireUpkeep(parts, ports);
  return parts;
}

/** Creates the ownership of partitions and the commit pipeline. */
function wireOwnership(parts: TrackerParts, ports: TrackerPorts, life: TrackerLife): void {
  const { config, store, registry, incarnation, log } = ports;
  parts.clock = new StoreClock(ports.clock, (byMs) => life.clockJumped(byMs));
  parts.groups = new OwnedGroups(config.readyInMemory, config.fewRows);
  parts.view = new ClusterView();
  parts.repairs = new Repairs(parts.clock, log);
  parts.ownership = new Ownership({
    store,
    groups: parts.groups,
    identity: { incarnation, pid: process.pid },
    // The map may still name this tracker, which has lost or released the partition.
    ownerOf: (partition) => {
      const owner = parts.view.ownerOf(partition);
      return owner === life.member()?.address ? '' : owner;
    },
    isLive: (each) => life.isLive(each),
    reachesRegistry: () => isGood(registry.state),
    flushed: () => parts.pipeline.barrier(),
    outcomesApplied: () => parts.pipeline.outcomesApplied(),
    events: life,
    displaceAfterMs: config.sessionTimeout,
    clock: parts.clock,
    log,
  });
  const refusals = new LogThrottle(parts.clock);
  parts.pipeline = new CommitPipeline(
    store,
    {
      epochOf: (partition) => parts.ownership.epochOf(partition),
      notOwning: (partition) => parts.ownership.notOwning(partition),
      onUnknown: (partitions, error) => parts.ownership.reload(partitions, error),
      onFenced: (partitions) => parts.ownership.fenced(partitions),
      onRolledBack: (error) =>
        refusals.shouldLog(error.message) &&
        log.warn('store.failed', { operation: 'commit', reason: error.reason, why: error.message }),
      onCommitted: () => parts.directory.flush(),
    },
    parts.clock,
    config.worthSending,
  );
}

/** Creates the components that take a run from ready to its result. */
function wireRuns(parts: TrackerParts, ports: TrackerPorts, life: TrackerLife): void {
  const { config, store, log } = ports;
  const { clock, groups, pipeline, repairs } = parts;
  parts.directory = new WorkerDirectory(
    groups,
    {
      slotsChanged: (name) => parts.dispatcher.slotsChanged(name),
      lost: (execution) => parts.lost.lost(execution),
      unstarted: (execution) => parts.lost.unstarted(execution),
      repaired: repairs.note,
    },
    {
      trackerId: () => life.member()?.nodeId ?? '',
      storeId: () => parts.ownership.storeId,
      isDrained: (nodeId) => parts.drained.has(nodeId),
      graceMs: config.grace,
      pingIntervalMs: config.pingInterval,
    },
    clock,
    log,
  );
  parts.delivery = new FeedbackDelivery(store, groups, clock, log);
  parts.clientMasters = new ClientMasters(groups, parts.delivery, config.grace, clock);
  parts.guarded = new GuardedRuns((task) => parts.scheduler.runEnded(task));
  parts.counter = new RunCounter({ store, groups, clock, log }, ports.incarnation);
  parts.releases = new Releases({ store, clock, log });
  parts.follow = new FollowCommits(groups, commitListener(parts));
  parts.runParts = new RunParts(groups, () => parts.scheduler.ending, parts.follow, store, clock, config.maxParts);
  parts.dispatcher = new Dispatcher(groups, parts.directory, pipeline, parts.follow, store, clock, parts.runParts);
  parts.dueTimer = new DueTimer(groups, pipeline, parts.follow, clock);
  const settlement = new AttemptSettlement({ ...parts, followers: wireFollowers(parts, ports) });
  parts.lost = new LostAttempts(groups, settlement, parts.directory, clock, log);
  parts.results = new ResultIntake(groups, pipeline, settlement, parts.directory, parts.lost, log);
  parts.logs = new LogIntake(store, (session) => parts.directory.touched(session), log);
}

function commitListener(parts: TrackerParts): CommitListener {
  const { groups, directory, guarded } = parts;
  const wake = (runId: string | undefined): void => {
    if (runId !== undefined) announceChange(directory, groups.executions.get(runId));
  };
  return {
    ready: (group, row) => parts.dispatcher.place(group, row),
    dispatch: (group) => parts.dispatcher.dispatch(group),
    sendTask: (execution, reservation, job) => parts.dispatcher.sendTask(execution, reservation, job),
    cancelling: (execution) => {
      directory.cancel(execution);
      parts.runParts.cancelling(execution);
    },
    retryCancelled: (group, id) => parts.runParts.retryCancelled(group, id),
    queuedEnded: (id) => wake(parts.runParts.runOf(id)),
    stepEnded: (...end) => announceStep(groups, directory, ...end),
    attemptEnded: (execution) => {
      directory.ended(execution);
      const { parent, step } = execution.policy;
      if (parent !== undefined && !step && !groups.runningParts.has(parent)) wake(parent);
    },
    waitsUntil: (partition, at) => parts.dueTimer.dueAt(partition, at),
    resultOwed: (submitNodeGroup) => parts.delivery.owed(submitNodeGroup),
    runs: {
      ended: (id) => {
        const stopping = parts.runParts.ended(id);
        if (stopping === undefined) guarded.ended(id);
        else void stopping.then(() => guarded.ended(id));
      },
      waiting: (id) => guarded.waiting(id),
      active: (id) => guarded.active(id),
    },
    counter: parts.counter,
  };
}

function wireFollowers(parts: TrackerParts, { store, log }: TrackerPorts): Followers {
  return new Followers({ store, schedules: () => parts.schedules, clock: parts.clock, log });
}

/** Creates the components that handle the requests of clients and users. */
function wireRequests(parts: TrackerParts, { config, registry, newId, log }: TrackerPorts): void {
  parts.submitStreams = new SubmitStreams();
  const { clock, groups, pipeline, ownership, follow, dispatcher, directory } = parts;
  const retentionMs = (): number => config.retention + clock.doubtedMs;
  parts.disk = new DiskGuard(config.diskReserve, log);
  parts.backlog = new Backlog(config.backlogLimit);
  parts.searches = new Searches(clock);
  parts.scheduler = new Scheduler({ ...parts, newId, log });
  const enrollment = new Enrollment(pipeline, parts.scheduler, clock);
  parts.admission = new Admission({ ...parts, enrollment, retentionMs, newId });
  parts.cancellation = new Cancellation(ownership, pipeline, follow, parts.scheduler, parts.runParts, clock);
  parts.schedules = new ScheduleControl({ ...parts, retentionMs, newId });
  parts.limits = new LimitSetting(ownership, groups, pipeline, dispatcher);
  parts.audit = new AuditTrail({ ...parts, log });
  parts.revoked = new RevokedTokens({ ...parts, log });
  parts.users = wireUsers({ ...parts, log });
  parts.drained = new DrainedNodes(registry, clock, log);
  parts.drain = new NodeDrain(parts.drained, {
    trackers: () => parts.view.assignment?.trackers ?? [],
    workers: () => Array.from(directory.all(), (worker) => worker.identity.nodeId),
  });
}

/** Creates the components for retention and self-repair. */
function wireUpkeep(parts: TrackerParts, { config, registry, log }: TrackerPorts): void {
  const keeps = { retentionMs: config.retention, maxBytes: config.retentionSize };
  parts.forecast = new DiskForecast({ ...parts, ...keeps, reserveBytes: config.diskReserve });
  parts.openServers = new OpenServers(registry);
  parts.chores = new StoreChores({
    ...parts,
    ...keeps,
    auditMs: config.auditRetention,
    log,
    isMine: () => parts.groups.hasChores,
  });
  parts.unclaimed = new UnclaimedFeedback(parts.store, parts.delivery, parts.clock, log);
  parts.repair = new SelfRepair({ ...parts, log }, parts.repairs);
}
