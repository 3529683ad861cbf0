import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { MethodName, ReceivedOf, ResponseOf } from '../grpc/methods.ts';
import type { Role } from './roles.ts';

/** The names of the fields of a message that have a certain type. */
type FieldOf<Message, Type> = {
  [Name in keyof Message]-?: Name extends `_${string}` ? never : Message[Name] extends Type ? Name : never;
}[keyof Message] &
  string;

/**
 * Functions that return the group of an entry, one for each list in a response. Undefined for an entry that all may
 * see.
 */
type EntryGroups<Response> = {
  [Name in FieldOf<Response, readonly object[]>]: (
    entry: Response[Name & keyof Response] extends readonly (infer Entry)[] ? Entry : never,
  ) => string | undefined;
};

/** The groups that a request names. Each member is the name of a field of the request. */
export interface GroupScope<Request, Response> {
  /** The group. Required, unless `run` is given or `list` is set. */
  group?: FieldOf<Request, string>;
  /** The id of a run, whose group counts too. */
  run?: FieldOf<Request, string>;
  /** Returns the group of the run in the response. It counts if `run` named no stored run when the call began. */
  found?: (response: Response) => string | undefined;
  /** A job or a list of jobs, whose fields are checked by the table of job fields. */
  job?: FieldOf<Request, Job | readonly Job[] | null>;
  /** Several groups. If a request names none, the guard fills in those of the caller. */
  groups?: FieldOf<Request, readonly string[]>;
  /**
   * Set if a request may name no group. The guard removes the entries of other groups from the response, which older
   * servers return. `sums`: an entry belongs to several groups, so only `groups` limits the response.
   */
  list?: EntryGroups<Response> | 'sums';
  /**
   * Flags of a text search, which reveals the searched values. Without the right to inspect all of its groups,
   * `refused` is refused and `forced` is set.
   */
  search?: { refused: FieldOf<Request, boolean>; forced: FieldOf<Request, boolean> };
}

/**
 * The groups in which a caller needs its role:
 * - `none`: any one
 * - `cluster`: all
 * - `jobs`: those that each submitted job names; the other jobs of a batch pass
 * - `entry`: those of an entry of the catalog, which the tracker checks with `rightsOf`
 * - `node`: that of a worker, and all for other nodes, which the tracker checks with `rightsOf`
 * - `stream`: the one in the first message, which the handler checks with `requireGroup`
 */
export type Scope<Request, Response> =
  | 'none'
  | 'cluster'
  | 'jobs'
  | 'entry'
  | 'node'
  | 'stream'
  | GroupScope<Request, Response>;

/**
 * The effect of a call:
 * - `read`: nothing
 * - `probe`: nothing, but its answer tests a guess of a hidden value; the audit counts such calls
 * - `submit`: adds jobs, which the audit counts
 * - `change`: the audit records it, and open pages of the console read again
 * - `access`: a change after which other tokens are valid, so gateways ask for them again
 * - `login`: the same, but its handler records only a success, since anyone may try
 * - `upkeep`: work of the nodes among themselves
 */
type Effect<Request> =
  | { effect: 'read' | 'probe' | 'submit' | 'login' | 'upkeep' }
  | {
      effect: 'change' | 'access';
      /** Fields that name the target of the change, the most exact one first. */
      target: readonly FieldOf<Request, string | readonly string[]>[];
      /** Flag with which the call changes nothing. */
      dryRun?: FieldOf<Request, boolean>;
      /** Set if the handler records each change that it makes, so that only a failed call gets a record as a whole. */
      recordsItself?: true;
    };

/**
 * The route of a call. A gateway passes these on to JobTrackers:
 * - `owner`: to the owner of the group of the scope, or to any owner
 * - `all`: to all, and merges their answers
 * - `node`: to one after the other, until one knows the node
 * - `{ by }`: to the same one for the same text in that field
 *
 * The others have a handler in a `gateway`, or in `both` gateways and trackers.
 */
type Route<Request> = 'owner' | 'all' | 'node' | { by: FieldOf<Request, string> } | 'gateway' | 'both';

/** One row of the table of RPCs. */
export type RpcRow<Request, Response> = Effect<Request> & {
  /** The roles of which a token needs one. `everyone` is every valid token. */
  roles: readonly Role[] | 'everyone';
  /** Whether callers without a token may call it, too. */
  needsNoToken?: true;
  /** A smaller set of roles for some requests, with a description of such a request. */
  stricter?: { when: (request: Request) => boolean; roles: readonly Role[]; what: string };
  scope: Scope<Request, Response>;
  route: Route<Request>;
  /** Field with the id of the created object. A gateway fills it in, so that its retries are idempotent. */
  idField?: FieldOf<Request, string>;
  /** Field with the time for which a tracker may delay its answer, in milliseconds. */
  waitField?: FieldOf<Request, number | undefined>;
  /**
   * Set if the call waits for work and hands it out. It counts as a stream of its caller, and a gateway repeats it only
   * after a sure refusal.
   */
  isPoll?: true;
  /** Timeout of a gateway's call to the trackers, if the default is too short. */
  timeoutMs?: number;
};

/** A row for each method, so that a new method of the contract does not compile until it has one. */
export type RpcRows = { readonly [Name in MethodName]: RpcRow<ReceivedOf<Name>, ResponseOf<Name>> };

/** A message whose fields are read by the names in a row. */
export type Message = Record<string, unknown>;

/** A scope for code that treats all methods alike. */
export interface AnyScope {
  group?: string;
  run?: string;
  found?: (response: Message) => string | undefined;
  job?: string;
  groups?: string;
  list?: Record<string, (entry: Message) => string | undefined> | 'sums';
  search?: { refused: string; forced: string };
}

/** A row for code that treats all methods alike. */
export interface Rpc {
  name: MethodName;
  /** The name without its service, as the audit has it. */
  method: string;
  roles: readonly Role[] | 'everyone';
  needsNoToken?: true;
  stricter?: { when: (request: Message) => boolean; roles: readonly Role[]; what: string };
  scope: Extract<Scope<never, never>, string> | AnyScope;
  effect: Effect<never>['effect'];
  target?: readonly string[];
  dryRun?: string;
  recordsItself?: true;
  route: Extract<Route<never>, string> | { by: string };
  idField?: string;
  waitField?: string;
  isPoll?: true;
  timeoutMs?: number;
}

/** The text in a field that a row names. Empty if the row names none. */
export function textIn(message: Message, field: string | undefined): string {
  const value = field === undefined ? undefined : message[field];
  return typeof value === 'string' ? value : '';
}

/** The group that a request names, or the empty text. */
export function groupIn({ scope }: Rpc, request: Message): string {
  return typeof scope === 'string' ? '' : textIn(request, scope.group);
}

/** A response without the entries of its lists whose groups fail a test. */
export function withEntriesIn({ list }: AnyScope, response: Message, has: (group: string) => boolean): Message {
  const visible = { ...response };
  for (const [name, groupOf] of Object.entries(typeof list === 'object' ? list : {})) {
    const entries = response[name] as Message[] | undefined;
    if (entries === undefined) continue;
    visible[name] = entries.filter((entry) => {
      const group = groupOf(entry);
      return group === undefined || has(group);
    });
  }
  return visible;
}

/** Whether calls of a method make a change that users see. */
export function isChange({ effect }: Rpc): boolean {
  return effect === 'change' || effect === 'access';
}
