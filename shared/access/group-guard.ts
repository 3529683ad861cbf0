import { LtsError } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';
import { methodNamed, requireReadable, typesOf } from '../grpc/contract.ts';
import type { Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { pathOf } from '../grpc/methods.ts';
import { namedBy } from '../job/job-tree.ts';
import { type Caller, callerOf } from './caller.ts';
import type { GroupSet } from './group-set.ts';
import { hideInspected, showsInspected } from './hide-inspected.ts';
import { requireNamedGroups, requireWriter, startRoles } from './job-rights.ts';
import { type AnyScope, type Message, type Rpc, textIn, withEntriesIn } from './rpc-row.ts';
import { rpcAt, payloadRoles } from './rpc-table.ts';
import { type GroupOf, guardSubmit, requireRuns } from './submit-guard.ts';
import type { Role } from './roles.ts';

type Handle<Req, Res> = (request: Req) => Promise<Res> | Res;

/**
 * Restricts callers to the node groups of their tokens, by the tables of RPCs and of job fields. The first server that
 * a call reaches checks it for all servers behind it. Stored jobs are known to their owner alone, which checks them
 * with `startCheckOf`.
 */
export class GroupGuard {
  readonly #groupOf: GroupOf;

  constructor(groupOf: GroupOf) {
    this.#groupOf = groupOf;
  }

  /**
   * Handles a call within the caller's rights. Requests are messages, or their bytes where a gateway passes them on.
   * Throws NOT_PERMITTED.
   *
   * @param onRejected called for the jobs of a batch that are refused while the call goes on
   */
  async handle<Req, Res>(
    caller: Caller,
    path: string,
    request: Req,
    handle: Handle<Req, Res>,
    onRejected: (error: LtsError, jobs: number) => void = () => undefined,
  ): Promise<Res> {
    const rpc = rpcAt(path);
    if (rpc === undefined) throw new LtsError('NOT_PERMITTED', `nobody may call ${path}`);
    // A gateway has checked its own callers.
    if (rpc.roles === 'everyone' || caller.rights.groupsOf(['administer']).isAll) return handle(request);
    const { scope } = rpc;
    if (scope === 'jobs') {
      const submit = { caller, groupOf: this.#groupOf, onRejected };
      return (await guardSubmit(submit, request as Message, handle as unknown as Handle<Message, Message>)) as Res;
    }
    if (scope === 'cluster' && !caller.rights.groupsOf(rpc.roles).isAll)
      throw refusal(caller, rpc, 'without a group of its own', caller.rights.groupsOf(rpc.roles));
    const call = new GuardedCall(caller, rpc, typeof scope === 'string' ? undefined : scope);
    const method = Buffer.isBuffer(request) ? methodNamed(rpc.name) : undefined;
    const message = (method?.requestDeserialize(request as Buffer) ?? request) as Message;
    requireReadable(message);
    const allowed = await call.allowed(message, this.#groupOf);
    const reply = await handle(allowed === message ? request : ((method?.requestSerialize(allowed) ?? allowed) as Req));
    const response = (): Message => (method?.responseDeserialize(reply as Buffer) ?? reply) as Message;
    call.requireFoundRun(response);
    if (call.showsAll) return reply;
    const shown = call.shown(response());
    return (method?.responseSerialize(shown) ?? shown) as Res;
  }
}

/** Checks the group that a stream names in its first message. `roles` narrows those of its row. Throws NOT_PERMITTED. */
export function requireGroup(
  call: { getPath(): string },
  group: string,
  { roles, what }: { roles?: readonly Role[]; what?: string } = {},
): void {
  const caller = callerOf(call);
  const rpc = rpcAt(call.getPath());
  if (caller === undefined || rpc === undefined || rpc.roles === 'everyone') return;
  const groups = caller.rights.groupsOf(roles ?? rpc.roles);
  if (groups.has(group)) return;
  const error = refusal(caller, rpc, what ?? `for group ${group.slice(0, 64)}`, groups);
  refusalListeners.get(call)?.(error);
  throw error;
}

/** Checks the group of a run that a request names by its id alone, without revealing it. Throws NOT_PERMITTED. */
export function requireRunGroup(caller: Caller, rpc: Rpc, id: string, group: string): void {
  const groups = caller.rights.groupsOf(rpc.roles === 'everyone' ? [] : rpc.roles);
  if (!groups.has(group)) throw refusal(caller, rpc, `for run ${quoted(id)}, which is of another group`, groups);
}

const refusalListeners = new WeakMap<object, (error: LtsError) => void>();

/** Sets the listener that is called when `requireGroup` refuses a stream. */
export function onStreamRefused(call: object, listener: (error: LtsError) => void): void {
  refusalListeners.set(call, listener);
}

function refusal({ name }: Caller, rpc: Rpc, what: string, groups: GroupSet): LtsError {
  return new LtsError(
    'NOT_PERMITTED',
    `${name} may not call ${pathOf(rpc.name)} ${what}: its token allows this for ${groups.toString()}`,
  );
}

/** One call of a caller who is no administrator of the whole cluster. */
class GuardedCall {
  readonly #caller: Caller;
  readonly #rpc: Rpc;
  /** The scope of the RPC. Undefined if the request names no groups. */
  readonly #scope: AnyScope | undefined;
  readonly #inspectableGroups: GroupSet;
  /** The groups in which the caller may make the call. */
  #groups: GroupSet;
  /** The groups that the request is about, as patterns. */
  #requestedGroups: readonly string[] = ['*'];
  /** The id in the request, if no stored run has it. */
  #unknownId = '';

  constructor(caller: Caller, rpc: Rpc, scope: AnyScope | undefined) {
    this.#caller = caller;
    this.#rpc = rpc;
    this.#scope = scope;
    this.#groups = caller.rights.groupsOf(rpc.roles === 'everyone' ? [] : rpc.roles);
    this.#inspectableGroups = caller.rights.groupsOf(payloadRoles);
  }

  /** Returns the permitted request: the same object, or a narrowed one. Throws NOT_PERMITTED. */
  async allowed(request: Message, groupOf: GroupOf): Promise<Message> {
    this.#applyStricter(request);
    const scope = this.#scope;
    if (scope === undefined) return request;
    const [named, id] = [textIn(request, scope.group), textIn(request, scope.run)];
    if (named !== '' || (id === '' && scope.list === undefined)) this.#require(named);
    const ofRun = id === '' ? undefined : await this.#groupOfRun(id, groupOf);
    if (ofRun === undefined) this.#unknownId = id;
    const jobs = scope.job === undefined ? [] : ([request[scope.job] ?? []].flat() as Job__Output[]);
    for (const job of jobs) await this.#requireJob(job, named, groupOf);
    const [allowed, asked] = named === '' ? this.#narrowed(request, scope) : [request, [named]];
    this.#requestedGroups = ofRun === undefined ? asked : [ofRun];
    return scope.search === undefined ? allowed : this.#withSearchRules(allowed, scope.search);
  }

  /** Checks the run that a duplicate's id led to, or that arrived during the call. Throws NOT_PERMITTED. */
  requireFoundRun(response: () => Message): void {
    if (this.#unknownId === '' || this.#groups.isAll) return;
    const group = this.#scope?.found?.(response());
    if (group !== undefined) requireRunGroup(this.#caller, this.#rpc, this.#unknownId, group);
  }

  /** Whether the response needs no filtering. */
  get showsAll(): boolean {
    return !this.#filters && (this.#inspectableGroups.isAll || !showsInspected(typesOf(this.#rpc.name).response));
  }

  /** The response without the entries of other groups, and without the values that need the role `inspect`. */
  shown(response: Message): Message {
    const has = (group: string): boolean => this.#groups.has(group);
    const visible = this.#filters ? withEntriesIn(this.#scope ?? {}, response, has) : { ...response };
    return hideInspected(typesOf(this.#rpc.name).response, visible, (group) =>
      group === undefined ? this.#mayInspectRequested : this.#inspectableGroups.has(group),
    );
  }

  get #filters(): boolean {
    return typeof this.#scope?.list === 'object' && !this.#groups.isAll;
  }

  get #mayInspectRequested(): boolean {
    return this.#requestedGroups.every((pattern) => this.#inspectableGroups.includes(pattern));
  }

  #applyStricter(request: Message): void {
    const { stricter, name } = this.#rpc;
    if (stricter?.when(request) !== true) return;
    this.#groups = this.#caller.rights.groupsOf(stricter.roles);
    if (this.#groups.isEmpty)
      throw new LtsError(
        'NOT_PERMITTED',
        `${this.#caller.name} may not call ${pathOf(name)} ${stricter.what}: it needs the role ${stricter.roles.join(' or ')}`,
      );
  }

  #require(group: string): void {
    if (this.#groups.has(group)) return;
    const what = group === '' ? 'without a group of its own' : `for group ${group.slice(0, 64)}`;
    throw refusal(this.#caller, this.#rpc, what, this.#groups);
  }

  /**
   * Returns the group of a run. Undefined if there is no such run, which the handler then reports, or if the group is
   * irrelevant.
   */
  async #groupOfRun(id: string, groupOf: GroupOf): Promise<string | undefined> {
    if (this.#groups.isAll && (this.#inspectableGroups.isAll || this.#inspectableGroups.isEmpty)) return undefined;
    const group = await groupOf(id);
    if (group === undefined || this.#groups.has(group)) return group;
    throw refusal(this.#caller, this.#rpc, `for run ${quoted(id)}, which is of another group`, this.#groups);
  }

  async #requireJob(job: Job__Output, group: string, groupOf: GroupOf): Promise<void> {
    const starts = this.#caller.rights.groupsOf(startRoles);
    requireWriter(this.#caller, job, group);
    const { groups, runs } = namedBy(job);
    const role = this.#rpc.roles.includes('submit') ? 'submit' : 'operate';
    requireNamedGroups(this.#caller.name, groups, (each) => starts.has(each), role);
    if (!starts.isAll) await requireRuns(this.#caller, runs, group, groupOf);
  }

  /** A request for a list, limited to the groups of the caller, and the groups that it then asks for. */
  #narrowed(request: Message, { groups: field }: AnyScope): [Message, readonly string[]] {
    const given = field === undefined ? [] : ((request[field] ?? []) as string[]);
    const outside = given.find((each) => !this.#groups.includes(each));
    if (outside !== undefined)
      throw refusal(this.#caller, this.#rpc, `for group ${outside.slice(0, 65)}`, this.#groups);
    if (given.length > 0) return [request, given];
    const { patterns, isAll } = this.#groups;
    return [field === undefined || isAll ? request : { ...request, [field]: patterns }, patterns];
  }

  #withSearchRules(request: Message, { refused, forced }: NonNullable<AnyScope['search']>): Message {
    if (this.#mayInspectRequested) return request;
    if (request[refused] !== true) return { ...request, [forced]: true };
    const inspected = this.#inspectableGroups;
    const advice = inspected.isEmpty
      ? 'this needs the role inspect'
      : `choose among the groups ${inspected.toString()}`;
    throw new LtsError('NOT_PERMITTED', `${this.#caller.name} may not search these payloads: ${advice}`);
  }
}
