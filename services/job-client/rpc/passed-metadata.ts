import type { Metadata } from '@grpc/grpc-js';
import { callerOf } from '../../../shared/access/caller.ts';
import { passCaller } from '../../../shared/access/passed-caller.ts';
import { rpcAt, serviceOf } from '../../../shared/access/rpc-table.ts';
import type { IncomingCall } from '../../../shared/grpc/handlers.ts';

/** Headers that describe the caller's connection, not its call. */
const connectionHeader = /^(:|grpc-|(host|te|content-type|content-length|connection|user-agent)$)/;

/**
 * Returns the metadata with which a call is passed on, such as the id of a trace, with the caller's name.
 *
 * @param hasToken whether the gateway calls with a token of its own. It has then checked that of its caller
 */
export function passedMetadata(call: IncomingCall, hasToken: boolean): Metadata {
  const metadata = call.metadata.clone();
  for (const name of Object.keys(metadata.getMap())) if (connectionHeader.test(name)) metadata.remove(name);
  if (hasToken && !isWorkerCall(call)) metadata.remove('authorization');
  passCaller(metadata, call);
  return metadata;
}

/**
 * Whether a worker would make this call at a tracker if it could reach one. It then goes on with the worker's token, so
 * that the tracker decides as on the direct way.
 */
export function isWorkerCall(call: IncomingCall): boolean {
  const rights = callerOf(call)?.rights;
  if (rights === undefined || rights.groupsOf(['work']).isEmpty) return false;
  const rpc = rpcAt(call.getPath());
  // Workers that poll are clients of the gateway, and are listed with the address that only its token may name.
  if (!rpc?.roles.includes('work') || serviceOf(rpc) === 'TaskService') return false;
  if (rpc.effect !== 'submit' || rights.groupsOf(['submit']).isEmpty) return true;
  // The token may also be that of an application, whose jobs need the FailStore.
  return rpc.method === 'SubmitJobs' && (call.request as { no_fail_store?: boolean }).no_fail_store === true;
}
