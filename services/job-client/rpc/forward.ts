import type { Server, UntypedHandleCall } from '@grpc/grpc-js';
import { passedRights } from '../../../shared/access/passed-caller.ts';
import { groupIn, isChange, type Message, type Rpc, textIn } from '../../../shared/access/rpc-row.ts';
import { maxWaitMs, mayWait, rpcs } from '../../../shared/access/rpc-table.ts';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import { quoted } from '../../../shared/errors/quoted.ts';
import { methodNamed, requireReadable } from '../../../shared/grpc/contract.ts';
import { callerLeft, type Handlers } from '../../../shared/grpc/handlers.ts';
import type { MethodName, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import type { UnaryCall } from '../../../shared/grpc/unary-call.ts';
import { newId } from '../../../shared/ids.ts';
import { arrivalHoldMs, callAt, type CallDeps, pollOwner, sendToOwner } from '../discover/call-owner.ts';
import { mergeNodes, mergeQueues } from './merge-status.ts';
import { passedMetadata } from './passed-metadata.ts';
import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import type { GatewayReports } from '../gateway-reports.ts';
import { cutOffProblem, failStoreProblems } from '../unsent/old-entries.ts';

/*
 * Calls that the gateway passes on as bytes, by the routes of the table of RPCs. Requests are only read for where they
 * go, and answers only if they are merged.
 */

const defaultTimeoutMs = 5_000;
/** Maximum time per tracker when several are asked. */
const perTrackerTimeoutMs = 2_000;

/** Merges the responses of trackers into one. `missing` lists the trackers that did not answer. */
type Merge<Response> = (answers: Response[], missing: readonly string[]) => Omit<Response, 'missing'>;

/** Merge function of each method with the route `all`. */
export const merges: { [Name in MethodName]?: Merge<ResponseOf<Name>> } = {
  'AdminService/ListNodes': (answers, missing) => ({
    nodes: mergeNodes(
      answers.map(({ nodes }) => nodes),
      missing,
    ),
  }),
  'AdminService/ListQueues': (answers) => ({ queues: mergeQueues(answers.map(({ queues }) => queues)) }),
};

export interface ForwardDeps extends CallDeps {
  unsentJobs?: { store: FailStore } | undefined;
  reports: Pick<GatewayReports, 'node'>;
}

const same = (bytes: Buffer): Buffer => bytes;

/**
 * Serves all methods that JobTrackers answer for the gateway.
 *
 * @param accepting throws while the gateway is leaving
 */
export function addForwarded(
  server: Pick<Server, 'addService'>,
  handlers: Handlers,
  deps: ForwardDeps,
  accepting: () => void,
): void {
  for (const rpc of rpcs) {
    if (rpc.route === 'gateway' || rpc.route === 'both') continue;
    const forward = handlers.unary<Buffer, Buffer>((bytes, call) => {
      // The shutdown could cut off its reply.
      if (rpc.isPoll) accepting();
      const request = methodNamed(rpc.name).requestDeserialize(bytes) as Message;
      requireReadable(request);
      const metadata = passedMetadata(call, deps.clients.hasToken);
      const answer = pass(deps, rpc, request, {
        name: rpc.name as UnaryName,
        request: withId(rpc, request, bytes),
        metadata,
        // A change that is repeated after its caller has given up could undo what that caller does next.
        signal: mayWait(rpc) || isChange(rpc) ? callerLeft(call) : undefined,
      });
      return rpc.name === 'AlertService/ListProblems' && !request['page_token']
        ? withOwnProblems(deps, answer)
        : answer;
    });
    const bytesOnly = { ...methodNamed(rpc.name), requestDeserialize: same, responseSerialize: same };
    server.addService({ [rpc.method]: bytesOnly }, { [rpc.method]: forward as UntypedHandleCall });
  }
}

/** Adds the problems of this gateway. If it keeps jobs and reaches no tracker, it lists that in place of an error. */
async function withOwnProblems({ unsentJobs, clock }: ForwardDeps, answer: Promise<Buffer>): Promise<Buffer> {
  const { responseSerialize } = methodNamed('AlertService/ListProblems');
  const ofCluster = await answer.catch((error: unknown) => {
    const { reason, message } = toLtsError(error);
    if (reason !== 'NO_TRACKER' || !unsentJobs?.store.counts.entries) throw error;
    return responseSerialize({ problems: [cutOffProblem(unsentJobs.store, message)] });
  });
  // Appending a message to another joins their lists.
  return Buffer.concat([ofCluster, responseSerialize({ problems: failStoreProblems(unsentJobs?.store, clock.now()) })]);
}

/**
 * Adds an id to the request, so that a retry neither starts a second run nor undoes a change made after the first try.
 */
function withId({ name, idField }: Rpc, request: Message, bytes: Buffer): Buffer {
  if (idField === undefined || textIn(request, idField) !== '') return bytes;
  // Appending a field to a message sets it.
  return Buffer.concat([bytes, methodNamed(name).requestSerialize({ [idField]: newId() })]);
}

function pass(deps: ForwardDeps, rpc: Rpc, request: Message, call: UnaryCall): Promise<Buffer> {
  const { route, timeoutMs = defaultTimeoutMs, waitField = '' } = rpc;
  const toOwner = (): Promise<Buffer> => {
    const key = typeof route === 'object' ? textIn(request, route.by) : groupIn(rpc, request);
    // The tracker keeps a wait within these bounds.
    const heldMs = mayWait(rpc) ? Math.min(Math.max(Number(request[waitField] ?? maxWaitMs), 0), maxWaitMs) : 0;
    const send = rpc.isPoll ? pollOwner : sendToOwner;
    return send(deps, key, call, timeoutMs, Math.max(heldMs, arrivalHoldMs(request))) as Promise<Buffer>;
  };
  if (route === 'node') return askTrackerOfNode(deps, call, textIn(request, rpc.target?.[0]));
  if (rpc.name === 'AdminService/ListNodes' && request['with_gateways'] === true && !request['may_run'])
    return askAllAndMerge(deps, call, toOwner, methodNamed(rpc.name).responseSerialize({ nodes: [deps.reports.node] }));
  return route === 'all' ? askAllAndMerge(deps, call, toOwner) : toOwner();
}

/**
 * Asks all live trackers and names those that fail. Trackers without partitions know nothing.
 *
 * @param own the answer of this gateway, which goes before those of the trackers
 */
async function askAllAndMerge(
  deps: CallDeps,
  call: UnaryCall,
  toOwner: () => Promise<Buffer>,
  own?: Buffer,
): Promise<Buffer> {
  const method = methodNamed(call.name);
  const asked = await askAll(deps, call);
  const answers = asked.flatMap(({ answer }) => (answer ? [method.responseDeserialize(answer as Buffer)] : []));
  if (own !== undefined) answers.unshift(method.responseDeserialize(own));
  // No owner was reached. That may be transient, so retry at an owner.
  if (answers.length === 0) return toOwner();
  const missing = asked.flatMap(({ address, error }) =>
    error === undefined || error.reason === 'NOT_OWNER' ? [] : [address],
  );
  return method.responseSerialize({ ...(merges[call.name] as Merge<object>)(answers, missing), missing });
}

/** Returns the first answer of a tracker that knows the node. */
async function askTrackerOfNode(deps: CallDeps, call: UnaryCall, nodeId: string): Promise<Buffer> {
  let failed: LtsError | undefined;
  for (const address of deps.router.live) {
    try {
      return (await callAt(deps, address, call, perTrackerTimeoutMs)) as Buffer;
    } catch (error) {
      const known = toLtsError(error);
      if (known.reason !== 'NOT_FOUND' && known.reason !== 'NO_TRACKER' && known.reason !== 'DEADLINE_PASSED')
        throw known;
      if (failed?.reason !== 'NOT_FOUND') failed = known;
    }
  }
  if (failed?.reason !== 'NOT_FOUND')
    throw failed ?? new LtsError('NO_TRACKER', 'no JobTracker is known; start one, or check the addresses');
  throw new LtsError(
    'NOT_FOUND',
    `there is no tracker or worker ${quoted(nodeId)}; known are ${await knownNodes(deps, call)}`,
  );
}

async function knownNodes(deps: CallDeps, { metadata }: UnaryCall): Promise<string> {
  const asked = await askAll(deps, { name: 'AdminService/ListNodes', request: {}, metadata });
  const nodes = asked.flatMap(
    ({ answer }) => (answer as ResponseOf<'AdminService/ListNodes'> | undefined)?.nodes ?? [],
  );
  const operated = metadata && passedRights(metadata)?.groupsOf(['operate']);
  const own = nodes.filter(({ kind, node_group: group }) => kind !== 'NODE_KIND_JOB_CLIENT' && operated?.has(group));
  const ids = new Set(own.map((node) => node.node_id));
  return [...ids].toSorted().slice(0, 50).join(', ') || 'none';
}

interface TrackerReply {
  address: string;
  answer?: unknown;
  error?: LtsError;
}

function askAll(deps: CallDeps, call: UnaryCall): Promise<TrackerReply[]> {
  const ask = async (address: string): Promise<TrackerReply> => {
    try {
      return { address, answer: await callAt(deps, address, call, perTrackerTimeoutMs) };
    } catch (error) {
      return { address, error: toLtsError(error) };
    }
  };
  return Promise.all(deps.router.live.map(ask));
}
