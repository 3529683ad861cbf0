import type { Hello__Output } from '../../../../shared/grpc/generated/lts/v1/Hello.ts';
import type { TakeTasksRequest__Output } from '../../../../shared/grpc/generated/lts/v1/TakeTasksRequest.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { amountsOf } from '../../../../shared/job/resources.ts';
import { isId, timeOfId } from '../../../../shared/ids.ts';
import type { Timer } from '../../../../shared/time/clock.ts';
import type { Execution } from '../queue/owned-groups.ts';
import type { PlacementRule, StoredRule } from '../../store/placement-rule.ts';
import type { WorkerIdentity } from '../../store/queue-rows.ts';
import { WorkerPace } from './ahead/paces.ts';
import { type DeclaredTypes, declaredTypesOf } from './declared-types.ts';
import { leaseMsOf } from './polling/poll-incarnation.ts';
import { WorkerExecutions } from './worker-executions.ts';
import type { WorkerSession } from './worker-session.ts';
import { markTags } from '../../store/run-marks.ts';

/** Maximum length of a worker's descriptive texts. */
const maxNameLength = 256;

/** Time without an answer from the thread of its runners after which a worker is blocked. */
const blockedFromMs = 1_000;
/** Time after which a blocked worker counts as absent, so that jobs stop waiting for its node. */
const absentFromMs = 30_000;

/** Descriptive facts about a worker, for status calls. */
export interface WorkerInfo {
  workThreads: number;
  host: string;
  pid: number;
  version: string;
  /** Release of the code that it runs. Empty if it names none. */
  release: string;
  address: string;
}

const maxStrays = 20_000;

const builtIn: ReadonlySet<string> = new Set(Object.values(builtInTypes));

type Offer = Pick<Hello__Output, 'types' | 'tags' | 'resources' | 'kept_endings' | 'type_rules'> & {
  journal_chunks?: boolean | undefined;
};

/** One process of a TaskTracker, as the owner knows it. It has a session, or its grace time runs. */
export class Worker {
  readonly identity: WorkerIdentity;
  readonly group: string;
  readonly since: number;
  /** Whether it polls, and has no stream. After a takeover it has no session until its next poll. */
  readonly polls: boolean;
  info: WorkerInfo = { workThreads: 0, host: '', pid: 0, version: '', release: '', address: '' };
  /** UUID of the start of its process. Empty if it is not known. */
  processId = '';
  /** Time of that start. 0 if it is not known. */
  startedAt = 0;
  /** Types of its runners. Empty means that it runs any type. */
  types: ReadonlySet<string> = new Set();
  /** Rules and limits of its types. */
  declared: DeclaredTypes = new Map();
  /** Tags that placements can require. */
  tags: ReadonlySet<string> = new Set();
  /** Resources that it offers, by name: each in thousandths, and as the worker wrote it. */
  offer: ReadonlyMap<string, { amount: number; text: string }> = new Map();
  /** Whether it can run shards. */
  runsShards = false;
  /** Whether it can also cut jobs into shards. */
  cutsJobs = false;
  /** Types whose jobs it cuts into shards, although it has no runner for them. */
  cutTypes: ReadonlySet<string> = new Set();
  /** Whether its stream takes tasks ahead. A worker that polls asks for them in each poll. */
  takesAhead = false;
  readonly pace = new WorkerPace();
  /** Whether it can run workflows. */
  runsWorkflows = false;
  /** Set if it is no worker of its group, but only coordinates: see `shared-coordinators.ts`. */
  coordinator: Hello__Output['coordinator'] = null;
  /** Ended processes whose FailStore the worker holds and whose results it reports. */
  predecessors: ReadonlySet<string> = new Set();
  /** Processes whose results the worker has brought: it has taken over their FailStore, or begun to. */
  readonly delivers = new Set<string>();
  session: WorkerSession | undefined;
  /** Whether its Inventory under the current epoch is complete. Before that it gets no tasks. */
  confirmed = false;
  /** Sequence number of the last inventory request. The worker repeats it in its answer, or sends 0. */
  question = 0;
  /** Time of the last inventory request, in monotonic milliseconds. */
  askedAt = 0;
  /** Whether its answers repeat the number of the request, so that it can be asked while it works. */
  repeatsQuestion = false;
  /** Attempts that the worker had at the last inventory request during its work. */
  questioned: ReadonlySet<Execution> | undefined;
  /** Attempts that its inventory has listed so far, by instance id. */
  inventory = new Map<string, { attempt: number; finished: boolean }>();
  /** Attempts that the worker has, by the store. */
  readonly executions = new WorkerExecutions();
  /** Attempts that certainly have not started. They are sent again under the same number. */
  resend: Execution[] = [];
  grace: Timer | undefined;
  /** Whether a log entry has reported that its clock is far from the store's. */
  clockIsApart = false;
  /** Whether it is drained: it gets no new tasks, and its current ones end normally. */
  drained = false;
  /** Whether it has announced that it will leave. */
  leaving = false;
  /** The epoch that it remembers, if it refuses this owner for it. Otherwise 0. */
  laterEpoch = 0;
  /** Attempts that it has listed and the store does not have. After a rewind, their numbers are given again. */
  readonly #strays = new Set<string>();
  /** Members of payloads that its process has reported as unknown, by job type. */
  readonly #unknownMembers = new Map<string, Set<string>>();

  constructor(identity: WorkerIdentity, group: string, since: number) {
    this.identity = identity;
    this.group = group;
    this.since = since;
    this.polls = leaseMsOf(identity.incarnation) !== undefined;
  }

  /** Takes over the details of the worker's Hello. */
  introduced(
    {
      work_threads: workThreads,
      host,
      pid,
      version,
      release,
      types,
      tags,
      resources,
      shards,
      shards_only: shardsOnly,
      cut_types: cutTypes,
      workflows,
      predecessors,
      coordinator,
      is_new: isNew,
      kept_endings,
      journal_chunks,
      type_rules,
      takes_ahead: takesAhead,
    }: Hello__Output,
    address: string,
  ): void {
    this.leaving = false;
    this.setProcess(this.identity.incarnation.toLowerCase(), isNew ? this.since : undefined);
    this.info = {
      workThreads,
      host: host.slice(0, maxNameLength),
      pid,
      version: version.slice(0, maxNameLength),
      release: release.slice(0, maxNameLength),
      address,
    };
    this.#offers({ types, tags, resources, kept_endings, journal_chunks, type_rules });
    this.runsShards = shards || shardsOnly;
    this.cutsJobs = shards;
    this.cutTypes = new Set(cutTypes);
    this.runsWorkflows = workflows;
    this.takesAhead = takesAhead && !coordinator;
    this.coordinator = coordinator;
    this.predecessors = new Set(predecessors);
  }

  /** Takes over the details of the worker's first poll. */
  polled(poll: Offer & Pick<TakeTasksRequest__Output, 'shards'>, address: string, session: WorkerSession): void {
    this.#offers(poll);
    this.runsShards = poll.shards;
    this.info.address = address;
    this.session = session;
    this.confirmed = true;
  }

  /** Takes the id of its process. Returns whether that is another one than before. */
  setProcess(id: string, startedAt?: number): boolean {
    if (id === this.processId || id === '') return false;
    [this.processId, this.startedAt] = [id, startedAt ?? (isId(id) ? timeOfId(id) : 0)];
    this.#unknownMembers.clear();
    return true;
  }

  /** Names its code. A worker that polls keeps its incarnation over a restart. */
  get readerId(): string {
    const { incarnation } = this.identity;
    return this.polls ? `${incarnation} ${this.processId}` : incarnation;
  }

  /** Notes that it does not know these members of a type's payload. */
  lacks(type: string, members: readonly string[]): void {
    const unknown = this.#unknownMembers.getOrInsertComputed(type, () => new Set());
    for (const member of members) unknown.add(member);
  }

  /** Whether it is stopping or away, and may be back soon. */
  get mayReturn(): boolean {
    return !this.drained && (this.leaving || this.grace !== undefined);
  }

  #offers({
    types,
    tags,
    resources,
    kept_endings: obeysKeptEndings,
    journal_chunks: readsChunks,
    type_rules,
  }: Offer): void {
    this.types = new Set(types);
    this.declared = declaredTypesOf(type_rules);
    this.tags = new Set(tags.concat(obeysKeptEndings ? markTags.onlyWaits : [], readsChunks ? markTags.hasChunks : []));
    this.offer = new Map(amountsOf(resources).map(([name, amount]) => [name, { amount, text: resources[name] ?? '' }]));
  }

  /** Forgets the worker's attempts before its partition is adopted again, which replaces their objects. */
  forget(): void {
    this.executions.clear();
    this.resend = [];
    this.confirmed = false;
    this.endGrace();
  }

  addStray(id: string, attempt: number): void {
    if (!this.confirmed && this.#strays.size < maxStrays && isId(id)) this.#strays.add(`${id}/${attempt}`);
  }

  /** Whether it would take this attempt for one that it has already, and answer with the result of that. */
  hasStray({ id, attempt }: Execution): boolean {
    return this.#strays.size > 0 && this.#strays.has(`${id}/${attempt}`);
  }

  endGrace(): void {
    this.grace?.cancel();
    this.grace = undefined;
  }

  /** Whether the thread of its runners does not answer. */
  get isBlocked(): boolean {
    return (this.session?.blockedMs ?? 0) >= blockedFromMs;
  }

  /** Number of tasks that may be started for it now. */
  get credits(): number {
    return this.drained || this.leaving || this.isBlocked ? 0 : this.ownCredits;
  }

  /** Whether a further task may be sent to it ahead of a free slot. @param now monotonic */
  hasRoomAhead(now: number): boolean {
    const { session } = this;
    if (session === undefined || !this.available || this.isBlocked || this.resend.length > 0) return false;
    return session.creditsWith(this.takesAhead ? this.pace.room(now) : session.wantedAhead) > 0;
  }

  /** Asks for the tasks that it holds ahead. */
  recall(): void {
    if (this.executions.ahead > 0) this.session?.recall();
  }

  /** Number of tasks that may be sent to it again. A drained worker still completes what it was given. */
  get ownCredits(): number {
    return this.confirmed && this.session !== undefined ? this.session.credits : 0;
  }

  /** Whether it is connected and may get jobs. */
  get available(): boolean {
    return this.confirmed && !this.drained && !this.leaving && (this.session?.blockedMs ?? 0) < absentFromMs;
  }

  /**
   * Whether it may report results of this process: one of its own node, or a dead neighbour whose FailStore it holds.
   */
  speaksFor({ nodeId, incarnation }: WorkerIdentity): boolean {
    return nodeId === this.identity.nodeId || this.predecessors.has(incarnation) || this.delivers.has(incarnation);
  }

  get runsEveryType(): boolean {
    return this.types.size === 0 && this.runsWorkflows && !this.coordinator;
  }

  /** Whether it has the code for a job of this type and rule. */
  runs(type: string, rule?: StoredRule & Pick<PlacementRule, 'unknownMembers'>): boolean {
    if (rule?.unknownMembers?.some((member) => this.#unknownMembers.get(type)?.has(member))) return false;
    // A worker without the Node.js library would pass a script or a call to its own code, and report a success.
    if (this.types.size === 0 && !this.coordinator) return this.runsWorkflows || !builtIn.has(type);
    return this.types.has(type) || (rule?.cut === true && this.cutTypes.has(type));
  }
}

/** Counts the free slots of a worker. Attempts that only wait for their parts need none. */
export function freeSlotsOf({ session, available, isBlocked, info, executions, coordinator }: Worker): number {
  if (session === undefined || !available || isBlocked || coordinator) return 0;
  let busy = session.givenUp;
  for (const { waitsForParts } of executions) if (!waitsForParts) busy++;
  return Math.max(0, info.workThreads - busy);
}
