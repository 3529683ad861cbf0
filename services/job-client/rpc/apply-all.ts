import type { Server, ServerUnaryCall, UntypedHandleCall } from '@grpc/grpc-js';
import { callerOf } from '../../../shared/access/caller.ts';
import type { GroupGuard } from '../../../shared/access/group-guard.ts';
import { groupIn, type Message } from '../../../shared/access/rpc-row.ts';
import { rpcNamed, stepTimeoutMs } from '../../../shared/access/rpc-table.ts';
import { applyOwned, type DefinitionTarget } from '../../../shared/definitions/apply-owned.ts';
import { revisionCheck } from '../../../shared/definitions/checks.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import { callerLeft, type Handlers } from '../../../shared/grpc/handlers.ts';
import { pathOf, type ReceivedOf, type ResponseOf } from '../../../shared/grpc/methods.ts';
import { type CallDeps, sendToOwner } from '../discover/call-owner.ts';
import { passedMetadata } from './passed-metadata.ts';

/** Serves ApplyAll. */
export function addApplyAll(
  server: Pick<Server, 'addService'>,
  handlers: Handlers,
  guard: GroupGuard,
  deps: CallDeps,
): void {
  const applyAll = handlers.unary((request: ReceivedOf<'ScheduleService/ApplyAll'>, call) => {
    const { owner, revision, jobs, force } = request;
    if (revision !== undefined) revisionCheck(1)(revision, 'revision');
    return applyOwned(asCaller(call, guard, deps), {
      owner,
      revision,
      jobs,
      force,
      handlers: request.failure_handlers,
      isDryRun: request.dry_run,
      prunes: !request.keep_unlisted,
      keepsEdits: request.keep_edits ?? true,
    });
  });
  server.addService({ ApplyAll: methodNamed('ScheduleService/ApplyAll') }, { ApplyAll: applyAll as UntypedHandleCall });
}

/** Returns a way to the trackers on which each call passes the guard, as if the caller had made it. */
function asCaller(call: ServerUnaryCall<unknown, unknown>, guard: GroupGuard, deps: CallDeps): DefinitionTarget {
  const caller = callerOf(call);
  const passed = { metadata: passedMetadata(call, deps.clients.hasToken), signal: callerLeft(call) };
  return {
    namespace: '',
    call: async (name, message) => {
      const method = methodNamed(name);
      const group = groupIn(rpcNamed(name), message as Message);
      const send = (request: Buffer): Promise<unknown> =>
        sendToOwner(deps, group, { name, request, ...passed }, stepTimeoutMs);
      const bytes = method.requestSerialize(message);
      const reply = await (caller ? guard.handle(caller, pathOf(name), bytes, send) : send(bytes));
      return method.responseDeserialize(reply as Buffer) as ResponseOf<typeof name>;
    },
  };
}
