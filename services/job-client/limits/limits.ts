import type { GroupLimits__Output } from '../../../shared/grpc/generated/lts/v1/GroupLimits.ts';
import type { KeyLimits__Output } from '../../../shared/grpc/generated/lts/v1/KeyLimits.ts';
import type { ListKeysRequest } from '../../../shared/grpc/generated/lts/v1/ListKeysRequest.ts';
import type { ListKeysResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListKeysResponse.ts';
import { type FieldCheck, flag, message, type Values } from '../../../shared/job/field-checks.ts';
import { groupCheck, limitKeyCheck, requiredKeyCheck } from '../../../shared/job/job-names.ts';
import { groupLimitChecks, keyLimitChecks, noLimit, typeLimitChecks } from '../../../shared/job/limit-fields.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import { checkRequest } from '../jobs/check-requests.ts';

/** Changes to the limits of a group. An omitted field keeps its value, and null removes the limit. */
export interface GroupLimitChange {
  node_group: string;
  /** Maximum number of simultaneous attempts, over all workers. */
  max_running?: number | null | undefined;
  /** Maximum number of attempts that start per second. */
  starts_per_second?: number | null | undefined;
  /** Maximum number of jobs that wait or are ready. */
  backlog?: number | null | undefined;
  /** Maximum number of simultaneous attempts for each key. */
  key_max_running?: number | null | undefined;
  /** Maximum number of attempts that start per second for each key. */
  key_starts_per_second?: number | null | undefined;
  /** Runs the jobs of each key one after the other. */
  key_in_order?: boolean | undefined;
  /** False allows the rates of the group and of its keys a burst of one second's starts. Default true. */
  even_starts?: boolean | undefined;
  /** Milliseconds from the end of a run to the erasure of its content. */
  erase_after?: number | null | undefined;
  /** Milliseconds for which ended runs stay readable, if that is longer than the retention. */
  keep_for?: number | null | undefined;
  /** The same for failed runs. */
  keep_failed_for?: number | null | undefined;
  /** Starts no job of the group. */
  paused?: boolean | undefined;
  /** Changes to the limits of job types, by type. */
  types?: Record<string, TypeLimitChange> | undefined;
}

/** Changes to the limits of a job type. An omitted field keeps its value, and null returns to that of the code. */
export interface TypeLimitChange {
  /** Maximum number of simultaneous attempts, over all workers. */
  max_running?: number | null | undefined;
  /** Maximum number of attempts that start per second. */
  starts_per_second?: number | null | undefined;
  /** Starts no job of the type. */
  paused?: boolean | undefined;
}

/** Changes to the own limits of a key. An omitted field keeps its value, and null returns to that of the group. */
export interface KeyLimitChange {
  node_group: string;
  limit_key: string;
  /** Maximum number of simultaneous attempts. */
  max_running?: number | null | undefined;
  /** Maximum number of attempts that start per second. */
  starts_per_second?: number | null | undefined;
  /** Runs the jobs one after the other. */
  in_order?: boolean | undefined;
  /** Starts no job of the key. */
  paused?: boolean | undefined;
  /** Removes its own limits first. A pause stays. */
  clear?: boolean | undefined;
}

/** Selects keys of a group: see ListKeysRequest in admin_service.proto. */
export interface KeyFilter extends ListKeysRequest {
  node_group: string;
}

const filterChecks: Record<keyof ListKeysRequest, FieldCheck> = {
  node_group: groupCheck,
  limit_key: limitKeyCheck,
  own_limits_only: flag,
  page_token: limitKeyCheck,
};

/**
 * Sets and reads the limits of groups, types and keys. Changes need the role `operate`. All methods throw LtsError:
 * INVALID_ARGUMENT, NOT_PERMITTED, NO_TRACKER.
 */
export class Limits {
  readonly #deps: CallDeps;
  readonly #timeoutMs: number;
  readonly #requireOpen: () => void;

  constructor(deps: CallDeps, timeoutMs: number, requireOpen: () => void) {
    this.#deps = deps;
    this.#timeoutMs = timeoutMs;
    this.#requireOpen = requireOpen;
  }

  /** Changes limits of a group or of its types, and returns all of them. */
  async setGroup(change: GroupLimitChange): Promise<GroupLimits__Output> {
    this.#requireOpen();
    const { node_group: group, ...limits } = checkChange(change, groupLimitChecks, { types: typesCheck });
    const request = { node_group: group as string, limits };
    const answer = await callOwner(this.#deps, 'AdminService/SetGroupLimits', request, this.#timeoutMs);
    if (answer.warning) this.#deps.warn?.(answer.warning);
    return answer.limits ?? { types: {} };
  }

  /** Changes the own limits of a key, and returns all of them. */
  async setKey(change: KeyLimitChange): Promise<KeyLimits__Output> {
    this.#requireOpen();
    const checked = checkChange(change, keyLimitChecks, { limit_key: requiredKeyCheck, clear: flag });
    const { node_group: group, limit_key: key, clear, ...limits } = checked;
    const request = { node_group: group as string, limit_key: key as string, clear: clear === true, limits };
    const reply = await callOwner(this.#deps, 'AdminService/SetKeyLimits', request, this.#timeoutMs);
    if (reply.warning) this.#deps.warn?.(reply.warning);
    return reply.limits ?? {};
  }

  /** Lists keys of a group with their jobs and limits, those that hold most jobs first. */
  async listKeys(filter: KeyFilter): Promise<ListKeysResponse__Output> {
    this.#requireOpen();
    return callOwner(this.#deps, 'AdminService/ListKeys', checkRequest(filter, filterChecks), this.#timeoutMs);
  }
}

function checkChange(change: object, limits: Record<string, FieldCheck>, more: Record<string, FieldCheck>): Values {
  const checked = checkRequest(change, { node_group: groupCheck, ...more, ...limits });
  groupCheck(checked['node_group'], 'node_group');
  return { ...checked, ...removalsIn(change, limits) };
}

function typesCheck(types: unknown, field: string): Values {
  const changes = Object.entries(types as Record<string, object>).map(([type, change]) => [
    type,
    { ...(message(typeLimitChecks)(change, `${field}.${type}`) as Values), ...removalsIn(change, typeLimitChecks) },
  ]);
  return Object.fromEntries(changes) as Values;
}

/** Returns the numbers that a change removes, as the contract writes that. */
function removalsIn(change: object, limits: Record<string, FieldCheck>): Values {
  const removed = Object.keys(limits).filter((name) => limits[name] !== flag && (change as Values)[name] === null);
  return Object.fromEntries(removed.map((name) => [name, noLimit]));
}
