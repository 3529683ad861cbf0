import { maxCarriedBytes } from '../../../shared/text/result-size.ts';
import type { UntypedHandleCall } from '@grpc/grpc-js';
import { callerOf } from '../../../shared/access/caller.ts';
import type { GroupSet } from '../../../shared/access/group-set.ts';
import { originOf, rightsOf, startGroupsOf } from '../../../shared/access/passed-caller.ts';
import type { Revocation } from '../../../shared/access/tokens/revocations.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { ListAttemptsRequest__Output } from '../../../shared/grpc/generated/lts/v1/ListAttemptsRequest.ts';
import type { RevokedTokens as RevokedTokensView } from '../../../shared/grpc/generated/lts/v1/RevokedTokens.ts';
import type { ListAttemptsResponse } from '../../../shared/grpc/generated/lts/v1/ListAttemptsResponse.ts';
import type { ResendFeedbackRequest__Output } from '../../../shared/grpc/generated/lts/v1/ResendFeedbackRequest.ts';
import { callerLeft, type Handlers, type IncomingCall } from '../../../shared/grpc/handlers.ts';
import type { ListNodesResponse } from '../../../shared/grpc/generated/lts/v1/ListNodesResponse.ts';
import type { ReceivedOf } from '../../../shared/grpc/methods.ts';
import { type UnaryService, unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import { isId } from '../../../shared/ids.ts';
import { findKeptEnding } from '../../../shared/workflow/kept-ending.ts';
import type { RequestIds } from '../core/admit/request-ids.ts';
import type { AuditTrail } from '../access/audit/audit-trail.ts';
import type { RevokedTokens } from '../access/audit/revoked-tokens.ts';
import type { SharedCoordinators } from '../features/shards/shared-coordinators.ts';
import type { FeedbackDelivery } from '../core/feedback/feedback-delivery.ts';
import { setGroupLimits } from '../operations/status/limits/set-group-limits.ts';
import type { LimitSetting } from '../operations/status/limit-setting.ts';
import type { NodeDrain } from '../cluster/node-drain.ts';
import type { ClientMasters } from '../core/feedback/client-masters.ts';
import { listAudit, toRecords } from '../operations/status/audit-views.ts';
import { type ClusterDeps, clusterStatus, clusterSummary } from '../operations/status/cluster-status.ts';
import { type ExplainDeps, explainTarget } from '../operations/status/explain/explain-instance.ts';
import { findInstance, getInstance } from '../core/reads/find-instance.ts';
import { textLimit } from '../core/reads/fit-texts.ts';
import { followSubmit } from '../core/reads/follow-submit.ts';
import { fittingWorkers } from '../core/reads/fitting-workers.ts';
import type { GatewayList } from '../operations/status/nodes/gateway-list.ts';
import { toAttempt } from '../core/reads/instance-views.ts';
import { toKeyLimitChange, toKeyLimits } from '../core/reads/limit-views.ts';
import { listFeedback } from '../operations/status/list-feedback.ts';
import { listInstances } from '../operations/status/list-instances.ts';
import { listKeys } from '../operations/status/limits/list-keys.ts';
import { listLogs } from '../operations/status/list-logs.ts';
import { listQueues, type QueueDeps } from '../operations/status/list-queues.ts';
import { listNodes, toNode, trackerFacts } from '../operations/status/nodes/node-list.ts';
import type { RunEnds } from '../core/reads/run-ends.ts';
import { pollRuns } from '../core/reads/watches/poll-runs.ts';
import type { ProblemWatch } from '../operations/problems/problem-watch.ts';
import { type RelayReportDeps, reportRelay } from '../operations/problems/relay-reports.ts';
import type { LoginKeys } from '../access/users/login-keys.ts';
import { storedKeyOf } from '../store/key-store.ts';

export interface AdminDeps extends ClusterDeps, ExplainDeps, QueueDeps {
  ownership: ClusterDeps['ownership'];
  runEnds: RunEnds;
  requestIds: RequestIds;
  coordinators: SharedCoordinators;
  gateways: GatewayList;
  catalog: RelayReportDeps['catalog'];
  store: ClusterDeps['store'];
  drain: NodeDrain;
  problems: Pick<ProblemWatch, 'goneNodes'>;
  clock: ClusterDeps['clock'];
  delivery: FeedbackDelivery;
  clientMasters: ClientMasters;
  limits: LimitSetting;
  audit: Pick<AuditTrail, 'append'>;
  revoked: Pick<RevokedTokens, 'revoke' | 'list'>;
  users: { loginKeys: Pick<LoginKeys, 'publicKeys'> };
}

/**
 * Serves AdminService: status calls, ResendFeedback, the limits and the drains. Facts from memory come from the
 * owner of an instance (NOT_OWNER names it); any owner answers from the store.
 */
export function adminService(handlers: Handlers, deps: AdminDeps): Record<string, UntypedHandleCall> {
  const { limits, drain } = deps;
  /** Addresses of the other owners, whose facts are missing in this reply. */
  const missing = (): string[] => deps.view.ownersBeside(deps.member()?.nodeId ?? '');
  return unaryHandlers<'AdminService'>(handlers, {
    GetInstance: async (request) =>
      request.follow_submit ? followSubmit(deps, request) : getInstance(deps, await deps.requestIds.resolve(request)),
    PollRuns: (request, call) => pollRuns(deps, request, callerLeft(call)),
    ListInstances: (request) => listInstances(deps, request),
    ListAttempts: (request) => listAttempts(deps, request),
    ListLogs: (request) => listLogs(deps, request),
    ListQueues: async (request) => ({
      queues: await listQueues(deps, request),
      missing: missing(),
    }),
    SetGroupLimits: (request) => setGroupLimits(deps, request),
    SetKeyLimits: async (request) => {
      const own = await limits.setKey(
        request.node_group,
        storedKeyOf(request.limit_key),
        toKeyLimitChange(request, deps.clock.now()),
        request.expected_limits,
      );
      return { limits: toKeyLimits(own) ?? {}, warning: limits.warningOf(request.node_group, own) };
    },
    ListKeys: (request) => listKeys(deps, request),
    ListNodes: (request) => answerNodes(deps, request, missing()),
    ReportGateway: (request) => {
      deps.gateways.report(request);
      return {};
    },
    ReportRelay: async (request, call) => {
      await reportRelay(deps, request, originOf(call).caller, startGroupsOf(call));
      return {};
    },
    DrainNode: async ({ node_id }, call) => ({ changed: await drain.drain(node_id, operatedBy(call)) }),
    UndrainNode: async ({ node_id }, call) => ({ changed: await drain.undrain(node_id, operatedBy(call)) }),
    GetCluster: ({ summary }) => (summary ? clusterSummary(deps) : clusterStatus(deps)),
    ExplainInstance: async (request) => explainTarget(deps, await deps.requestIds.resolve(request)),
    ...accessHandlers(deps),
    ListFeedback: (request) => listFeedback(deps, request),
    ResendFeedback: async (request) => ({
      resent: await resendFeedback(deps, request),
    }),
  });
}

function operatedBy(call: IncomingCall): GroupSet | undefined {
  return rightsOf(call)?.groupsOf(['operate']);
}

type AccessMethod = 'ListAudit' | 'RecordAudit' | 'RevokeTokens' | 'ListRevokedTokens';

/** The handlers of the audit log and of revoked tokens. */
function accessHandlers(deps: AdminDeps): Pick<UnaryService<'AdminService'>, AccessMethod> {
  return {
    ListAudit: (request) => {
      deps.ownership.requireAccepting();
      return listAudit(deps.store, request);
    },
    RecordAudit: async ({ entries }, call) => {
      await deps.audit.append(toRecords(entries, callerOf(call)?.name ?? ''));
      return {};
    },
    RevokeTokens: async ({ name, token_id: tokenId }) => ({
      revoked: toRevokedTokens(await deps.revoked.revoke({ name, tokenId })),
    }),
    ListRevokedTokens: async () => ({
      revoked: (await deps.revoked.list()).map(toRevokedTokens),
      login_keys: deps.users.loginKeys.publicKeys.map((key) => JSON.stringify(key)),
    }),
  };
}

function toRevokedTokens({ name, tokenId, revokedAt }: Revocation): RevokedTokensView {
  return { name, token_id: tokenId, revoked_at: revokedAt };
}

async function listAttempts(
  deps: AdminDeps,
  { instance_id }: ListAttemptsRequest__Output,
): Promise<ListAttemptsResponse> {
  const { id } = await findInstance(deps, { instance_id, task_id: '', node_group: '' });
  const rows = await deps.store.status.listAttempts(id);
  const max = textLimit(2 * rows.length);
  // A worker takes the result of the run from this message.
  const kept = findKeptEnding(rows.at(-1)?.attempt ?? 0, rows);
  return { attempts: rows.map((row) => toAttempt(row, row === kept ? maxCarriedBytes : max)) };
}

/** Delivers dead results again; returns how many. */
async function resendFeedback(
  { ownership, store, delivery, clock }: AdminDeps,
  { feedback_ids: named, submit_node_group: nodeGroup }: ResendFeedbackRequest__Output,
): Promise<number> {
  ownership.requireAccepting();
  if (named.length === 0 && nodeGroup === '')
    throw new LtsError('INVALID_ARGUMENT', 'neither feedback_ids nor submit_node_group is given; name one');
  const ids = named.filter(isId);
  // A list of invalid ids must not select the whole group.
  const isNothing = ids.length === 0 && named.length > 0;
  const resent = isNothing ? 0 : await store.resendFeedback(ids, nodeGroup, clock.now());
  delivery.sweep();
  return resent;
}

async function answerNodes(
  deps: AdminDeps,
  {
    may_run: instanceId,
    with_gone: withGone,
    with_gateways: withGateways,
    to_coordinate,
  }: ReceivedOf<'AdminService/ListNodes'>,
  missing: string[],
): Promise<ListNodesResponse> {
  if (to_coordinate) {
    const needing = deps.coordinators.toCoordinate().map((worker) => toNode(worker, deps.directory, deps.clock));
    return { nodes: needing.map((node) => ({ ...node, needs_coordinator: true })), missing };
  }
  const nodes = listNodes({ ...deps, trackers: trackerFacts(deps) });
  if (instanceId === '') {
    const gone = withGone ? deps.problems.goneNodes() : [];
    return { nodes: [...nodes, ...gone, ...(withGateways ? deps.gateways.list(withGone) : [])], missing };
  }
  const fitting = new Set((await fittingWorkers(deps, instanceId)).map(({ identity }) => identity.incarnation));
  return { nodes: nodes.filter(({ incarnation = '' }) => fitting.has(incarnation)) };
}
